/**
 * The cost of catching up with the log: from its beginning, after an absence, and with entries that the disk lost.
 *
 * The catch-up entry by entry shares the cores with the primary's followers, to which the records are just as new, and with the node's
 * catalogue for searches. The new node starts when the followers are done. Its time goes into unpacking, checksumming and storing rows.
 */
import { randomInt } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { openAlone } from '../../node/replica/database.js'
import { MAX_RANGE } from '../../protocol/contract/wire/range.js'
import type { Bench, Context, Row } from '../bench.js'
import { type Cairn, startCairn, up } from '../rig/cairn.js'
import { fill } from '../rig/fill.js'
import { untilIdle } from '../rig/fleet-state.js'
import { memory } from '../rig/proc.js'
import { metric } from '../rig/rest.js'
import { Rig } from '../rig/rig.js'
import { until } from '../rig/until.js'

export const catchUp: Bench = {
  name: 'catch-up',
  title: 'records/s and bytes of a node that is behind, or lost records (1 million with --full)',
  run,
}

const CHANGED = 1000
const DAMAGED = 1000
const FOLLOW_MS = 30 * 60_000
/** Polling more often would slow down the node that is measured. */
const LOOK_MS = 200

async function run({ rig, quick, full, say }: Context): Promise<Row[]> {
  // The primary makes no baseline of fewer than 20,000 changes.
  const records = quick ? 20_000 : full ? 1_000_000 : 100_000
  const cairn = await startCairn(rig, { nodes: 1 })
  const before = (await metric(cairn.primary, 'cairn_log_number')) ?? 0
  await cairn.process.stop()
  const primary = join(cairn.dir, 'primary')
  say(`${records} records`)
  const size = await fill(primary, 'npm-local', 0, records)
  const first = await follow(cairn, before + records, before)
  say('a new node')
  const fresh = await anew(cairn, before + records)
  say(`${CHANGED} more`)
  const changed = await fill(primary, 'npm-local', records, records + CHANGED)
  const again = await follow(cairn, before + records + CHANGED)
  say(`${CHANGED} more, ${DAMAGED} lost`)
  const last = await fill(primary, 'npm-local', records + CHANGED, records + 2 * CHANGED)
  await lose(join(cairn.dir, 'node-1', 'replica', 'records'), before + records)
  const mended = await follow(cairn, before + records + 2 * CHANGED, undefined, DAMAGED)
  const own = (size / records) * DAMAGED + last
  const of = records.toLocaleString('en-US')
  return [
    {
      what: `a new node has ${of} records, records/s`,
      value: records / fresh.seconds,
      unit: '/s',
      must: { be: 'at least', value: 20_000 },
      raw: { seconds: [fresh.seconds], 'highest memory, MiB': [fresh.peak / 1024 ** 2] },
      notes: ['From its first answer to its last record, from a baseline of the primary on the same cores.'],
    },
    {
      what: `the same, bytes of the baseline ÷ the records' own`,
      value: fresh.bytes / size,
      unit: 'x',
      must: { be: 'at most', value: 1.3 },
      raw: { bytes: [fresh.bytes], own: [size] },
      notes: ['The entries themselves come after it, as below.'],
    },
    {
      what: `catch-up of ${of} records entry by entry, records/s`,
      value: records / first.seconds,
      unit: '/s',
      raw: { seconds: [first.seconds] },
      notes: ['From the first of them to the last, primary and node on the same cores, from the primary.'],
    },
    {
      what: `catch-up of ${of} records, bytes ÷ the records' own`,
      value: first.bytes / size,
      unit: 'x',
      must: { be: 'at most', value: 1.3 },
      raw: { bytes: [first.bytes], own: [size] },
      notes: ['Of answers about the log, as the node counts them; their own: bodies and salts.'],
    },
    {
      what: `rejoin after ${CHANGED} changes among ${of}, bytes ÷ the changes' own`,
      value: again.bytes / changed,
      unit: 'x',
      must: { be: 'at most', value: 2 },
      raw: { bytes: [again.bytes], own: [changed] },
      notes: ['The node was down meanwhile.'],
    },
    {
      what: `the same with ${DAMAGED} random records lost at the node, bytes ÷ the own of both`,
      value: mended.bytes / own,
      unit: 'x',
      must: { be: 'at most', value: 4 },
      raw: { bytes: [mended.bytes], own: [own], seconds: [mended.seconds] },
      notes: ['Entries of the log, deleted from the LevelDB of the node while it was down.'],
    },
  ]
}

/**
 * Starts everything, and stops it when the node has all entries and has restored as many as it lost. The clock starts when the node passes
 * change `from`.
 */
async function follow(
  cairn: Cairn,
  number: number,
  from?: number,
  lost = 0,
): Promise<{ seconds: number; bytes: number }> {
  const rig = new Rig()
  try {
    let beganAt = performance.now()
    await up(rig, cairn)
    const edge = cairn.edges[0] ?? ''
    const at = async () => (await metric(edge, 'cairn_log_number')) ?? 0
    if (from !== undefined) {
      await until(async () => (await at()) > from, { what: 'the first records', deadlineMs: 60_000, everyMs: 20 })
      beganAt = performance.now()
    }
    await until(async () => (await at()) >= number, {
      what: `the node having ${number}`,
      deadlineMs: FOLLOW_MS,
      everyMs: LOOK_MS,
    })
    const seconds = (performance.now() - beganAt) / 1000
    const mended = async () => ((await metric(edge, 'cairn_log_mended_total')) ?? 0) >= lost
    await until(mended, { what: `the node having ${lost} entries again`, deadlineMs: FOLLOW_MS, everyMs: 200 })
    return { seconds, bytes: (await metric(edge, 'cairn_log_received_bytes_total')) ?? Number.NaN }
  } finally {
    await rig.close()
  }
}

/** Starts a node without records once there is a baseline, and measures from its first reply until it has everything. */
async function anew(cairn: Cairn, number: number): Promise<{ seconds: number; bytes: number; peak: number }> {
  const rig = new Rig()
  const edge = cairn.edges[0] ?? ''
  const told = (url: string, name: string) => metric(url, name).catch(() => undefined)
  try {
    await up(rig, cairn)
    const isMade = async () => ((await told(cairn.primary, 'cairn_snapshot_number')) ?? 0) >= number
    await until(isMade, { what: 'a baseline', deadlineMs: FOLLOW_MS, everyMs: 1000 })
    await untilIdle([await cairn.primaryPid()])
    await rig.close()
    await rm(join(cairn.dir, 'node-1', 'replica'), { recursive: true })
    const running = up(rig, cairn)
    const answers = async () => (await told(edge, 'cairn_log_number')) !== undefined
    await until(answers, { what: 'the node answering', deadlineMs: FOLLOW_MS, everyMs: 20 })
    const beganAt = performance.now()
    const isThere = async () =>
      ((await told(edge, 'cairn_log_number')) ?? 0) >= number && (await told(edge, 'cairn_records_borrowed')) === 0
    await until(isThere, { what: `the node having ${number}`, deadlineMs: FOLLOW_MS, everyMs: LOOK_MS })
    const seconds = (performance.now() - beganAt) / 1000
    await running
    // Wait for the entries before the baseline, which the node fetches in the background.
    // Up to one range of them was fetched together with the entries after the baseline.
    const mended = async () => ((await told(edge, 'cairn_log_mended_total')) ?? 0) >= number - MAX_RANGE
    await until(mended, { what: 'the node having the log', deadlineMs: FOLLOW_MS, everyMs: 1000 })
    const bytes = (await told(edge, 'cairn_primary_received_bytes_total')) ?? Number.NaN
    return { seconds, bytes, peak: (await memory(await cairn.nodePid(0))).peak }
  } finally {
    await rig.close()
  }
}

async function lose(folder: string, below: number): Promise<void> {
  const db = await openAlone(folder)
  const keys: string[] = []
  for await (const key of db.keys({ gt: 'log', lt: 'log\u0001' })) keys.push(key)
  const chosen = new Set<string>()
  while (chosen.size < Math.min(DAMAGED, keys.length)) chosen.add(keys[randomInt(Math.min(below, keys.length))] ?? '')
  await db.batch([...chosen].map((key) => ({ type: 'del' as const, key })))
  await db.close()
}
