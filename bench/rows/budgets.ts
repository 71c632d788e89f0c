/**
 * What others notice while eight costly requests of one kind arrive at once (test/support/costly-requests.ts): the longest wait of `/health`
 * and of a cached download, and the memory of the primary together with its reading processes.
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
  TEN_TIMES_BILL,
  TEN_TIMES_LOCK_FILE,
} from '../../test/support/costly-requests.js'
import type { Bench, Context, Row } from '../bench.js'
import { type Cairn, PROGRAM, startCairn } from '../rig/cairn.js'
import { family, memory } from '../rig/proc.js'
import { median } from '../statistics.js'

export const budgets: Bench = { name: 'budgets', title: 'what others notice of eight costly requests at once', run }

const AT_ONCE = 8
const MIB = 1024 * 1024
const SAMPLE_MS = 40

interface Noticed {
  what: string
  waitMs: number
  aboveIdleMiB: number
  /** How long one such request takes alone. undefined: it is accepted. */
  refusalMs: number | undefined
}

async function run({ rig, say }: Context): Promise<Row[]> {
  const cairn = await startCairn(rig, { nodes: 0 })
  await prepareCostlyRequests((method, path, body) =>
    cairn.rest.send(method, path, Buffer.from(JSON.stringify(body)), 'application/json'),
  )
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
  const all: Noticed[] = []
  for (const request of COSTLY_REQUESTS) {
    const body = Buffer.from(request.body())
    await longestWait()
    const aloneMs = await timed(cairn, request, body, AT_ONCE)
    const peak = await peakDuring(pid, Promise.all(many(AT_ONCE, (copy) => timed(cairn, request, body, copy))))
    const [waitMs, aboveIdleMiB] = [await longestWait(), (peak - idle) / MIB]
    all.push({ what: request.what, waitMs, aboveIdleMiB, refusalMs: request.status < 400 ? undefined : aloneMs })
    say(`${request.what}: alone ${aloneMs.toFixed(0)} ms, wait ${waitMs.toFixed(0)} ms, ${aboveIdleMiB.toFixed(0)} MiB`)
  }
  const worst = (what: string, field: Exclude<keyof Noticed, 'what'>, unit: 'ms' | 'MiB', most: number): Row => {
    const values = all.map((one) => one[field] ?? 0)
    const value = Math.max(...values)
    const notes = [`The worst of ${all.length} kinds is ${all[values.indexOf(value)]?.what}.`]
    return { what, value, unit, must: { be: 'at most', value: most }, raw: { [unit]: values }, notes }
  }
  return [
    worst('longest wait of others beside eight costly requests', 'waitMs', 'ms', 250),
    worst('memory above idle with eight costly requests', 'aboveIdleMiB', 'MiB', 512),
    worst('time until a costly request is refused', 'refusalMs', 'ms', 2000),
    await growth(cairn, TEN_TIMES_LOCK_FILE, packageLock(2000)),
    await growth(cairn, TEN_TIMES_BILL, cycloneDx(2500)),
  ]
}

async function growth(cairn: Cairn, request: CostlyRequest, tenth: string): Promise<Row> {
  const usual = { ...request, says: /./ }
  const [small, large] = [Buffer.from(tenth), Buffer.from(request.body())]
  const ms = { small: [] as number[], large: [] as number[] }
  for (let round = 0; round < 5; round++) {
    ms.small.push(await timed(cairn, usual, small, 0))
    ms.large.push(await timed(cairn, request, large, 0))
  }
  const value = median(ms.large) / median(ms.small)
  return {
    what: `time for ${request.what} ÷ a tenth of it`,
    value,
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
