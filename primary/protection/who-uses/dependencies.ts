/**
 * Follows the log, and records for each stored version the package that it is, the dependencies that it declares, and the images that it
 * consists of. Each repository is scanned completely once; the table can be rebuilt at any time.
 */

import type pg from 'pg'
import { packageKey } from '../../../protocol/contract/records/advisory.js'
import { keyText } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Follower } from '../../events/follower.js'
import type { LogReader } from '../../events/log-reader.js'
import type { ProjectionProgress } from '../../events/projection.js'
import { projectInWorker, projectionTask } from '../../events/projection-task.js'
import type { Workers } from '../../jobs/workers/workers.js'
import { Holdings, type HoldingsParts, readRepositories, touchedBy } from '../advisories/holdings.js'
import type { SubjectKey } from '../advisories/subject-table.js'
import { type AddingKeys, withAddedKeys } from './added-keys.js'
import { AWAITS_RETRY, declaredRows } from './declared.js'
import {
  addDependencies,
  type DependencyRow,
  type DependentVersion,
  forgetScopes,
  forgetVersions,
  namesOf,
  versionsAwaiting,
} from './dependency-table.js'

interface DependencyRecords extends HoldingsParts {
  pool: pg.Pool
  metadata: Metadata
  formats: readonly Format[]
  ending: AbortSignal
}

export interface DependencyIndexParts extends DependencyRecords {
  logReader: Pick<LogReader, 'project'>
  workers: Pick<Workers, 'run' | 'prepare'>
  /** Called with the keys of the packages that were added to the table. */
  onAdded: (keys: string[]) => void
  nowMs: () => number
}

interface DependencyAsks extends AddingKeys {
  /** Whether the versions whose files could not be reached are due to be read again. True only once each time. */
  isRetryDue(): boolean | Promise<boolean>
}

/** The repositories that were read whole, by scope, each with the way in which it was read (`readingOf`). */
type ReadScopes = Record<string, string>

interface IndexedSource {
  record: RepositoryRecord
  format: Format
  holdings: Holdings
}

/** A stored version, with the names that its rows have. */
type IndexedVersion = SubjectKey & { subject: DependentVersion }

interface ReadVersion {
  stored: IndexedVersion
  rows: DependencyRow[]
}

/**
 * Versions that are read at the same time. Those of a local repository share their queries. Each cached version needs a connection to the
 * database, and requests must still get theirs.
 */
const AT_ONCE = { local: 32, remote: 4 }
const GATHER_MS = 5000
const RETRY_MS = 600_000

const NAME = 'dependencies'

export const dependenciesTask = projectionTask<ReadScopes, DependencyAsks>(NAME, (progress, context) => {
  const recorded = context.registry.recorded.bind(context.registry)
  return new DependencyUpdate({ ...context, recorded, ending: context.signal }, context.primary).run(progress)
})

export class DependencyIndex {
  readonly follower: Follower

  constructor(parts: DependencyIndexParts) {
    let retryAtMs = 0
    const isRetryDue = (): boolean => {
      if (parts.nowMs() < retryAtMs) return false
      retryAtMs = parts.nowMs() + RETRY_MS
      return true
    }
    const answering = <T>(run: (answers: DependencyAsks) => Promise<T>): Promise<T> =>
      withAddedKeys(parts.onAdded, (adding) => run({ ...adding, isRetryDue }))
    this.follower = parts.logReader.project<ReadScopes>({
      name: NAME,
      version: 3,
      gatherMs: GATHER_MS,
      reset: async (transaction) => {
        await transaction.query(`delete from ingredient where kind <> 'contains'`)
        return {}
      },
      update: (progress) => answering((answers) => new DependencyUpdate(parts, answers).run(progress)),
      inWorker: projectInWorker(parts.workers, dependenciesTask, answering),
      isOff: (read) => Object.keys(read).length === 0 && sourcesOf(parts).length === 0,
    })
  }

  /** Processes all changes up to now. Sends no query if there are none. */
  catchUp(): Promise<void> {
    return this.follower.catchUp()
  }
}

class DependencyUpdate {
  readonly #parts: DependencyRecords
  readonly #primary: DependencyAsks

  constructor(parts: DependencyRecords, primary: DependencyAsks) {
    this.#parts = parts
    this.#primary = primary
  }

  async run(progress: ProjectionProgress<ReadScopes>): Promise<undefined> {
    const { metadata, pool } = this.#parts
    const gone = Object.keys(progress.notes).filter((scope) => !metadata.scope(scope))
    if (gone.length > 0) {
      await forgetScopes(pool, gone)
      const notes = Object.fromEntries(Object.entries(progress.notes).filter(([scope]) => !gone.includes(scope)))
      await progress.save(progress.number, { notes })
    }
    const sources = new Map(sourcesOf(this.#parts).map((one) => [one.record.scope, one]))
    const isRead = ({ record, format }: IndexedSource) => progress.notes[record.scope] === readingOf(format)
    const read = new Map([...sources].filter(([, source]) => isRead(source)))
    let number = read.size === 0 ? metadata.head.number : progress.number
    for await (const { changes, end } of read.size === 0 ? [] : progress.pages()) {
      const touched = touchedBy(changes, read)
      const [versions, removed]: [ReadVersion[], SubjectKey[]] = [[], []]
      for (const source of touched) {
        const page = await source.holdings.changed(changes)
        versions.push(...(await this.#readAll(source, page.held)))
        removed.push(...page.gone)
      }
      number = end.number
      if (versions.length + removed.length === 0) continue
      const waiting = await this.#readAwaiting(sources, versions, removed)
      await this.#replace(progress, number, [...versions, ...waiting], removed)
    }
    const unread = [...sources.values()].filter((source) => !isRead(source))
    await readRepositories(progress, number, unread, async (source) => {
      await forgetScopes(pool, [source.record.scope])
      for await (const stored of source.holdings.all()) {
        const versions = await this.#readAll(source, stored)
        const waiting = await this.#readAwaiting(sources, versions, [])
        await this.#replace(progress, progress.number, [...versions, ...waiting], [])
      }
      return readingOf(source.format)
    })
  }

  /** Writes the versions together with the position `number`. */
  async #replace(
    progress: ProjectionProgress<ReadScopes>,
    number: number,
    versions: readonly ReadVersion[],
    gone: readonly SubjectKey[],
  ): Promise<void> {
    const rows = versions.flatMap((one) => one.rows)
    const write = async (client: pg.PoolClient) => {
      await forgetVersions(client, [...versions.map(({ stored }) => stored), ...gone])
      await addDependencies(client, rows)
    }
    await this.#primary.willAdd([...new Set(rows.map(({ key }) => key))])
    await progress.save(number, { write })
  }

  /**
   * Reads the versions again that waited for one of the arrived packages, as a POM does for its parent. From time to time, it also reads
   * those whose files could not be reached.
   */
  async #readAwaiting(
    sources: ReadonlyMap<string, IndexedSource>,
    arrived: readonly ReadVersion[],
    removed: readonly SubjectKey[],
  ): Promise<ReadVersion[]> {
    const { pool } = this.#parts
    const isRetried = await this.#primary.isRetryDue()
    const names = this.#parts.formats
      .filter((format) => format.dependencies)
      .flatMap((format) => {
        const own = arrived.flatMap(({ stored }) =>
          sources.get(stored.scope)?.format === format ? stored.package : [],
        )
        return [...new Set(isRetried ? [...own, AWAITS_RETRY] : own)].map((name) => ({ format: format.name, name }))
      })
    const placeOf = (key: SubjectKey) => `${key.scope}\0${keyText(key)}`
    const done = new Set([...arrived.map(({ stored }) => stored), ...removed].map(placeOf))
    const waiting = (await versionsAwaiting(pool, names)).filter((one) => !done.has(placeOf(one)))
    const read: ReadVersion[] = []
    for (const source of new Set(waiting.flatMap(({ scope }) => sources.get(scope) ?? []))) {
      const own = waiting.filter(({ scope }) => scope === source.record.scope)
      const stored = own.map(({ details, ...key }) => ({ ...key, subject: details }))
      for (const one of await this.#readAll(source, stored)) read.push(one)
    }
    return read
  }

  async #readAll({ record, format }: IndexedSource, stored: readonly IndexedVersion[]): Promise<ReadVersion[]> {
    const read: ReadVersion[] = []
    const atOnce = record.type === 'local' ? AT_ONCE.local : AT_ONCE.remote
    for (let at = 0; at < stored.length; at += atOnce) {
      this.#parts.ending.throwIfAborted()
      read.push(...(await Promise.all(stored.slice(at, at + atOnce).map((one) => this.#read(record, format, one)))))
    }
    return read
  }

  async #read(repository: RepositoryRecord, format: Format, stored: IndexedVersion): Promise<ReadVersion> {
    const key = { scope: stored.scope, package: stored.package, version: stored.version }
    const owner = { shown: stored.subject.shown, path: stored.subject.path }
    const held = this.#parts.recorded(repository).held()
    const record = await held.recorded(key.package, key.version).catch(ignoreRefusal)
    if (pace.isDue) await pace.rest()
    const itself = namesOf(format, { meta: record?.meta ?? '', ...owner.shown }, owner)
    const within = (record && format.images && format.parts?.composition?.linksOf(record).contains) || []
    const index = { kind: 'includes' as const, key: packageKey(format.name, key.package), details: owner, ...key }
    return {
      stored,
      rows: [
        ...itself.map((one) => ({ kind: 'is' as const, ...key, ...one })),
        ...within.map((digest) => ({ ...index, wanted: digest })),
        ...(await declaredRows(this.#parts, { repository, held, format, key, owner, record })),
      ],
    }
  }
}

function sourcesOf(parts: DependencyRecords): IndexedSource[] {
  const { metadata, formats } = parts
  return metadata.repositories().flatMap((record) => {
    const format = formats.find(({ name }) => name === record.format)
    if (!format || format.isPlain || record.type === 'virtual' || record.snapshot) return []
    return { record, format, holdings: new Holdings(record, format, parts) }
  })
}

/** Earlier releases read only one architecture of a distribution's package, and knew no path for a version without files of its own. */
function readingOf({ advisories, versionFolder }: Format): string {
  return advisories?.distribution || versionFolder ? 'all files' : ''
}
