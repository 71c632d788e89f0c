/**
 * The table of stored versions, under the names that advisories use, with the advisories that affect each. It can be rebuilt from the log
 * and the lists.
 */
import type pg from 'pg'
import { packageKey, type Severity } from '../../../protocol/contract/records/advisory.js'
import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import { type AdvisedFormat, type AdvisorySubject, spellingsOf } from '../../../protocol/registry/advisories/affects.js'

/** A version as it is recorded in a repository. */
export interface SubjectKey extends VersionKey {
  scope: string
}

export interface StoredSubject extends SubjectKey {
  subject: AdvisorySubject & {
    /** The version's display name. */
    shown: VersionKey
    /** The path of one of its files, which the gate needs for access checks. */
    path: string
  }
  /** The severity of each advisory that affects the version, or may, by its id. */
  findings: Record<string, Severity | 'undecided'>
}

export interface SubjectFilter {
  scopes: readonly string[]
  /** Only versions of these packages (`packageKey`). */
  packages?: readonly string[] | undefined
  isAffected?: boolean
}

type Row = SubjectKey & { subject: string; findings: string | null }

const PAGE = 5000
const KEYS = 'unnest($1::text[], $2::text[], $3::text[])'

export class SubjectTable {
  readonly #pool: Pick<pg.Pool, 'query'>

  constructor(pool: Pick<pg.Pool, 'query'>) {
    this.#pool = pool
  }

  async *pages({ scopes, packages, isAffected }: SubjectFilter): AsyncIterable<StoredSubject[]> {
    for (let after = ['', '', '']; ;) {
      const { rows } = await this.#pool.query<Row>(
        `select scope, package, version, subject, findings from advisory_subject
         where (scope, package, version) > ($1, $2, $3) and scope = any($4) ${isAffected ? 'and findings is not null' : ''}
           ${packages ? 'and (key = any($5) or other_key = any($5))' : ''}
         order by scope, package, version limit ${PAGE}`,
        [...after, scopes, ...(packages ? [packages] : [])],
      )
      const last = rows.at(-1)
      if (last) yield rows.map(subjectIn)
      if (!last || rows.length < PAGE) return
      after = [last.scope, last.package, last.version]
    }
  }

  /** Returns the given versions that have findings. */
  async affectedAmong(keys: readonly SubjectKey[]): Promise<StoredSubject[]> {
    const { rows } = await this.#pool.query<Row>(
      // The limit never cuts anything off. It makes the planner look each key up in the index.
      `select found.* from ${KEYS} as t(s, p, v) cross join lateral (
         select scope, package, version, subject, findings from advisory_subject
         where scope = s and package = p and version = v and findings is not null limit 1) as found`,
      columnsOf(keys),
    )
    return rows.map(subjectIn)
  }

  async countMalicious(): Promise<number> {
    const { rows } = await this.#pool.query<{ count: string }>(
      `select count(*) from advisory_subject where findings is not null and findings like '%:"malware"%'`,
    )
    return Number(rows[0]?.count ?? 0)
  }

  async countUnrated(scopes: readonly string[]): Promise<number> {
    const { rows } = await this.#pool.query<{ count: string }>(
      `select count(distinct found[1]) from advisory_subject, regexp_matches(findings, '"([^"]*)":"unknown"', 'g') as found
       where findings is not null and findings like '%:"unknown"%' and scope = any($1)`,
      [scopes],
    )
    return Number(rows[0]?.count ?? 0)
  }

  /** `subjects` must not contain a version twice. */
  async put(format: AdvisedFormat, subjects: readonly StoredSubject[]): Promise<void> {
    if (subjects.length === 0) return
    const names = subjects.map(({ subject }) => subject.knownAs.flatMap((one) => spellingsOf(format, one.package)))
    const keyAt = (at: number) => names.map((all) => (all[at] === undefined ? null : packageKey(format.name, all[at])))
    await this.#pool.query(
      `insert into advisory_subject (scope, package, version, key, other_key, subject, findings)
       select * from unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::text[], $6::text[], $7::text[])
       on conflict (scope, package, version) do update
         set key = excluded.key, other_key = excluded.other_key, subject = excluded.subject, findings = excluded.findings`,
      [
        ...columnsOf(subjects),
        keyAt(0),
        keyAt(1),
        subjects.map(({ subject }) => JSON.stringify(subject)),
        subjects.map(({ findings }) => (Object.keys(findings).length === 0 ? null : JSON.stringify(findings))),
      ],
    )
  }

  async delete(keys: readonly SubjectKey[]): Promise<void> {
    if (keys.length === 0) return
    const text = `delete from advisory_subject where (scope, package, version) in (select * from ${KEYS})`
    await this.#pool.query(text, columnsOf(keys))
  }

  async deleteOthersThan(scopes: readonly string[]): Promise<void> {
    await this.#pool.query('delete from advisory_subject where scope <> all($1)', [scopes])
  }

  /** Updates the planner's statistics after a bulk insert. Without that, Postgres would scan the whole table for a while. */
  async analyze(): Promise<void> {
    await this.#pool.query('analyze advisory_subject')
  }
}

export function columnsOf(keys: readonly SubjectKey[]): string[][] {
  return [keys.map((key) => key.scope), keys.map((key) => key.package), keys.map((key) => key.version)]
}

function subjectIn({ subject, findings, ...key }: Row): StoredSubject {
  return { ...key, subject: JSON.parse(subject), findings: JSON.parse(findings ?? '{}') }
}
