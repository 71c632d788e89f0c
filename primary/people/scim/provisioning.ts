/**
 * The parts that the user and group stores share: one transaction per change, and the update of the accounts. Accounts are
 * updated in one commit of the log, before the transaction ends. After a crash in between, the company's provider, which got
 * no answer, repeats the request. So a user who seems to be removed never keeps an active account.
 */
import pg from 'pg'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { SerialQueue } from '../../../protocol/runtime/turn.js'
import { isAway, unavailable } from '../../database/postgres/pool.js'
import { inTransaction } from '../../database/postgres/transaction.js'
import type { Federation, ManagedIdentity } from '../identity/federation.js'
import { invalid, taken } from './error.js'
import type { ScimValues } from './evaluate.js'

export interface ProvisioningParts {
  pool: pg.Pool
  federation: Federation
  /** The lock of the directory. */
  turn: SerialQueue
  nowMs: () => number
}

/**
 * Runs one transaction. Names that are taken cause a `conflict`. The lock is taken first: a transaction that waited for it
 * with locked rows could deadlock with another that holds it and waits for those rows, which Postgres cannot detect.
 */
export function transact<T>(
  { pool, turn }: ProvisioningParts,
  work: (client: pg.PoolClient) => Promise<T>,
): Promise<T> {
  return turn.run(() =>
    inTransaction(pool, work).catch((error: unknown) => {
      throw toRegistryError(error)
    }),
  )
}

/** Updates the accounts of some users from the current state of the transaction. `makes`: also creates missing accounts. */
export async function updateAccounts(
  { federation }: ProvisioningParts,
  client: pg.PoolClient,
  provider: string,
  users: readonly string[],
  makes: boolean,
): Promise<void> {
  if (users.length === 0) return
  const { rows } = await client.query<{ id: string; attributes: ScimValues; groups: string[] }>(
    `select r.id, r.attributes, array(
       select g.display_name from scim_member m join scim_group g on g.id = m.group_id where m.user_id = r.id order by 1
     ) as groups
     from scim_user r where r.provider = $1 and r.id = any($2)`,
    [provider, users],
  )
  const kept = rows.map(({ id, attributes, groups }) => managedIdentityOf(provider, id, attributes, groups))
  await federation.updateManaged(kept, makes)
}

export function managedIdentityOf(
  provider: string,
  id: string,
  attributes: ScimValues,
  groups: string[],
): ManagedIdentity {
  return {
    provider,
    subject: id,
    name: String(attributes.userName),
    email: emailOf(attributes),
    emailVerified: false,
    groups,
    admin: undefined,
    active: attributes.active !== false,
  }
}

const EMAIL = /^[^\s@\p{Cc}]{1,64}@[^\s@\p{Cc}]{1,189}$/u

function emailOf({ emails }: ScimValues): string {
  const list = Array.isArray(emails) ? (emails as ScimValues[]) : []
  const best = list.find(({ primary }) => primary === true) ?? list.find(({ type }) => type === 'work') ?? list[0]
  const value = typeof best?.value === 'string' ? best.value : ''
  return EMAIL.test(value) ? value : ''
}

function toRegistryError(error: unknown): unknown {
  if (error instanceof RegistryError) return ofRequest(error)
  if (isAway(error)) return unavailable(error)
  if (!(error instanceof pg.DatabaseError)) return error
  if (error.code === '22021') return invalid('invalidValue', 'The request contains an invalid character')
  if (error.code !== '23505') return error
  const what = error.constraint?.includes('external') ? 'externalId' : 'name'
  return taken(`There is one with this ${what} already`)
}

/** Invalid or taken account names are errors of the request. */
function ofRequest(error: RegistryError): RegistryError {
  if (error.code === 'name_taken') return taken(error.message)
  return error.code === 'name_refused' ? invalid('invalidValue', error.message) : error
}
