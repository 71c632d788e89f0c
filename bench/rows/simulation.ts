/**
 * Fleets that are too large for one machine: the product's own transfer code on a simulated clock and network. `CAIRN_BENCH_PARTS`
 * selects among the parts `faults`, `seeds`, `sites` and `thousands`. The last one runs only if it is named, or with --full.
 *
 * A single seed hides bad luck, so eight nodes, of which one is slow and one withholds its pieces, run with 24 seeds. The aim leaves them
 * 2.7 s beyond the bound. Most seeds need nearly 2 s of that, and three a little more than all, because each piece that one of those two
 * owns is waited for before another node takes it over, and the last pieces have nothing to overlap with. The seeds in which one of them is
 * the blob's home miss the aim. A slow home works alone for two seconds before its successor helps it. A home that withholds pieces is
 * given up after three seconds, and goes on fetching a copy of its own over the primary's link. With shorter timeouts, a home that is
 * merely busy would send others to the primary.
 */
import type { Bench, Context, Row } from '../bench.js'
import { type FleetOutcome, type Scenario, simulate } from '../simulation/scenario.js'
import { median } from '../statistics.js'

export const simulation: Bench = {
  name: 'simulation',
  title:
    'simulated fleets of 8 and 64 (up to 3,000 with --full) nodes that want one blob at once, also in sites behind thin lines',
  run,
}

const MIB = 1_048_576
const BLOB = 64 * MIB
/** Bytes per second of the scenarios' default link. */
const RATE = 12_500_000
const SEEDS = 24
const AIM = 1.5
const FLEET_AIM = 1.6
const COPIES_AIM = 1.1
/** A site that does not want a blob sees only control messages. */
const BYSTANDER_AIM = 0.01

async function run(context: Context): Promise<Row[]> {
  const rows: Row[] = []
  for (const [section, measure] of Object.entries({ faults, seeds, sites, thousands }))
    if (process.env.CAIRN_BENCH_PARTS?.split(',').includes(section) ?? (measure !== thousands || context.full))
      rows.push(...(await measure(context)).map((row) => ({ ...row, section })))
  return rows
}

function seeds(context: Context): Promise<Row[]> {
  return undisturbed(context, 64, BLOB, context.quick ? 1 : SEEDS)
}

/** The smaller blob is cheaper to simulate and harder for the fleet, since the start weighs twice as much. */
function thousands(context: Context): Promise<Row[]> {
  return context.full ? undisturbed(context, 3000, BLOB, 3) : undisturbed(context, 3000, BLOB / 2, 1)
}

async function undisturbed(context: Context, nodes: number, blobBytes: number, count: number): Promise<Row[]> {
  const outcomes = await bySeed(context, count, { nodes, blobBytes })
  const what = `simulated, ${nodes.toLocaleString('en')} nodes, ${blobBytes / MIB} MiB, ${count > 1 ? `the worst of ${count} seeds` : 'one seed'}`
  return [
    worst(`${what}: the last one's time ÷ the pipeline bound`, outcomes.map(lastOf), FLEET_AIM),
    worst(
      `${what}: copies out of the primary`,
      outcomes.map(({ copies }) => copies),
      COPIES_AIM,
    ),
  ]
}

async function sites(context: Context): Promise<Row[]> {
  const rows: Row[] = []
  const regions = 2
  for (const [nodes, count, mbit] of [
    [64, 8, 2],
    [64, 8, 20],
    [160, 20, 20],
  ] as const) {
    const line = { rate: mbit * 125_000, latencyMs: 40 }
    const outcomes = await bySeed(context, context.full ? 3 : 1, {
      nodes,
      blobBytes: 16 * MIB,
      layers: 4,
      sites: { count, regions, line },
    })
    const what = `simulated, ${nodes} nodes in ${count} sites and ${regions} regions, ${mbit} Mbit/s, 4 layers of 4 MiB`
    const lines = outcomes.flatMap((outcome) => outcome.lines)
    rows.push(
      worst(
        `${what}: copies into a site, the worst`,
        lines.map((each) => each.in),
        COPIES_AIM,
      ),
      worst(
        `${what}: copies out of the site of a hub, the worst`,
        lines.map((each) => each.out),
      ),
      worst(
        `${what}: copies out of the primary`,
        outcomes.map(({ copies }) => copies),
        COPIES_AIM * regions,
      ),
    )
    if (context.quick) break
  }
  return [...rows, ...(await withoutHubs(context))]
}

async function withoutHubs(context: Context): Promise<Row[]> {
  const wantingSites = 4
  const outcomes = await bySeed(context, context.full ? 3 : 1, {
    nodes: 32,
    blobBytes: 16 * MIB,
    layers: 4,
    sites: { count: 8, line: { rate: 250_000, latencyMs: 40 } },
    wantingSites,
  })
  const what = `simulated, 32 nodes in 8 sites without hubs, 2 Mbit/s, ${wantingSites} sites want 4 layers of 4 MiB`
  const wanting = outcomes.flatMap(({ lines }) => lines.slice(0, wantingSites))
  const others = outcomes.flatMap(({ lines }) => lines.slice(wantingSites))
  return [
    worst(
      `${what}: copies into one of them, the worst`,
      wanting.map((line) => line.in),
      COPIES_AIM,
    ),
    worst(
      `${what}: copies over the line of another site, the worst`,
      others.map((line) => line.in + line.out),
      BYSTANDER_AIM,
    ),
  ]
}

async function bySeed({ say }: Context, count: number, scenario: Omit<Scenario, 'seed'>): Promise<FleetOutcome[]> {
  const outcomes: FleetOutcome[] = []
  for (let seed = 1; seed <= count; seed++) {
    const outcome = await simulate({ ...scenario, seed })
    if (outcome.unserved > 0) throw new Error(`${outcome.unserved} nodes were not served with seed ${seed}`)
    const middle = median(outcome.seconds) / outcome.boundS
    say(
      `${scenario.nodes} nodes, seed ${seed}: median ${middle.toFixed(3)}, last ${lastOf(outcome).toFixed(3)} times the bound`,
    )
    outcomes.push(outcome)
  }
  return outcomes
}

function worst(what: string, all: number[], aim?: number): Row {
  return {
    what,
    value: Math.max(...all),
    unit: 'x',
    raw: { all },
    notes: [],
    ...(aim ? { must: { be: 'at most', value: aim } } : {}),
  }
}

async function faults({ quick, full, say }: Context): Promise<Row[]> {
  const fleets = quick ? [8] : full ? [8, 64, 200] : [8, 64]
  const most = fleets.at(-1) ?? 8
  const measured: { name: string; outcome: FleetOutcome }[] = []
  const measure = async (name: string, scenario: Partial<Scenario>): Promise<void> => {
    say(name)
    measured.push({ name, outcome: await simulate({ nodes: most, seed: 1, blobBytes: BLOB, ...scenario }) })
  }
  for (const nodes of fleets) await measure(`${nodes} nodes`, { nodes })
  await measure(`${most} nodes, 5 % slow, 5 % hostile`, { slow: 0.05, hostile: 0.05 })
  await measure(`${most} nodes, half replaced in a minute`, { churn: 0.5 })
  // Half of the time has passed.
  const busiestDiesMs = (BLOB / RATE) * 500
  await measure('8 nodes, the busiest killed', { nodes: 8, busiestDiesMs })
  if (full) {
    await measure(`${most} nodes, half cut off for half an hour`, { partition: { afterMs: 2000, forMs: 1_800_000 } })
  }
  say('8 nodes, many seeds')
  return [...measured.map(row), await worstSeed(quick ? 3 : SEEDS)]
}

async function worstSeed(seeds: number): Promise<Row> {
  const outcomes: FleetOutcome[] = []
  for (let seed = 1; seed <= seeds; seed++)
    outcomes.push(await simulate({ nodes: 8, seed, blobBytes: BLOB, slow: 0.05, hostile: 0.05 }))
  const ratios = outcomes.map(lastOf)
  const missed = ratios.filter((ratio) => !(ratio <= AIM)).length
  return {
    what: `simulated, 8 nodes, one slow and one hostile, the worst of ${seeds} seeds (${missed} miss): the last one's time ÷ the pipeline bound`,
    value: Math.max(...ratios),
    unit: 'x',
    must: { be: 'at most', value: AIM },
    raw: { 'by seed': ratios, 'copies out of the primary': outcomes.map(({ copies }) => copies) },
    notes: ['The slow and the hostile node themselves are not counted.'],
  }
}

function lastOf({ seconds, boundS }: FleetOutcome): number {
  return (seconds.at(-1) ?? Number.NaN) / boundS
}

function row({ name, outcome }: { name: string; outcome: FleetOutcome }): Row {
  const { seconds, boundS, copies, messages, controlBytes, waste, unserved, errors } = outcome
  return {
    what: `simulated, ${name}: the last one's time ÷ the pipeline bound`,
    value: lastOf(outcome),
    unit: 'x',
    must: { be: 'at most', value: AIM },
    raw: {
      'copies out of the primary': [copies],
      'median, 99 % ÷ bound': [0.5, 0.99].map(
        (share) => (seconds[Math.floor(seconds.length * share)] ?? Number.NaN) / boundS,
      ),
      'messages, bytes of control per node': [messages, controlBytes],
      'received beyond the size ÷ size': [waste],
      'not served, refusals that clients saw': [unserved, errors],
    },
    notes: [
      'Where nothing else is said 64 MiB; pieces of 256 KiB, 100 Mbit/s each way and 1 ms for each node and the primary; hostile and slow nodes are not counted.',
    ],
  }
}
