/**
 * What tracing costs a node and a primary. Without OTEL_* variables no code of it is loaded, so the first row of each request compares two
 * such fleets: it shows the spread of this machine.
 *
 * The aim is missed. A cached file takes a node about 16 µs, so 3 % leave 50 µs for making, encoding and sending a span.
 */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Bench, Context, Row } from '../bench.js'
import { SHARING } from '../rate.js'
import { type Cairn, startCairn } from '../rig/cairn.js'
import { wrk, wrkMissing } from '../rig/wrk.js'
import { median, pairs } from '../statistics.js'

export const traces: Bench = {
  name: 'traces',
  title: 'requests/s with 1 % of them traced, beside the same without traces',
  run,
}

const FILE = '/repository/generic-local/bench/1/2.bin'
const REQUESTS = [
  { what: 'cached file of 2 KiB at a node', url: ({ edges }: Cairn) => edges[0] + FILE },
  // Its handler waits for something, so sampled requests enable AsyncLocalStorage.
  { what: 'REST at the primary', url: ({ primary }: Cairn) => `${primary}/api/v1/repositories/generic-local` },
]

async function run(context: Context): Promise<Row[]> {
  const missing = await wrkMissing()
  if (missing !== undefined) return [{ what: 'traces at 1 % ÷ off', skipped: missing }]
  const collector = await startCollector(context)
  const [off, twin] = [await filled(context, {}), await filled(context, {})]
  const on = await filled(context, {
    OTEL_EXPORTER_OTLP_ENDPOINT: collector.url,
    OTEL_TRACES_SAMPLER: 'parentbased_traceidratio',
    OTEL_TRACES_SAMPLER_ARG: '0.01',
    // Spans are exported within the second that caused them, not while the rival is measured.
    OTEL_BSP_SCHEDULE_DELAY: '200',
  })
  const rows: Row[] = []
  for (const { what, url } of REQUESTS) {
    const rate = (cairn: Cairn, seconds = 1) => wrk(url(cairn), { seconds, connections: 32 })
    for (const cairn of [off, twin, on]) await rate(cairn, context.quick ? 1 : 5)
    for (const ours of [twin, on]) {
      const measured = await pairs(
        context.quick ? 2 : 10,
        () => rate(ours),
        () => rate(off),
      )
      rows.push({
        what: `traces ${ours === on ? 'at 1 %' : 'off'} ÷ off, ${what}`,
        value: median(measured.ratios),
        unit: 'x',
        ...(ours === on && { must: { be: 'at least', value: 0.97 } }),
        raw: { 'requests/s': measured.ours, 'requests/s, off': measured.theirs, ratio: measured.ratios },
        notes: [SHARING],
      })
    }
  }
  if (collector.batches() === 0) throw new Error('no span has arrived at the collector')
  return rows
}

async function filled({ rig }: Context, env: Record<string, string>): Promise<Cairn> {
  const cairn = await startCairn(rig, { nodes: 1, env: { CAIRN_API_PER_MINUTE: '0', ...env } })
  await cairn.rest.put(FILE, randomBytes(2048))
  await cairn.settled()
  return cairn
}

/** Takes spans, and drops them. */
async function startCollector({ rig }: Context): Promise<{ url: string; batches: () => number }> {
  let batches = 0
  const server = createServer((request, reply) => {
    batches++
    request.resume().on('end', () => reply.end())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  rig.onClose(async () => server.close().closeAllConnections())
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, batches: () => batches }
}
