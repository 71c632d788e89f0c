/** What every part starts with: a private cache, and the token of an account that writes its protected space. */
import { randomBytes, randomUUID } from 'node:crypto'
import type { CacheAddress, EntryLoad, EntryReport, EntrySeries } from '../load/cache-entries.js'
import { load } from '../rig/load.js'
import type { Office, OfficeProcess } from '../rig/office.js'
import { metric, signIn } from '../rig/rest.js'

export const CACHE = 'bench'

export interface BenchCache {
  token: string
  /** The address of Bazel's dialect at a node. */
  at(node: OfficeProcess): Required<CacheAddress>
}

export async function createCache({ primary, rest, settled }: Office, fillers: string[]): Promise<BenchCache> {
  const password = randomBytes(12).toString('hex')
  await rest.post('/api/v1/users', { username: 'ci', password })
  await rest.post('/api/v1/caches', { key: CACHE, accounts: ['ci'], fillers })
  await rest.post('/api/v1/grants', { user: 'ci', repository: CACHE, role: 'developer' })
  const { authorization } = await signIn(primary.url, password, 'ci')
  await settled()
  return {
    token: authorization.replace('Bearer ', ''),
    at: ({ url }) => ({ url, folder: `/cache/${CACHE}/bazel`, authorization }),
  }
}

export function newSeries(entries: number, bytes: number): EntrySeries {
  return { name: randomUUID(), entries, bytes }
}

export function sendEntries(
  { url, folder, authorization }: CacheAddress,
  kind: EntryLoad['kind'],
  series: EntrySeries,
  more: Partial<Pick<EntryLoad, 'clients' | 'requests' | 'maxSeconds'>> = {},
): Promise<EntryReport> {
  const address = { url, folder, ...(authorization && { authorization }) }
  return load('cacheEntries', { ...address, kind, series, clients: 32, ...more }, 1_800_000)
}

export async function usedBytes({ url }: { url: string }): Promise<number> {
  return (await metric(url, 'cairn_build_cache_used_bytes')) ?? 0
}

export function nodeOf({ nodes }: Office, at: number): OfficeProcess {
  const node = nodes[at]
  if (!node) throw new Error(`the office has only ${nodes.length} nodes`)
  return node
}
