/**
 * Counts the stored versions of each repository, and those that lack a date or a licence. The counts follow from the records, so downloads
 * do no work for them, and they cover what nodes have served. They are made when somebody asks, and only for the packages that have changed.
 */

import { setTimeout as delay } from 'node:timers/promises'
import type pg from 'pg'
import { type FileRecord, isIndexSet, type VersionKey } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import { ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import { normalLicence } from '../../../protocol/runtime/licences/normal.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { isAmong } from '../../database/postgres/among.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'

export interface VersionTallyParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'head'>
  formats: readonly Format[]
  /** Opens a repository without its rules. */
  recorded: (record: RepositoryRecord) => SingleRepository
  ending: AbortSignal
  onFault: (error: unknown) => void
}

export interface TalliedVersions {
  versions: number
  /** Versions with a file for which the upstream has told no date. */
  undated: number
  /** Versions that name no licence, or one that is not recognised. They are counted only on request. */
  unlicensed: number
}

export interface TallyRequest {
  /** A local or remote repository. */
  record: RepositoryRecord
  withLicences: boolean
}

export interface Tallies {
  /** Repositories without a stored version may be absent. */
  byScope: ReadonlyMap<string, TalliedVersions>
  /** False: the counting goes on in the background, and some numbers are too low. */
  isCurrent: boolean
}

interface ChangedPackage {
  scope: string
  name: string
}

const BRIEF_WAIT_MS = 2000
/** The entries of the log that one search for changes covers, and the packages whose files are in memory together. */
const [ENTRIES_AT_ONCE, PACKAGES_AT_ONCE] = [20_000, 50]
export const NO_VERSIONS: TalliedVersions = { versions: 0, undated: 0, unlicensed: 0 }

/** A position is written only when it is this far behind, since there may be thousands. Changes that are found again are not counted again. */
const LEAST_ADVANCE = 1000

/** A file of an upstream is recorded without a change to the row of its package, so both kinds of rows are searched. */
const uncountedWhere = (condition: string) => `
  with changed as (
    select scope, (value::json ->> 'package') collate "C" as name, since from record where kind = 'file' and until is null and ${condition}
    union all
    select scope, name, since from record where kind = 'package' and until is null and ${condition})
  select scope, name from (select scope, name, max(since) as since from changed group by scope, name) as r
  where not exists (select from package_tally as t where t.scope = r.scope and t.package = r.name and t.number >= r.since offset 0)`
const UNCOUNTED_IN_SCOPE = uncountedWhere('scope = $1')
const UNCOUNTED_IN_ENTRIES = uncountedWhere(`${isAmong('scope', '$1')} and since > $2 and since <= $3`)

export class VersionTally {
  readonly #parts: VersionTallyParts
  /** The end of the last count. Counts take turns, and a later one finds done what an earlier one did. */
  #last: Promise<unknown> = Promise.resolve()

  constructor(parts: VersionTallyParts) {
    this.#parts = parts
  }

  async of(requests: readonly TallyRequest[]): Promise<Tallies> {
    const { ending, onFault } = this.#parts
    const counting = this.#inTurn(requests).then(
      () => true,
      (error: unknown) => {
        if (!ending.aborted) onFault(error)
        return false
      },
    )
    const isCurrent = await Promise.race([counting, delay(BRIEF_WAIT_MS, false, { ref: false })])
    return { byScope: await this.#sums(requests), isCurrent }
  }

  /** Like `of`, for background work: it waits until everything is counted. */
  async exactly(requests: readonly TallyRequest[]): Promise<Tallies['byScope']> {
    await this.#inTurn(requests)
    return this.#sums(requests)
  }

  async close(): Promise<void> {
    await this.#last
  }

  #inTurn(requests: readonly TallyRequest[]): Promise<void> {
    const counting = this.#last.then(() => this.#countChanged(requests))
    this.#last = counting.catch(() => undefined)
    return counting
  }

  async #sums(requests: readonly TallyRequest[]): Promise<Tallies['byScope']> {
    const { rows } = await this.#parts.pool.query<TalliedVersions & { scope: string }>(
      `select scope, sum(versions)::int as versions, sum(undated)::int as undated, sum(unlicensed)::int as unlicensed
       from package_tally where scope = any($1) group by scope`,
      [requests.map(({ record }) => record.scope)],
    )
    return new Map(rows.map(({ scope, ...counts }) => [scope, counts]))
  }

  async #countChanged(requests: readonly TallyRequest[]): Promise<void> {
    const { pool, metadata } = this.#parts
    const { epoch, number: head } = metadata.head
    const byScope = new Map(requests.map((one) => [one.record.scope, one]))
    const bases = new Map([...byScope].map(([scope, { withLicences }]) => [scope, `${epoch} ${withLicences}`]))
    const positions = await this.#positions(bases)
    // A new repository is read by itself. To find its rows by their entries would mean going through the whole log.
    for (const scope of byScope.keys()) {
      if (positions.has(scope)) continue
      await this.#countFound(UNCOUNTED_IN_SCOPE, [scope], byScope)
      await pool.query('update package_tally_position set number = $2 where scope = $1', [scope, head])
    }
    const scopes = [...positions.keys()]
    const least = positions.values().reduce((one, other) => Math.min(one, other), head)
    for (let from = least; from < head; from += ENTRIES_AT_ONCE) {
      const to = Math.min(head, from + ENTRIES_AT_ONCE)
      await this.#countFound(UNCOUNTED_IN_ENTRIES, [scopes, from, to], byScope)
      if (to - least < LEAST_ADVANCE) continue
      await pool.query('update package_tally_position set number = $2 where scope = any($1) and number < $2', [
        scopes,
        to,
      ])
    }
  }

  /** The positions of the repositories that were counted before. Starts the others anew, and those whose counts have another basis. */
  async #positions(bases: ReadonlyMap<string, string>): Promise<Map<string, number>> {
    const { pool } = this.#parts
    const { rows } = await pool.query<{ scope: string; basis: string; number: number }>(
      'select scope, basis, number::float8 from package_tally_position where scope = any($1) and number > 0',
      [[...bases.keys()]],
    )
    const kept = rows.filter(({ scope, basis }) => basis === bases.get(scope))
    const positions = new Map(kept.map(({ scope, number }) => [scope, number]))
    const fresh = [...bases].filter(([scope]) => !positions.has(scope))
    if (fresh.length > 0)
      await pool.query({
        text: `with started as (
                 insert into package_tally_position as p select s, b, 0 from unnest($1::text[], $2::text[]) as t(s, b)
                 on conflict (scope) do update set basis = excluded.basis, number = 0 where p.basis <> excluded.basis returning scope)
               delete from package_tally where scope in (select scope from started)`,
        values: [fresh.map(([scope]) => scope), fresh.map(([, basis]) => basis)],
        ...LONG_QUERY,
      })
    return positions
  }

  /** Counts the packages that a query finds. */
  async #countFound(text: string, values: unknown[], requests: ReadonlyMap<string, TallyRequest>): Promise<void> {
    const { pool, ending } = this.#parts
    ending.throwIfAborted()
    const { rows } = await pool.query<ChangedPackage>({ text, values, ...LONG_QUERY })
    for (let at = 0; at < rows.length; at += PACKAGES_AT_ONCE) {
      ending.throwIfAborted()
      await this.#count(rows.slice(at, at + PACKAGES_AT_ONCE), requests)
    }
  }

  async #count(packages: readonly ChangedPackage[], requests: ReadonlyMap<string, TallyRequest>): Promise<void> {
    const { pool, metadata, formats, recorded } = this.#parts
    const { number } = metadata.head
    const counted: TalliedVersions[] = []
    const files = await this.#filesOf(packages)
    for (const [i, { scope }] of packages.entries()) {
      const request = requests.get(scope)
      const format = formats.find(({ name }) => name === request?.record.format)
      const known = request && format && { ...request, format, held: recorded(request.record).held() }
      counted.push(known ? await tallyOf(known, files[i] ?? []) : NO_VERSIONS)
    }
    await pool.query(
      `insert into package_tally select s, p, $3, v, d, l from unnest($1::text[], $2::text[], $4::int[], $5::int[], $6::int[]) as t(s, p, v, d, l)
       on conflict (scope, package) do update
       set number = excluded.number, versions = excluded.versions, undated = excluded.undated, unlicensed = excluded.unlicensed`,
      [
        packages.map(({ scope }) => scope),
        packages.map(({ name }) => name),
        number,
        counted.map(({ versions }) => versions),
        counted.map(({ undated }) => undated),
        counted.map(({ unlicensed }) => unlicensed),
      ],
    )
  }

  /** For each package, one file of each version, and also those of an upstream that came without a date. */
  async #filesOf(packages: readonly ChangedPackage[]): Promise<FileRecord[][]> {
    const { rows } = await this.#parts.pool.query<{ place: string; value: string }>({
      text: `select place, value from unnest($1::text[], $2::text[]) with ordinality as t(s, p, place), lateral (
               select value, row_number() over (partition by value::json ->> 'version') as nth from record
               where kind = 'file' and until is null and scope = s and value::json ->> 'package' = p and value not like '%"removedAt":%'
             ) as file where nth = 1 or value like '%"upstreamAt":""%'`,
      values: [packages.map(({ scope }) => scope), packages.map(({ name }) => name)],
      ...LONG_QUERY,
    })
    const files = packages.map((): FileRecord[] => [])
    for (const { place, value } of rows) {
      if (pace.isDue) await pace.rest()
      // The rows of this kind are records of files.
      files[Number(place) - 1]?.push(JSON.parse(value) as FileRecord)
    }
    return files
  }
}

async function tallyOf(
  { record, withLicences, format, held }: TallyRequest & { format: Format; held: SingleRepository },
  files: readonly FileRecord[],
): Promise<TalliedVersions> {
  const [versions, undated, unlicensed] = [new Set<string>(), new Set<string>(), new Set<string>()]
  for (const file of files) {
    if (pace.isDue) await pace.rest()
    const key = format.grammar?.release?.(file.package) ?? file
    if (!isVersion(format, key)) continue
    versions.add(key.version)
    const mayLackDate =
      record.type === 'remote' && !file.upstreamAt && format.grammar?.roleOf?.(file.path) !== 'pointer'
    if (!mayLackDate && !withLicences) continue
    const version = await held.recorded(file.package, file.version).catch(ignoreRefusal)
    // Where versions have revisions, the record of the version has the licence, and those of binaries have none.
    const described =
      withLicences && key !== file ? await held.recorded(key.package, key.version).catch(ignoreRefusal) : version
    if (withLicences && !normalLicence(format.grammar?.licence?.(described?.meta ?? ''))) unlicensed.add(key.version)
    const judged = version ?? { package: file.package, version: file.version, publishedAt: '', files: [], meta: '' }
    const dates = mayLackDate ? await held.upstream?.datesOf(judged, file.path, file).catch(ignoreRefusal) : undefined
    if (dates?.seenAt !== undefined) undated.add(key.version)
  }
  return { versions: versions.size, undated: undated.size, unlicensed: unlicensed.size }
}

function isVersion(format: Format, key: VersionKey): boolean {
  const hasVersion = key.version !== '' || format.isPlain === true
  return hasVersion && !isIndexSet(key.package) && format.isVersion?.(key) !== false
}
