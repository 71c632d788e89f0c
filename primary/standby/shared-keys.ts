/**
 * Gives all primaries of a registry the same keys. Each has them in its own folder, and the database has copies that are encrypted with the
 * secret of the primaries (AES-256-GCM). The first primary that runs creates them, or brings those of a single primary.
 */
import { hkdfSync } from 'node:crypto'
import { mkdir, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type pg from 'pg'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { fleetIn, loadKeys, type PrimaryKeys, replaceFile } from '../database/log/keys.js'
import { LOG_KEY_FILE } from '../database/log/signing.js'
import { inTransaction } from '../database/postgres/transaction.js'
import { credentialKey, seal, unseal } from '../database/sealing.js'

const SYMMETRIC = ['accounts.key', 'upstreams.key']
const KEY_BYTES = 32

export interface SharedKeysOptions {
  pool: pg.Pool
  /** Folder of this primary's keys. */
  dir: string
  /** `CAIRN_PRIMARIES_SECRET`, the same for all primaries. */
  secret: string
}

/**
 * Copies keys between the folder and the database until both have the same ones, and creates those that neither has. Throws `invalid` if
 * the secret or the keys belong to another registry.
 */
export async function shareKeys({ pool, dir, secret }: SharedKeysOptions): Promise<PrimaryKeys> {
  const key = derivedKey(secret, 'keys')
  await mkdir(dir, { recursive: true, mode: 0o700 })
  return inTransaction(pool, async (client) => {
    // Two new primaries that start together must not create different keys.
    await client.query('lock table shared_key in exclusive mode')
    const { rows } = await client.query<{ name: string; sealed: Buffer }>('select name, sealed from shared_key')
    for (const { name, sealed } of rows) await takeKey(join(dir, name), opened(key, name, sealed))
    if ((await fleetIn(dir)) === undefined) await refuseIfUsed(client)
    const keys = await loadKeys(dir, new Date())
    for (const name of SYMMETRIC) await credentialKey(join(dir, name))
    const known = new Set(rows.map(({ name }) => name))
    for (const name of (await readdir(dir)).filter((file) => isShared(file) && !known.has(file)))
      await client.query('insert into shared_key (name, sealed) values ($1, $2)', [
        name,
        seal(key, name, (await readFile(join(dir, name))).toString('base64')),
      ])
    return keys
  })
}

/** A key for one purpose. */
export function derivedKey(secret: string, purpose: string): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, '', `cairn primaries ${purpose}`, KEY_BYTES))
}

/** Each primary makes its own certificate from the shared key. */
function isShared(name: string): boolean {
  return LOG_KEY_FILE.test(name) || name === 'tls.pem' || SYMMETRIC.includes(name)
}

/** New keys would not fit a log that others have signed. */
async function refuseIfUsed(client: pg.PoolClient): Promise<void> {
  const { rowCount } = await client.query('select from checkpoint limit 1')
  if (rowCount !== 0)
    throw new RegistryError(
      'invalid',
      'The database belongs to a primary whose keys are not here. Start that one first, with the same CAIRN_PRIMARIES_SECRET',
    )
}

function opened(key: Uint8Array, name: string, sealed: Uint8Array): Buffer {
  try {
    return Buffer.from(unseal(key, name, sealed), 'base64')
  } catch (cause) {
    throw new RegistryError('invalid', 'CAIRN_PRIMARIES_SECRET differs from that of the other primaries', { cause })
  }
}

async function takeKey(path: string, bytes: Buffer): Promise<void> {
  const own = await readFile(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined
    throw error
  })
  if (own === undefined) return await replaceFile(path, bytes)
  if (!own.equals(bytes))
    throw new RegistryError(
      'invalid',
      `${path} is not the key of the other primaries; start with an empty data directory`,
    )
}
