/**
 * Adds what happened to packages to the audit trail: who published, removed or restored a version, or moved a tag, with any client. The log
 * has all of it already, so a publish writes nothing for the trail. The trail outlives a restore, so it is its own position in the log:
 * each row names its change, and the follower goes on after the newest one.
 */

import type pg from 'pg'
import type { Position } from '../../../protocol/contract/records/changes.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { isImplied, isSameUpload } from '../../events/actions.js'
import type { RegistryEvent } from '../../events/event.js'
import type { Follower } from '../../events/follower.js'
import type { LogReader } from '../../events/log-reader.js'
import { isDigest, tagOf } from '../../events/sentence.js'
import { type Audit, type DatedEntry, IS_ABOUT_PACKAGE } from './audit.js'

export interface PackageAuditParts {
  pool: Pick<pg.Pool, 'query'>
  audit: Pick<Audit, 'record'>
  logReader: Pick<LogReader, 'follow'>
}

const GATHER_MS = 1000
const UPLOADS = 1000

export class PackageAudit {
  readonly follower: Follower
  readonly #parts: PackageAuditParts
  /** When the last file of an upload arrived, in ISO 8601. */
  readonly #uploads = lru<string>(UPLOADS)
  #position: Position | undefined

  constructor(parts: PackageAuditParts) {
    this.#parts = parts
    this.follower = parts.logReader.follow({ name: 'audit', gatherMs: GATHER_MS, run: () => this.#run() })
  }

  async #run(): Promise<undefined> {
    let position = this.#position ?? (await this.#newest())
    // After a failure nobody knows whether the last rows were written.
    this.#position = undefined
    for await (const page of this.follower.pages(position)) {
      const rows: DatedEntry[] = []
      for (const request of requestsIn(await page.events())) rows.push(...(await this.#rowsOf(request)))
      if (rows.length > 0) await this.#parts.audit.record(...rows)
      position = page.end
    }
    this.#position = position
  }

  /** Where the newest rows end. */
  async #newest(): Promise<Position> {
    const { rows } = await this.#parts.pool.query<{ who: string; at: Date; detail: Record<string, string> }>(
      `select who, at, detail from audit where ${IS_ABOUT_PACKAGE} order by id desc limit ${UPLOADS}`,
    )
    for (const { who, at, detail } of rows.toReversed()) this.#uploads.set(uploadOf(who, detail), at.toISOString())
    const [epoch = 1, number = 0] = rows[0]?.detail.change?.split('.').map(Number) ?? []
    return { epoch, number }
  }

  /** One row for each thing that a person would name. Tags have rows of their own only if the request did nothing else. */
  async #rowsOf(request: readonly RegistryEvent[]): Promise<DatedEntry[]> {
    const actions = request.map((event) => ({ type: event.type, version: event.data.version, event }))
    const tagged = request.filter(({ type }) => type === 'tag.moved')
    const named = actions
      .filter((one) => one.type !== 'tag.moved' && !isImplied(one, actions))
      .map(({ event }) => event)
    if (named.length === 0) return tagged.map((event) => rowOf(event, []))
    const rows: DatedEntry[] = []
    for (const event of named.filter((one) => !this.#isPartOfUpload(one))) {
      const moved = event === named[0] ? tagged.map(({ data }) => String(data.tag)) : []
      const tags = Array.isArray(event.data.tags) ? event.data.tags : moved
      rows.push(rowOf(event, tags.length > 0 ? tags : await this.#tagsOf(event)))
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
    const isKnown = isSameUpload(this.#uploads.get(upload), time)
    this.#uploads.set(upload, time)
    return isKnown && type === 'files.added'
  }
}

/** Events that are no action of a person on a package. */
const NO_ACTIONS: readonly RegistryEvent['type'][] = ['version.blocked', 'version.affected', 'version.cached']

/** The events of one request are consecutive, and of one moment. */
function requestsIn(events: readonly RegistryEvent[]): RegistryEvent[][] {
  const requests = new Map<string, RegistryEvent[]>()
  for (const event of events) {
    if (event.data.package === undefined || NO_ACTIONS.includes(event.type)) continue
    const { repository, package: name, by } = event.data
    const key = JSON.stringify([event.time, repository, name, by])
    requests.set(key, [...(requests.get(key) ?? []), event])
  }
  return [...requests.values()]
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
