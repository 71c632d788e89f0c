/** The stored verdicts, and the signatures that were read from upstreams. Both can be made again, so nodes do not get them. */
import type pg from 'pg'
import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import type { SignatureVerdict, VerdictState } from './verdict.js'

export interface StoredVerdict extends SignatureVerdict, VersionKey {
  /** The version's display name. */
  shown: string
  /** Changes with the policy, the trust root and the version's files. */
  basis: string
  /** ISO 8601. */
  checkedAt: string
}

export interface VerdictQuery {
  state?: VerdictState | undefined
  after: VersionKey
  limit: number
}

/** Verdicts about versions that were removed stay until the repository is verified again. */
const IS_CURRENT = `scope = $1 and not exists (select from record as r where r.kind = 'version' and r.scope = $1
  and r.name = package and r.sub = version and r.until is null and r.value like '%"removedAt":%')`

export class SignatureTables {
  readonly #pool: Pick<pg.Pool, 'query'>

  constructor(pool: Pick<pg.Pool, 'query'>) {
    this.#pool = pool
  }

  async verdict(scope: string, key: VersionKey): Promise<StoredVerdict | undefined> {
    const sql = 'select result from signature_result where scope = $1 and package = $2 and version = $3'
    return (await this.#verdicts(sql, [scope, key.package, key.version]))[0]
  }

  /** In the order of name and version. */
  verdicts(scope: string, { state, after, limit }: VerdictQuery): Promise<StoredVerdict[]> {
    return this.#verdicts(
      `select result from signature_result where ${IS_CURRENT} and ($2::text is null or state = $2)
       and (package, version) > ($3, $4) order by package, version limit $5`,
      [scope, state ?? null, after.package, after.version, limit],
    )
  }

  async counts(scope: string): Promise<Map<VerdictState, number>> {
    const { rows } = await this.#pool.query<{ state: VerdictState; count: string }>(
      `select state, count(*) from signature_result where ${IS_CURRENT} group by state`,
      [scope],
    )
    return new Map(rows.map(({ state, count }) => [state, Number(count)]))
  }

  async putVerdict(scope: string, verdict: StoredVerdict): Promise<void> {
    await this.#pool.query(
      `insert into signature_result values ($1, $2, $3, $4, $5, $6) on conflict (scope, package, version)
       do update set state = excluded.state, result = excluded.result, checked_at = excluded.checked_at`,
      [scope, verdict.package, verdict.version, verdict.state, JSON.stringify(verdict), verdict.checkedAt],
    )
  }

  /** `before`: ISO 8601. */
  async forgetVerdicts(scope: string, before: string): Promise<void> {
    await this.#pool.query('delete from signature_result where scope = $1 and checked_at < $2', [scope, before])
  }

  async document(scope: string, path: string): Promise<Buffer | undefined> {
    const sql = 'select document from upstream_signature where scope = $1 and path = $2'
    return (await this.#pool.query<{ document: Buffer }>(sql, [scope, path])).rows[0]?.document
  }

  async putDocument(scope: string, path: string, document: Buffer): Promise<void> {
    await this.#pool.query(
      'insert into upstream_signature values ($1, $2, $3) on conflict (scope, path) do update set document = excluded.document',
      [scope, path, document],
    )
  }

  /** Deletes what belongs to repositories that are gone. */
  async keepOnly(scopes: readonly string[]): Promise<void> {
    for (const table of ['signature_result', 'upstream_signature'])
      await this.#pool.query(`delete from ${table} where scope <> all($1)`, [scopes])
  }

  async #verdicts(sql: string, values: unknown[]): Promise<StoredVerdict[]> {
    const { rows } = await this.#pool.query<{ result: string }>(sql, values)
    // Only putVerdict writes these rows.
    return rows.map(({ result }) => JSON.parse(result) as StoredVerdict)
  }
}
