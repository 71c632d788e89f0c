/**
 * Eight cold nodes on slow links request one blob at the same time: copies, duration and waste, also when the busiest node is killed or the
 * primary is disconnected. On two cores the processor is the limit before the links are: the nodes alone keep both nearly busy.
 * `CAIRN_BENCH_PARTS=outage` runs only the rounds with the primary disconnected. Their copies need no quiet machine, but their times do.
 * The time after the outage misses its aim where the processor is the limit, since the second half then takes as long as the first. The
 * seconds until the primary sends again show what the outage itself costs.
 */
import { randomBytes } from 'node:crypto'
import type { Bench, Context, Row } from '../bench.js'
import type { DrainReport } from '../load/drain.js'
import { drained } from '../rig/drained.js'
import { type NetworkHost, network } from '../rig/network.js'
import { type Office, type OfficeProcess, office } from '../rig/office.js'
import { cpuSeconds } from '../rig/proc.js'
import { metric } from '../rig/rest.js'
import { pause, until } from '../rig/until.js'
import { median } from '../statistics.js'

export const meshSwarm: Bench = {
  name: 'mesh-swarm',
  title: '8 cold nodes on links of 100 Mbit/s fetch one 256 MiB blob at once; the same while the busiest is killed',
  run,
}

const NODES = 8
const MBIT = 100
const BLOB_BYTES = 256 * 1024 * 1024
/** Number of pieces of a blob of that size. */
const PIECES = 512
/** Size ÷ rate, plus the time that the last piece takes to reach every node. */
const BOUND_S = (BLOB_BYTES / ((MBIT * 1e6) / 8)) * (1 + Math.floor(Math.log2(NODES)) / PIECES)
const BYTES_PER_SECOND = String((MBIT * 1e6) / 8)
const OUTAGE_S = 8
/** The second half of the blob needs 11 s on the line. */
const AFTER_OUTAGE_AIM_S = 18
/** More than the requests and heartbeats of a second, and less than a run of pieces. */
const RESUMED_BYTES = 2 * 1024 * 1024
const LIMITED = { CAIRN_UPLOAD_RATE: BYTES_PER_SECOND, CAIRN_DOWNLOAD_RATE: BYTES_PER_SECOND }
const SENT = 'cairn_peer_sent_bytes_total'

async function run({ rig, quick, say }: Context): Promise<Row[]> {
  const hosts = await network(rig, { hosts: NODES + 1, mbit: MBIT })
  const shaped = !('missing' in hosts)
  const fleet = await office(rig, { nodes: NODES, ...(shaped ? { hosts } : { env: LIMITED }) })
  const how = shaped
    ? 'Every node and the primary in a network namespace of its own.'
    : `The nodes limit themselves, the primary does not (${hosts.missing}).`
  const rounds = quick ? 1 : 5
  const outages: OutageRound[] = []
  for (let at = 0; shaped && at < Math.min(rounds, 3); at++) {
    outages.push(await roundWithOutage(fleet, hosts, `outage-${at}.bin`))
    say(`${outages.at(-1)?.seconds.toFixed(1)} s and ${outages.at(-1)?.wireCopies.toFixed(3)} copies with an outage`)
  }
  if (process.env.CAIRN_BENCH_PARTS === 'outage')
    return rowsOutage(outages, 0).filter((row) => 'skipped' in row || row.section)
  const whole: Round[] = []
  for (let at = 0; at < rounds; at++) {
    say(`round ${at + 1}: ${NODES} nodes`)
    whole.push(await round(fleet, `${at}.bin`, fleet.nodes))
    say(`  ${whole.at(-1)?.seconds.toFixed(1)} s, ${whole.at(-1)?.copies.toFixed(3)} copies`)
  }
  const undisturbed = median(whole.map(({ seconds }) => seconds))
  const killed: number[] = []
  // Each round kills one node, at most three of the eight.
  for (let at = 0, left = fleet.nodes; at < Math.min(rounds, 3); at++) {
    const { seconds, busiest } = await roundWithDeath(fleet, `killed-${at}.bin`, left)
    killed.push(seconds)
    left = left.filter((node) => node !== busiest)
    say(`${seconds.toFixed(1)} s without the busiest`)
  }
  return [...rows(whole, how), rowKilled(killed, undisturbed), ...rowsOutage(outages, undisturbed)]
}

interface Round {
  /** Time until the last node's client had the whole blob. */
  seconds: number
  /** When the last client had finished, by `performance.now()`. */
  endedMs: number
  /** Blob bytes sent by the primary ÷ size. */
  copies: number
  /** All bytes that left the primary's link ÷ size, by the kernel's counters. */
  wireCopies: number
  /** For each node, blob bytes received beyond the size ÷ size. */
  waste: number[]
  /** For each node, all bytes received on its link ÷ size, including headers, TLS and control messages. */
  wire: number[]
  /** For each node, CPU time in seconds. */
  cpu: number[]
}

interface OutageRound extends Round {
  /** Time from the cable's return until the primary sends the blob again, and until the last client has it. */
  resumedS: number
  afterS: number
}

async function round(
  fleet: Office,
  name: string,
  nodes: readonly OfficeProcess[],
  meanwhile: () => Promise<void> = async () => undefined,
): Promise<Round> {
  const path = `${fleet.base}/${name}`
  await fleet.rest.put(path, randomBytes(BLOB_BYTES))
  await fleet.settled()
  await pause(1000)
  const before = await counted(fleet, nodes)
  const [report] = await Promise.all([drained(nodes, path), meanwhile()])
  const endedMs = performance.now()
  const after = await counted(fleet, nodes)
  return {
    seconds: report.seconds,
    endedMs,
    copies: (after.primary - before.primary) / BLOB_BYTES,
    wireCopies: (after.primaryWire - before.primaryWire) / BLOB_BYTES,
    waste: nodes.map((_, at) => ((after.received[at] ?? 0) - (before.received[at] ?? 0)) / BLOB_BYTES - 1),
    cpu: nodes.map((_, at) => (after.cpu[at] ?? 0) - (before.cpu[at] ?? 0)),
    wire: nodes.map((_, at) => ((after.wire[at] ?? 0) - (before.wire[at] ?? 0)) / BLOB_BYTES),
  }
}

async function published(fleet: Office, name: string, nodes: readonly OfficeProcess[]): Promise<string> {
  const path = `${fleet.base}/${name}`
  await fleet.rest.put(path, randomBytes(BLOB_BYTES))
  await fleet.settled(nodes)
  return path
}

async function counted(fleet: Office, nodes: readonly OfficeProcess[]) {
  const of = async (url: string, name: string) => (await metric(url, name)) ?? Number.NaN
  return {
    primary: await of(fleet.primary.url, 'cairn_fleet_blob_bytes_total'),
    primaryWire: (await fleet.primary.host?.sent()) ?? Number.NaN,
    received: await Promise.all(
      nodes.map(
        async ({ url }) =>
          (await of(url, 'cairn_peer_received_bytes_total')) + (await of(url, 'cairn_primary_received_bytes_total')),
      ),
    ),
    cpu: await Promise.all(nodes.map(async ({ process }) => (await cpuSeconds(process.pid)) ?? Number.NaN)),
    wire: await Promise.all(nodes.map(async ({ host }) => (await host?.received()) ?? Number.NaN)),
  }
}

function rows(rounds: readonly Round[], how: string): Row[] {
  const seconds = rounds.map((each) => each.seconds)
  const copies = rounds.map((each) => each.copies)
  const waste = rounds.map((each) => Math.max(...each.waste))
  const raw = {
    'seconds until the last has it': seconds,
    'copies from the primary': copies,
    'bytes of pieces beyond the size ÷ size, the worst node': waste,
    'processor time, all nodes, s': rounds.map((each) => each.cpu.reduce((sum, one) => sum + one, 0)),
    'bytes on the link ÷ size, the worst node': rounds.map((each) => Math.max(...each.wire)),
  }
  const what = `${NODES} cold nodes, 256 MiB at once, ${MBIT} Mbit/s`
  const notes = [
    `${how} The bound is ${BOUND_S.toFixed(2)} s: size/rate × (1 + ⌊log2 N⌋/pieces), by payload. Large packets pass the cables whole, so headers of small ones are not in the figure of the link.`,
  ]
  return [
    {
      what: `${what}: bytes out of the primary ÷ size`,
      value: median(copies),
      unit: 'x',
      must: { be: 'at most', value: 1.1 },
      raw,
      notes,
    },
    {
      what: `${what}: the last node's time ÷ the pipeline bound`,
      value: median(seconds) / BOUND_S,
      unit: 'x',
      must: { be: 'at most', value: 1.5 },
      raw,
      notes,
    },
    {
      what: `${what}: bytes received beyond the size, of the worst node`,
      value: median(waste),
      unit: 'x',
      must: { be: 'at most', value: 0.02 },
      raw,
      notes,
    },
  ]
}

/** Kills the node that has sent most when half of the time has passed. The clients of all others must still get the whole blob. */
async function roundWithDeath(
  fleet: Office,
  name: string,
  nodes: readonly OfficeProcess[],
): Promise<{ seconds: number; busiest: OfficeProcess }> {
  const path = await published(fleet, name, nodes)
  const sent = () => Promise.all(nodes.map(async ({ url }) => (await metric(url, SENT)) ?? 0))
  const before = await sent()
  const each = nodes.map((node) => ({ node, drained: drained([node], path).catch((error: unknown) => error) }))
  await pause(BOUND_S * 500)
  const since = (await sent()).map((bytes, at) => bytes - (before[at] ?? 0))
  const busiest = nodes[since.indexOf(Math.max(...since))]
  if (!busiest) throw new Error('there is no busiest node')
  process.kill(busiest.process.pid, 'SIGKILL')
  const reports = await Promise.all(each.filter(({ node }) => node !== busiest).map((one) => one.drained))
  const seconds = reports.map((report) => {
    if (report instanceof Error) throw report
    return (report as DrainReport).seconds
  })
  return { seconds: Math.max(...seconds), busiest }
}

/** Disconnects the primary when it has sent half of the blob. Every client must still get the whole blob. */
async function roundWithOutage(fleet: Office, [primary]: readonly NetworkHost[], name: string): Promise<OutageRound> {
  let [pluggedMs, resumedMs] = [0, 0]
  const whole = await round(fleet, name, fleet.nodes, async () => {
    const sent = async () => (await primary?.sent()) ?? 0
    const half = (await sent()) + BLOB_BYTES / 2
    await until(async () => (await pause(250).then(sent)) >= half, { what: 'half of the blob', deadlineMs: 300_000 })
    await primary?.plugged(false)
    await pause(OUTAGE_S * 1000)
    await primary?.plugged(true)
    pluggedMs = performance.now()
    const resumed = (await sent()) + RESUMED_BYTES
    await until(async () => (await pause(100).then(sent)) >= resumed, { what: 'the rest', deadlineMs: 300_000 })
    resumedMs = performance.now()
  })
  return { ...whole, resumedS: (resumedMs - pluggedMs) / 1000, afterS: (whole.endedMs - pluggedMs) / 1000 }
}

function rowsOutage(rounds: readonly OutageRound[], undisturbed: number): Row[] {
  const what = `the primary's cable pulled out for ${OUTAGE_S} s in the middle`
  if (rounds.length === 0) return [{ what, skipped: 'it needs network namespaces' }]
  const raw = {
    'seconds until the last has it': rounds.map(({ seconds }) => seconds),
    'copies from the primary': rounds.map(({ copies }) => copies),
    'copies on its link': rounds.map(({ wireCopies }) => wireCopies),
    'seconds from its return until the primary sends again': rounds.map(({ resumedS }) => resumedS),
    'seconds from its return until the last has it': rounds.map(({ afterS }) => afterS),
    'processor time, all nodes, s': rounds.map(({ cpu }) => cpu.reduce((sum, one) => sum + one, 0)),
  }
  const notes = ['A client that is not served whole would be an error of the bench: there was none.']
  return [
    {
      what: `${what}: bytes out of the primary ÷ size`,
      value: median(raw['copies from the primary']),
      unit: 'x',
      must: { be: 'at most', value: 1.1 },
      raw,
      notes,
    },
    {
      what: `${what}: copies out of it by the kernel's counters, the worst round`,
      section: 'outage',
      value: Math.max(...raw['copies on its link']),
      unit: 'x',
      must: { be: 'at most', value: 1.15 },
      raw,
      notes,
    },
    {
      what: `${what}: seconds from its return until the last node has the blob`,
      section: 'outage',
      value: median(raw['seconds from its return until the last has it']),
      unit: 's',
      must: { be: 'at most', value: AFTER_OUTAGE_AIM_S },
      raw,
      notes,
    },
    {
      what: `${what}: seconds beyond an undisturbed round`,
      value: median(raw['seconds until the last has it']) - undisturbed,
      unit: 's',
      raw,
      notes,
    },
  ]
}

function rowKilled(seconds: readonly number[], undisturbed: number): Row {
  return {
    what: 'the busiest peer killed in the middle: time ÷ undisturbed',
    value: median(seconds) / undisturbed,
    unit: 'x',
    must: { be: 'at most', value: 1.3 },
    raw: { 'seconds until the last has it': [...seconds] },
    notes: ['A client of another node that is not served whole would be an error of the bench: there was none.'],
  }
}
