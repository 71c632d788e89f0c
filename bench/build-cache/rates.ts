/** Hits and writes a second at a node, beside bazel-remote, or beside nginx's WebDAV if bazel-remote is not installed. */
import { tmpdir } from 'node:os'
import type { Context, Row } from '../bench.js'
import { type CacheAddress, type EntrySeries, entryMaker } from '../load/cache-entries.js'
import { runs } from '../projects/project.js'
import { NGINX_MISSING, pairCount } from '../rate.js'
import { startNginx } from '../rig/nginx.js'
import { office } from '../rig/office.js'
import { freePort } from '../rig/ports.js'
import { cpuSeconds } from '../rig/proc.js'
import type { Rig } from '../rig/rig.js'
import { absent, serve } from '../rig/served.js'
import { wrkMissing, wrkOver } from '../rig/wrk.js'
import { median, pairs } from '../statistics.js'
import { createCache, newSeries, nodeOf, sendEntries, usedBytes } from './setup.js'

interface RatedServer extends CacheAddress {
  name: string
  /** The process that does the work, if it is known. */
  pid?: number
}

/** One turn of a server. `busy` is the share of a core that the load generator took, and `check` is not measured. */
type RateTurn = () => Promise<{ requests: number; seconds: number; busy?: number; check?: () => Promise<void> }>

/** `mostWrites` limits a turn, so that no server has to evict. */
const SIZES = [
  { text: '10 kB', bytes: 10_000, entries: 5000, mostWrites: 50_000 },
  { text: '1 MB', bytes: 1_000_000, entries: 300, mostWrites: 1000 },
]
const BUDGET_GIB = 20
const COMPARED = 100
/** wrk reads 8 kB at a time, and would be slower than the servers with larger entries. */
const LARGEST_FOR_WRK = 100_000

export async function cacheRates(context: Context): Promise<Row[]> {
  const { rig, quick, say } = context
  const [bazelRemote, dav] = [await startBazelRemote(rig), await startNginx(rig)]
  const nginx = dav && { name: 'nginx', url: dav.url, folder: '/dav' }
  const [rival, missing] = [bazelRemote ?? nginx, await wrkMissing()]
  if (!rival || missing) return [{ what: 'hits and writes a second', skipped: missing ?? NGINX_MISSING }]
  const fleet = await office(rig, { nodes: 1, env: { CAIRN_BUILD_CACHE_BYTES: `${BUDGET_GIB}GiB` } })
  const cache = await createCache(fleet, [])
  const node: RatedServer = { name: 'node', ...cache.at(nodeOf(fleet, 0)), pid: nodeOf(fleet, 0).process.pid }
  const seconds = quick ? 1 : 2

  const hits = async (server: RatedServer, series: EntrySeries): Promise<RateTurn> => {
    await sendEntries(server, 'write', series)
    await sendEntries(server, 'compare', series)
    if (series.bytes > LARGEST_FOR_WRK)
      return () => sendEntries(server, 'hit', series, { requests: 1e9, maxSeconds: seconds })
    const make = entryMaker(series)
    const requests = Array.from({ length: series.entries }, (_, at) => ({
      path: `${server.folder}/cas/${make(at).digest}`,
      authorization: server.authorization ?? '',
    }))
    const measure = await wrkOver(server.url, requests, await rig.directory(), { seconds, connections: 32 })
    return async () => ({ requests: (await measure()) * seconds, seconds })
  }

  const rows: Row[] = []
  const compare = async (what: string, prepare: (server: RatedServer) => Promise<RateTurn>, note: string) => {
    say(what)
    const raw: Record<string, number[]> = {}
    const side = async (server: RatedServer) => {
      const turn = await prepare(server)
      // The first turn only warms the server up.
      await turn()
      return () => recordedRate(server, turn, raw)
    }
    const { ratios } = await pairs(pairCount(context), await side(node), await side(rival))
    if (nginx && nginx !== rival) await (await side(nginx))()
    const must = { be: 'at least', value: bazelRemote ? 1 : 0.6 } as const
    const row = { value: median(ratios), must, raw: { ratio: ratios, ...raw }, notes: [note] }
    rows.push({ what: `${what} ÷ ${rival.name}`, unit: 'x', ...row })
  }
  for (const { text, bytes, entries, mostWrites } of SIZES) {
    const spread = `32 connections read ${entries} different entries.`
    await compare(`hits a second, ${text}`, (server) => hits(server, newSeries(entries, bytes)), spread)
    const writes = async (server: RatedServer) => () => writeTurn(server, newSeries(mostWrites, bytes), seconds)
    await compare(`writes a second, ${text}`, writes, WRITES_NOTE)
  }
  return rows
}

const WRITES_NOTE =
  '32 connections write new entries. bazel-remote compresses and syncs each; the node and nginx do neither, and nginx checks no digest.'

async function writeTurn(server: RatedServer, series: EntrySeries, maxSeconds: number): ReturnType<RateTurn> {
  const before = server.name === 'node' ? await usedBytes(server) : undefined
  const report = await sendEntries(server, 'write', series, { maxSeconds })
  const check = async () => {
    await sendEntries(server, 'compare', { ...series, entries: report.requests }, { requests: COMPARED, clients: 4 })
    if (before !== undefined && (await usedBytes(server)) - before < report.requests * series.bytes)
      throw new Error('the node has not kept all that was written; is the disk short of room?')
  }
  return { ...report, check }
}

/** Returns requests per second, and adds the turn's figures to `raw`. */
async function recordedRate(
  { name, pid }: RatedServer,
  turn: RateTurn,
  raw: Record<string, number[]>,
): Promise<number> {
  const record = (what: string, value: number) => {
    raw[what] = [...(raw[what] ?? []), value]
  }
  const used = async () => (pid && (await cpuSeconds(pid))) ?? 0
  // What the other server has left in the page cache must not be written out during this turn.
  await runs('sync', ['--file-system', '.'], { cwd: tmpdir() })
  const before = await used()
  const { requests, seconds, busy, check } = await turn()
  record(`${name} requests/s`, requests / seconds)
  if (pid) record(`${name} CPU µs/request`, (((await used()) - before) * 1e6) / requests)
  if (busy) record(`generator for ${name}, % of a core`, busy * 100)
  await check?.()
  return requests / seconds
}

/** Returns undefined if it is not on the PATH. A program that CAIRN_BENCH_BAZEL_REMOTE names must exist. */
async function startBazelRemote(rig: Rig): Promise<RatedServer | undefined> {
  const named = process.env.CAIRN_BENCH_BAZEL_REMOTE
  const address = `127.0.0.1:${await freePort()}`
  const url = `http://${address}`
  const storage = [`--dir=${await rig.directory()}`, `--max_size=${BUDGET_GIB}`]
  const args = [...storage, `--http_address=${address}`, '--grpc_address=none', '--access_log_level=none']
  const serving = serve(rig, { command: named || 'bazel-remote', args, ready: `${url}/status`, deadlineMs: 60_000 })
  const child = await (named ? serving : serving.catch(absent))
  return child && { name: 'bazel-remote', url, folder: '', pid: child.pid }
}
