/** Asks a machine what the caller may do with a cache. Only the server knows that, since it follows from the caller's identity. */
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { type Client, printable, readText } from '../client.js'
import { record } from '../json-record.js'

export interface GrantedCacheAccess {
  /** null: the caller only reads. */
  writes: 'protected' | 'own' | null
  reason: string
  /** For a caller that writes the protected space: the ids of the nodes that may fill it. */
  fillers?: string[]
}

export const MAX_ACCESS_BYTES = 64 * 1024
const DEADLINE_MS = 5_000

export function accessIn(text: string): GrantedCacheAccess | undefined {
  const { writes, reason, fillers } = record(jsonIn(text))
  const isKnown = writes === 'protected' || writes === 'own' || writes === null
  if (!isKnown || typeof reason !== 'string') return undefined
  return { writes, reason: printable(reason), ...(Array.isArray(fillers) && { fillers: fillers.map(String) }) }
}

/** Throws a `RegistryError` if the machine does not serve the cache to this client. */
export async function cacheAccess(client: Client, key: string): Promise<GrantedCacheAccess> {
  const reply = await client.raw('GET', `/cache/${key}`, { signal: deadline(DEADLINE_MS) })
  const access = accessIn(await readText(reply, MAX_ACCESS_BYTES))
  if (!access) throw new RegistryError('missing', `${client.url} has no build cache ${key}`)
  return access
}
