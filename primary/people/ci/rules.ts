/** Trust rules by key, stored in Postgres and cached in memory. */
import type pg from 'pg'
import { trustRule } from '../../../protocol/rest/shapes/trust.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { TrustRule } from './rule.js'

export interface KeyedRule {
  key: string
  rule: TrustRule
  /** A moment at which the rule's account existed; null: none is known. */
  accountAt: Date | null
}

export class TrustRules {
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #rules = new Map<string, KeyedRule>()

  constructor(pool: Pick<pg.Pool, 'query'>) {
    this.#pool = pool
  }

  async start(): Promise<void> {
    const { rows } = await this.#pool.query<Omit<KeyedRule, 'rule'> & { rule: string }>(
      'select key, rule, account_at as "accountAt" from trust_rule',
    )
    for (const row of rows) this.#rules.set(row.key, { ...row, rule: trustRule.parse(JSON.parse(row.rule)) })
  }

  /** Sorted by key, which is also the order in which they are tried. */
  list(): KeyedRule[] {
    return [...this.#rules.values()].sort((a, b) => (a.key < b.key ? -1 : 1))
  }

  async put(key: string, rule: TrustRule, accountAt: Date | null = null): Promise<void> {
    await this.#pool.query(
      'insert into trust_rule (key, rule, account_at) values ($1, $2, $3) on conflict (key) do update set rule = $2, account_at = $3',
      [key, JSON.stringify(rule), accountAt],
    )
    this.#rules.set(key, { key, rule, accountAt })
  }

  async remove(key: string): Promise<void> {
    if (!this.#rules.has(key)) throw new RegistryError('missing', `There is no trust rule ${key}`)
    await this.#pool.query('delete from trust_rule where key = $1', [key])
    this.#rules.delete(key)
  }
}
