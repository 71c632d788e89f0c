/** What a node counts for its history, and keeps until the primary has it. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { FarBytes } from '../../node/mesh/far-bytes.js'
import { ClientRequests } from '../../node/traffic/client-requests.js'
import { SAMPLE_MS, UnreportedHistory } from '../../node/traffic/unreported-history.js'
import { addCounts, type NodeHistoryNews, nodeHistorySchema } from '../../protocol/contract/wire/node-history.js'

const HOUR_MS = 3_600_000
const START_MS = Date.parse('2026-03-02T10:00:00Z')

/** A machine whose disk outlasts the processes that `start` makes. */
function machine() {
  const state = { nowMs: START_MS, file: undefined as string | undefined, writes: 0 }
  const start = async () => {
    const process = { requests: 0 }
    const history = new UnreportedHistory({
      dir: '',
      disk: {
        read: async () => state.file,
        replace: async (_path, text) => {
          state.file = String(text)
          state.writes++
        },
      },
      counters: () => ({ ...process }),
      takeSenders: () => [],
      roundTripMs: () => 40,
      nowMs: () => state.nowMs,
    })
    await history.load()
    const run = async (ms: number, requestsEachSample = 0, beat?: () => void) => {
      for (const endMs = state.nowMs + ms; state.nowMs < endMs; state.nowMs += SAMPLE_MS) {
        process.requests += requestsEachSample
        await history.sample()
        beat?.()
      }
    }
    return { history, run }
  }
  return { state, start }
}

/** Adds reports up as the primary does: each id once. */
function requestsByHour(news: readonly NodeHistoryNews[]): number[] {
  const reports = new Map(news.flatMap(({ report }) => (report ? [[report.id, report.hours] as const] : [])))
  const hours = Map.groupBy([...reports.values()].flat(), ({ startMs }) => startMs)
  return [...hours.values()].map((parts) => parts.reduce((sum, { counts }) => sum + (counts.requests ?? 0), 0))
}

it('a node that is cut off and restarted reports each request once, in the hour in which it came', async () => {
  const { state, start } = machine()
  const first = await start()
  await first.run(2 * HOUR_MS, 1)
  await first.history.close()
  state.nowMs += HOUR_MS
  const { history, run } = await start()
  await run(HOUR_MS, 2)
  const sent: NodeHistoryNews[] = []
  await run(60_000, 0, () => {
    sent.push(history.news())
    history.heard(sent.at(-1) ?? {})
  })
  assert.deepEqual(requestsByHour(sent), [720, 720, 0, 1440, 0])
  assert.deepEqual(
    sent.flatMap(({ stops = [] }) => stops),
    [{ fromMs: START_MS + 2 * HOUR_MS, toMs: START_MS + 3 * HOUR_MS }],
  )
})

it('a node that crashes after sending a report repeats it under the same id', async () => {
  const { start } = machine()
  const { history, run } = await start()
  await run(SAMPLE_MS, 7)
  const sent = history.news()
  history.heard(sent)
  const again = await start()
  await again.run(SAMPLE_MS)
  assert.deepEqual(requestsByHour([sent, again.history.news()]), [7])
})

it('an idle node adds less than 20 bytes a second to its heartbeats, and writes its history once a minute', async () => {
  const { state, start } = machine()
  const { history, run } = await start()
  let bytes = 0
  await run(HOUR_MS, 0, () => {
    const news = history.news()
    bytes += JSON.stringify({ history: news }).length
    history.heard(news)
  })
  assert.ok(bytes / 3600 < 20, `${bytes} bytes`)
  assert.equal(state.writes, 60)
})

it('a node that is cut off for months keeps 90 days, and reports them in parts that the primary accepts', async () => {
  const { state, start } = machine()
  const { history, run } = await start()
  for (let hour = 0; hour < 100 * 24; hour++) {
    state.nowMs = START_MS + hour * HOUR_MS
    await run(SAMPLE_MS, 1)
  }
  const sent: NodeHistoryNews[] = []
  await run(300_000, 0, () => {
    const news = history.news()
    sent.push(nodeHistorySchema.parse(JSON.parse(JSON.stringify(news))))
    history.heard(news)
  })
  assert.equal(requestsByHour(sent).length, 1 + 90 * 24)
})

const READ = { method: 'GET', path: '/repository/web/gate', status: 200, bytes: 0, request: { headers: new Map() } }

it('a download that breaks off and is resumed counts as one file with all its bytes', () => {
  const requests = new ClientRequests()
  const observe = (status: number, bytes: number, range?: string) => {
    const headers = new Map(range === undefined ? [] : [['range', range]])
    requests.observe({ ...READ, status, bytes, ms: 0, source: 'cache', request: { headers } })
  }
  // The client asks for the size with a range of one byte, and gives up its first attempt before any byte.
  observe(206, 1, 'bytes=0-0')
  observe(499, 0)
  observe(499, 300)
  observe(499, 200, 'bytes=300-')
  observe(206, 500, 'bytes=500-')
  observe(304, 0)
  const { cache_files, cache_bytes } = requests.counts
  assert.deepEqual([cache_files, cache_bytes], [1, 1001])
})

it('the waits of clients leave out probes, REST and uploads, and are told apart by the source of the file', () => {
  const requests = new ClientRequests()
  const read = { ...READ, source: undefined }
  requests.observe({ ...read, ms: 0.4 })
  requests.observe({ ...read, ms: 700, source: 'primary' })
  requests.observe({ ...read, ms: 90_000, status: 503 })
  requests.observe({ ...read, ms: 5000, method: 'PUT' })
  for (const path of ['/health', '/ready', '/metrics', '/api/v1/repositories'])
    requests.observe({ ...read, path, ms: 3 })
  assert.deepEqual(addCounts({}, requests.counts), {
    ...{ requests: 4, failures: 1, primary_files: 1, primary_ms: 700, other_ms: 90_000 },
    ...{ within_1: 1, within_1000: 1, within_60000: 1 },
  })
})

it('bytes from a node of the same site do not count as having crossed the line', () => {
  const far = new FarBytes({ near: (peer) => peer === 'next-door' })
  for (const peer of ['next-door', 'abroad', 'abroad']) far.add(peer, 100)
  assert.deepEqual([far.total, far.take(), far.take()], [200, [['abroad', 200]], []])
})
