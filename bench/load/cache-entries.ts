/**
 * Clients that write or read entries in the `cas/` folder of Bazel's dialect, as fast as they are answered, and check each reply. The
 * entries of a series share their random bytes except for the last ones, so that a new entry and its SHA-256 cost the generator little.
 */
import { createHash, hash } from 'node:crypto'
import { percentile } from '../statistics.js'
import { LoadConnection, type LoadResponse } from './connection.js'

export interface EntrySeries {
  /** Series with different names have no entry in common. */
  name: string
  /** The size of each entry. */
  bytes: number
  entries: number
}

export interface CacheAddress {
  url: string
  /** The path of the folder that holds `cas/`, without a slash at its end. */
  folder: string
  authorization?: string
}

export interface EntryLoad extends CacheAddress {
  /** Writes take the entries in turn, and all other requests are spread over them. `compare` is a hit whose bytes are hashed. */
  kind: 'write' | 'hit' | 'compare' | 'miss'
  series: EntrySeries
  clients: number
  /** Default: one for each entry. */
  requests?: number
  /** No request starts later than this after the first one. */
  maxSeconds?: number
}

export interface EntryReport {
  requests: number
  seconds: number
  /** The share of one core that the generator took. */
  busy: number
  ms: { median: number; p99: number; longest: number }
}

const NUMBER_BYTES = 6
/** The multiples of this number are spread evenly between two integers, however many are taken. */
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2

/** Returns a function that makes an entry. Its body is valid until the next call. */
export function entryMaker({ name, bytes }: EntrySeries): (number: number) => { digest: string; body: Buffer } {
  const body = createHash('shake128', { outputLength: bytes }).update(name).digest()
  const ending = body.subarray(-NUMBER_BYTES)
  const beginning = createHash('sha256').update(body.subarray(0, -NUMBER_BYTES))
  return (number) => {
    ending.writeUIntBE(number, 0, NUMBER_BYTES)
    return { digest: beginning.copy().update(ending).digest('hex'), body }
  }
}

export async function cacheEntries(load: EntryLoad): Promise<EntryReport> {
  const { url, folder, authorization, kind, series, requests = series.entries, maxSeconds = 3600 } = load
  const headers = authorization === undefined ? {} : { authorization }
  const clients = Array.from({ length: load.clients }, () => ({
    connection: new LoadConnection(url),
    make: entryMaker(series),
  }))
  await Promise.all(clients.map(({ connection }) => connection.open()))
  const ms: number[] = []
  const [startedAt, usedBefore] = [performance.now(), process.cpuUsage()]
  let next = 0
  const work = async ({ connection, make }: (typeof clients)[number]) => {
    while (next < requests && performance.now() < startedAt + maxSeconds * 1000) {
      const at = next++
      const { digest, body } = make(kind === 'write' ? at : Math.floor(((at * GOLDEN_RATIO) % 1) * series.entries))
      const request = { path: `${folder}/cas/${digest}`, headers, keep: kind === 'compare' }
      const reply = await connection.request(kind === 'write' ? { ...request, method: 'PUT', body } : request)
      if (!isExpected(load, reply, digest))
        throw new Error(`${url} failed a ${kind} with ${reply.status} ${reply.headers.get('x-cairn-cache-note') ?? ''}`)
      ms.push(reply.ms)
    }
  }
  try {
    await Promise.all(clients.map(work))
  } finally {
    for (const { connection } of clients) connection.close()
  }
  const seconds = (performance.now() - startedAt) / 1000
  const { user, system } = process.cpuUsage(usedBefore)
  const times = { median: percentile(ms, 0.5), p99: percentile(ms, 0.99), longest: percentile(ms, 1) }
  return { requests: ms.length, seconds, busy: (user + system) / 1e6 / seconds, ms: times }
}

function isExpected({ kind, series }: EntryLoad, { status, headers, body }: LoadResponse, digest: string): boolean {
  if (kind === 'miss') return status === 404
  // Cairn answers a write that it discards with 200, too, and adds a note.
  if (kind === 'write') return status < 300 && !headers.has('x-cairn-cache-note')
  if (kind === 'compare') return status === 200 && hash('sha256', body) === digest
  return status === 200 && Number(headers.get('content-length')) === series.bytes
}
