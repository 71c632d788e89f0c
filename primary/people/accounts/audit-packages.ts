/**
 * Adds what happened to packages to the audit trail: who published, removed or restored a version, or moved a tag, with any client. The log
 * has all of it already, so a publish writes nothing for the trail. This reads the log as webhooks do, and goes on where the newest of its
 * rows ends, also after a restart or a restore.
 */
import type pg from 'pg'
import type { Position } from '../../../protocol/records/changes.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { RegistryEvent } from '../../events/event.js'
import type { EventLog } from '../../events/event-log.js'
import { isDigest, tagOf } from '../../events/sentence.js'
import { type Audit, type DatedEntry, IS_ABOUT_PACKAGE } from './audit.js'

export interface PackageHistoryParts {
  pool: Pick<pg.Pool, 'query'>
  audit: Pick<Audit, 'record'>
  events: Pick<EventLog, 'head' | 'locate' | 'after'>
  /** Aborted when the process ends. */
  ending: AbortSignal
}

/** Some clients send each file of a version by itself. Files that follow within this time belong to the same upload. */
const UPLOAD_MS = 600_000
const UPLOADS = 1000

export class PackageHistory {
  readonly #parts: PackageHistoryParts
  readonly #turn = new SerialQueue()
  /** When the last file of an upload arrived, in milliseconds. */
  readonly #uploads = lru<number>(UPLOADS)
  #position: Position | undefined

  constructor(parts: PackageHistoryParts) {
    this.#parts = parts
  }

  /** Resolves when the trail has everything that the log has now. */
  follow(): Promise<void> {
    return this.#turn.run(async () => {
      const before = this.#position
      // After a failure nobody knows whether the last rows were written.
      this.#position = undefined
      this.#position = await this.#followFrom(before ?? (await this.#newest()))
    })
  }

  async #followFrom(begin: Position): Promise<Position> {
    const { audit, events, ending } = this.#parts
    let position = begin.epoch === events.head.epoch ? begin : await events.locate(begin)
    while (!ending.aborted) {
      const page = await events.after(position.number)
      if (!page) break
      const rows: DatedEntry[] = []
      for (const request of requestsIn(page.events)) rows.push(...(await this.#rowsOf(request)))
      if (rows.length > 0) await audit.record(...rows)
      position = page.end
    }
    return position
  }

  /** Where the newest rows end. */
  async #newest(): Promise<Position> {
    const { rows } = await this.#parts.pool.query<{ who: string; at: Date; detail: Record<string, string> }>(
      `select who, at, detail from audit where ${IS_ABOUT_PACKAGE} order by id desc limit ${UPLOADS}`,
    )
    for (const { who, at, detail } of rows.toReversed()) this.#uploads.set(uploadOf(who, detail), at.getTime())
    const [epoch = 1, number = 0] = rows[0]?.detail.change?.split('.').map(Number) ?? []
    return { epoch, number }
  }

  /** One row for each thing that a person would name. */
  async #rowsOf(request: readonly RegistryEvent[]): Promise<DatedEntry[]> {
    const tagged = request.filter(({ type }) => type === 'tag.moved')
    const others = request.filter((event) => event.type !== 'tag.moved' && !isRepetition(event, request))
    if (others.length === 0) return tagged.map((event) => rowOf(event, []))
    const moved = tagged.map(({ data }) => String(data.tag))
    const rows: DatedEntry[] = []
    for (const event of others) {
      if (this.#isPartOfUpload(event)) continue
      const own = Array.isArray(event.data.tags) ? event.data.tags : event === others[0] ? moved : []
      rows.push(rowOf(event, own.length > 0 ? own : await this.#tagsOf(event)))
    }
    return rows
  }

  /** The tags by which people knew a version that is recorded under its digest. */
  async #tagsOf({ type, data: { repository, package: name, version } }: RegistryEvent): Promise<string[]> {
    if (type === 'version.published' || !isDigest(version)) return []
    const { rows } = await this.#parts.pool.query<{ tags: string }>(
      `select coalesce(detail ->> 'tags', detail ->> 'tag') as tags from audit
       where ${IS_ABOUT_PACKAGE} and detail ->> 'package' = $1 and detail ->> 'repository' = $2 and detail ->> 'version' = $3
         and coalesce(detail ->> 'tags', detail ->> 'tag') is not null order by at desc limit 1`,
      [name, repository, version],
    )
    return rows[0]?.tags.split(', ') ?? []
  }

  #isPartOfUpload({ type, time, data }: RegistryEvent): boolean {
    if (type !== 'version.published' && type !== 'files.added') return false
    const upload = uploadOf(String(data.by), data)
    const atMs = Date.parse(time)
    const isKnown = atMs - (this.#uploads.get(upload) ?? Number.NEGATIVE_INFINITY) < UPLOAD_MS
    this.#uploads.set(upload, atMs)
    return isKnown && type === 'files.added'
  }
}

/** The events of one request are consecutive, and of one moment. */
function requestsIn(events: readonly RegistryEvent[]): RegistryEvent[][] {
  const requests = new Map<string, RegistryEvent[]>()
  for (const event of events) {
    if (event.data.package === undefined || event.type === 'version.blocked' || event.type === 'version.affected')
      continue
    const { repository, package: name, by } = event.data
    const key = JSON.stringify([event.time, repository, name, by])
    requests.set(key, [...(requests.get(key) ?? []), event])
  }
  return [...requests.values()]
}

/** Files that a request replaces are not removed, and several that it removes are named once. */
function isRepetition(event: RegistryEvent, request: readonly RegistryEvent[]): boolean {
  if (event.type !== 'files.removed') return false
  const alike = request.filter(({ data }) => data.version === event.data.version)
  return alike.some(({ type }) => type === 'files.added') || alike.find(({ type }) => type === event.type) !== event
}

function uploadOf(who: string, { repository, package: name, version }: RegistryEvent['data']): string {
  return JSON.stringify([who, repository, name, version])
}

function rowOf({ id, type, time, data }: RegistryEvent, tags: readonly string[]): DatedEntry {
  const { by, repository, format, package: name, version, tag, files, reason } = data
  const ownTag = tagOf({ ...data, tags })
  const path = type.startsWith('files.') && Array.isArray(files) ? files[0]?.path : undefined
  const known = { repository, format, package: name, version, tag, tags: tags.join(', ') || undefined, path, reason }
  return {
    at: time,
    who: String(by),
    action: type,
    subject: ownTag ? `${name}:${ownTag}` : version ? `${name}@${version}` : String(name),
    outcome: 'ok',
    requestId: '',
    remote: '',
    detail: { change: id, ...(JSON.parse(JSON.stringify(known)) as DatedEntry['detail']) },
  }
}
