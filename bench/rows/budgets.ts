/**
 * What others notice while eight costly requests of one kind arrive at once (test/support/costly-requests.ts, load/costly-uses.ts): the
 * longest wait of `/health` and of a cached download, and the memory of the primary together with its reading processes.
 */
import { once } from 'node:events'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import {
  COSTLY_REQUESTS,
  type CostlyRequest,
  cycloneDx,
  many,
  packageLock,
  prepareCostlyRequests,
  sendCostly,
  TEN_TIMES_LOCK_FILE,
  TEN_TIMES_SBOM,
} from '../../test/support/costly-requests.js'
import type { Bench, Context, Row } from '../bench.js'
import { applicationImage, COSTLY_USES, sendUse } from '../load/costly-uses.js'
import { type Cairn, PROGRAM, startCairn } from '../rig/cairn.js'
import { family, memory } from '../rig/proc.js'
import { median } from '../statistics.js'

export const budgets: Bench = { name: 'budgets', title: 'what others notice of eight costly requests at once', run }

const AT_ONCE = 8
const MIB = 1024 * 1024
const SAMPLE_MS = 40
const GROWTH_ROUNDS = 5

interface Figure {
  what: string
  value: number
}

async function run({ rig, say }: Context): Promise<Row[]> {
  const cairn = await startCairn(rig, { nodes: 0 })
  await prepareCostlyRequests((method, path, body) =>
    cairn.rest.send(method, path, Buffer.from(JSON.stringify(body)), 'application/json'),
  )
  await cairn.rest.createRepository('costly-oci', 'oci', true)
  const workerData = [`${cairn.primary}/health`, `${cairn.primary}/repository/costly-npm/left/-/left-1.0.0.tgz`]
  const bystander = new Worker(new URL('../load/bystander.js', import.meta.url), { workerData })
  rig.onClose(async () => void (await bystander.terminate()))
  const longestWait = async (): Promise<number> => {
    bystander.postMessage('')
    return (await once(bystander, 'message'))[0] as number
  }
  const pid = await cairn.primaryPid()
  await delay(2000)
  const idle = await residentBytes(pid)
  const [waits, memories, limits, otherRefusals]: [Figure[], Figure[], Figure[], Figure[]] = [[], [], [], []]
  const watch = async (what: string, work: () => Promise<unknown>): Promise<void> => {
    await longestWait()
    const aboveIdleMiB = ((await peakDuring(pid, work())) - idle) / MIB
    const waitMs = await longestWait()
    waits.push({ what, value: waitMs })
    memories.push({ what, value: aboveIdleMiB })
    say(`${what}: wait ${waitMs.toFixed(0)} ms, ${aboveIdleMiB.toFixed(0)} MiB`)
  }
  for (const request of COSTLY_REQUESTS) {
    const { what, status, says } = request
    const body = Buffer.from(request.body())
    await watch(what, async () => {
      const value = await timed(cairn, request, body, AT_ONCE)
      const isPastLimit = status === 413 || /more than|Too big/.test(says.source)
      if (status >= 400) (isPastLimit ? limits : otherRefusals).push({ what, value })
      await Promise.all(many(AT_ONCE, (copy) => timed(cairn, request, body, copy)))
    })
  }
  for (const use of COSTLY_USES) {
    const copies = many(AT_ONCE, use.requests)
    await watch(use.what, () => Promise.all(copies.map((one) => sendUse(one, cairn.primary, cairn.rest.authorization))))
  }
  return [
    worst('longest wait of others beside eight costly requests', waits, 'ms', 250),
    worst('memory above idle with eight costly requests', memories, 'MiB', 512),
    worst('time until a request past a limit is refused', limits, 'ms', 2000),
    worst('time until an invalid request within the limits is refused', otherRefusals, 'ms'),
    await requestGrowth(cairn, TEN_TIMES_LOCK_FILE, packageLock(2000)),
    await requestGrowth(cairn, TEN_TIMES_SBOM, cycloneDx(2500)),
    await growth('an image with 18,000 packages', async (round, isLarge) => {
      const requests = applicationImage(`application-${round}-${isLarge}`, isLarge ? 18_000 : 1800)
      const startMs = performance.now()
      await sendUse(requests, cairn.primary, cairn.rest.authorization)
      return performance.now() - startMs
    }),
  ]
}

function worst(what: string, figures: Figure[], unit: 'ms' | 'MiB', most?: number): Row {
  const values = figures.map(({ value }) => value)
  const value = Math.max(...values)
  const notes = [`The worst of ${figures.length} kinds is ${figures[values.indexOf(value)]?.what}.`]
  const row = { what, value, unit, raw: { [unit]: values }, notes }
  return most === undefined ? row : { ...row, must: { be: 'at most', value: most } }
}

function requestGrowth(cairn: Cairn, request: CostlyRequest, tenth: string): Promise<Row> {
  const [small, large] = [Buffer.from(tenth), Buffer.from(request.body())]
  return growth(request.what, (_, isLarge) =>
    isLarge ? timed(cairn, request, large, 0) : timed(cairn, { ...request, says: /./ }, small, 0),
  )
}

/** `msOf` times the large input, or a tenth of it. */
async function growth(what: string, msOf: (round: number, isLarge: boolean) => Promise<number>): Promise<Row> {
  const ms = { small: [] as number[], large: [] as number[] }
  for (let round = 0; round < GROWTH_ROUNDS; round++) {
    ms.small.push(await msOf(round, false))
    ms.large.push(await msOf(round, true))
  }
  return {
    what: `time for ${what} ÷ a tenth of it`,
    value: median(ms.large) / median(ms.small),
    unit: 'x',
    must: { be: 'at most', value: 10 },
    raw: ms,
    notes: [],
  }
}

/** Throws unless the answer is the expected one. */
async function timed({ primary, rest }: Cairn, request: CostlyRequest, body: Buffer, copy: number): Promise<number> {
  const startMs = performance.now()
  const { status, said } = await sendCostly(request, body, { url: primary, authorization: rest.authorization, copy })
  if (status !== request.status || !request.says.test(said)) throw new Error(`${request.what}: ${status} ${said}`)
  return performance.now() - startMs
}

async function peakDuring(pid: number, work: Promise<unknown>): Promise<number> {
  const done = work.then(() => true)
  let peak = 0
  do peak = Math.max(peak, await residentBytes(pid))
  while (!(await Promise.race([done, delay(SAMPLE_MS, false)])))
  return peak
}

async function residentBytes(pid: number): Promise<number> {
  let sum = (await memory(pid)).rss
  for (const lane of await family(join(dirname(PROGRAM), '../program/reading-process.js')))
    sum += (await memory(lane).catch(() => undefined))?.rss ?? 0
  return sum
}
