/**
 * Follows the log, and records for each stored version the package that it is and the dependencies that it declares.
 * Each repository is scanned completely once; the tables can be rebuilt at any time.
 */

import type pg from 'pg'
import { packageKey } from '../../../protocol/advisories/advisory.js'
import { canonicalName } from '../../../protocol/advisories/affects.js'
import { ignoreRefusal } from '../../../protocol/catalogue/view.js'
import type { Format } from '../../../protocol/format.js'
import type { Metadata } from '../../../protocol/ports.js'
import { pace } from '../../../protocol/reading/pace.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import type { Follower } from '../../events/follower.js'
import type { LogReader } from '../../events/log-reader.js'
import type { ProjectionProgress } from '../../events/projection.js'
import { Holdings, type HoldingsParts, touchedBy } from '../advisories/holdings.js'
import type { StoredSubject, SubjectKey } from '../advisories/subject-table.js'
import { addDependencies, type DependencyRow, forgetScopes, forgetVersions, namesOf } from './dependency-table.js'

export interface DependencyIndexParts extends HoldingsParts {
  pool: pg.Pool
  logReader: Pick<LogReader, 'project'>
  metadata: Metadata
  formats: readonly Format[]
  /** Called with the keys of the packages that were added to the table. */
  onAdded: (keys: string[]) => void
  ending: AbortSignal
}

/** The repositories that were read whole, by scope. The values are not used. */
type ReadScopes = Record<string, string>

interface IndexedSource {
  record: RepositoryRecord
  format: Format
  holdings: Holdings
}

interface ReadVersion {
  stored: StoredSubject
  rows: DependencyRow[]
}

/** Versions that are read at the same time, so that requests still get connections to the database. */
const AT_ONCE = 4
const MOST_NEEDS = 1000
const GATHER_MS = 5000

export class DependencyIndex {
  readonly follower: Follower
  readonly #parts: DependencyIndexParts

  constructor(parts: DependencyIndexParts) {
    this.#parts = parts
    this.follower = parts.logReader.project<ReadScopes>({
      name: 'dependencies',
      version: 1,
      gatherMs: GATHER_MS,
      reset: async (transaction) => {
        await transaction.query(`delete from ingredient where kind <> 'contains'`)
        return {}
      },
      update: (progress) => this.#update(progress),
      isOff: (read) => Object.keys(read).length === 0 && this.#sources().length === 0,
    })
  }

  /** Processes all changes up to now. Sends no query if there are none. */
  catchUp(): Promise<void> {
    return this.follower.catchUp()
  }

  async #update(progress: ProjectionProgress<ReadScopes>): Promise<undefined> {
    const { metadata, pool } = this.#parts
    const gone = Object.keys(progress.notes).filter((scope) => !metadata.scope(scope))
    if (gone.length > 0) {
      await forgetScopes(pool, gone)
      const notes = Object.fromEntries(Object.entries(progress.notes).filter(([scope]) => !gone.includes(scope)))
      await progress.save(progress.number, { notes })
    }
    const sources = this.#sources()
    const isRead = ({ record }: IndexedSource) => Object.hasOwn(progress.notes, record.scope)
    const read = new Map(sources.filter(isRead).map((one) => [one.record.scope, one]))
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
      if (versions.length + removed.length > 0) await this.#replace(progress, number, versions, removed)
    }
    for (const source of sources.filter(({ record }) => !read.has(record.scope))) {
      const { scope } = source.record
      await forgetScopes(pool, [scope])
      for await (const stored of source.holdings.all())
        await this.#replace(progress, progress.number, await this.#readAll(source, stored), [])
      await progress.save(number, { notes: { ...progress.notes, [scope]: '' } })
    }
    await progress.save(number)
  }

  #sources(): IndexedSource[] {
    const { metadata, formats } = this.#parts
    return metadata.repositories().flatMap((record) => {
      const format = formats.find(({ name }) => name === record.format)
      if (!format || format.isPlain || record.type === 'virtual' || record.snapshot) return []
      return { record, format, holdings: new Holdings(record, format, this.#parts) }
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
    await progress.save(number, { write })
    this.#parts.onAdded(rows.map(({ key }) => key))
  }

  async #readAll({ record, format }: IndexedSource, stored: readonly StoredSubject[]): Promise<ReadVersion[]> {
    const read: ReadVersion[] = []
    for (let at = 0; at < stored.length; at += AT_ONCE) {
      this.#parts.ending.throwIfAborted()
      read.push(...(await Promise.all(stored.slice(at, at + AT_ONCE).map((one) => this.#read(record, format, one)))))
    }
    return read
  }

  async #read(record: RepositoryRecord, format: Format, stored: StoredSubject): Promise<ReadVersion> {
    const { subject, findings: _, ...key } = stored
    const owner = { shown: subject.shown, path: subject.path }
    const repository = this.#parts.recorded(record).held()
    const version = await repository.recorded(key.package, key.version).catch(ignoreRefusal)
    if (pace.isDue) await pace.rest()
    const { dependencies = [] } = (version && format.facts?.(version, undefined)) ?? {}
    const itself = namesOf(format, { ...owner.shown, meta: version?.meta ?? '' }, owner)
    const needs = dependencies
      .slice(0, MOST_NEEDS)
      .filter(({ kind }) => record.type === 'local' || kind !== 'development')
    return {
      stored,
      rows: [
        ...itself.map((one) => ({ ...key, kind: 'is' as const, ...one })),
        ...needs.map(({ name, range, kind }) => ({
          ...key,
          kind: 'needs' as const,
          key: packageKey(format.name, canonicalName(format, name)),
          wanted: range,
          details: { ...owner, place: kind },
        })),
      ],
    }
  }
}
