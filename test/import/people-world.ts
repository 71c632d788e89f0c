/** Accounts and a gate without a fleet, for tests that import people and then ask who may do what. */

import assert from 'node:assert/strict'
import type pg from 'pg'
import { DECLARED } from '../../primary/features.js'
import { applyPeople, type PeopleImport } from '../../primary/import/people/apply.js'
import type { SourcePeople } from '../../primary/import/people/people.js'
import { PrimaryAccounts } from '../../primary/people/accounts/accounts.js'
import { PasswordHashes } from '../../primary/people/accounts/password.js'
import type { Action } from '../../protocol/contract/records/people.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { Gate } from '../../protocol/registry/access/gate.js'
import { MemoryLedger } from '../support/memory-ledger.js'

export type PeopleWorld = Awaited<ReturnType<typeof peopleWorld>>

export async function peopleWorld(pool: pg.Pool) {
  await pool.query('truncate password, identity, imported_access')
  const clock = { ms: Date.now() }
  const ledger = await MemoryLedger.open(() => new Date(clock.ms).toISOString())
  const { state } = ledger
  const [key, hashes, nowMs] = [Buffer.alloc(32, 7), new PasswordHashes(1024), () => clock.ms]
  const accounts = new PrimaryAccounts({ declared: DECLARED, pool, ledger, metadata: state, key, hashes, nowMs })
  await accounts.createFirstAdministrator('the first password')
  const gate = new Gate(state, accounts, { nowMs })
  const target = { pool, accounts, source: 'https://old.example/' }
  return {
    clock,
    state,
    accounts,
    gate,
    target,
    /** Every repository that a right names comes along under its own name. */
    apply: (people: SourcePeople, options: PeopleImport['options'] = {}) => {
      const keys = new Map(people.rights.map(({ repository }) => [repository, repository]))
      return applyPeople(people, { ...target, options, keys }, 'admin')
    },
    /** `name`: undefined for an anonymous client. */
    may: (name: string | undefined, action: Action, key: string, path?: string): boolean => {
      const user = name === undefined ? undefined : (state.access('user', name) ?? assert.fail(`no user ${name}`))
      const principal = user ? { name: user.name, user, token: undefined } : gate.anonymous
      return gate.decide(principal, action, { key, public: false } as RepositoryRecord, path).allowed
    },
    /** The user that a header stands for, or undefined. */
    whoIs: async (authorization: string): Promise<string | undefined> => {
      try {
        return (await gate.authenticate(authorization, '192.0.2.1')).name
      } catch {
        return undefined
      }
    },
  }
}

export function basic(user: string, password: string): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`
}
