/**
 * Fleets that are too large for one machine: the product's own transfer code on a simulated clock and network. Of 1,000 nodes, one in a hundred
 * knows few of those that want the same file, and has it seconds after the others.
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

export const simulation: Bench = {
  name: 'simulation',
  title: 'simulated fleets of 8 and 64 (200 and 1,000 with --full) nodes that want one blob at once',
  run,
}

const MIB = 1_048_576
const BLOB = 64 * MIB
/** Bytes per second of the scenarios' default link. */
const RATE = 12_500_000
const SEEDS = 24
const AIM = 1.5

async function run({ quick, full, say }: Context): Promise<Row[]> {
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
    await measure('1,000 nodes, 16 MiB', { nodes: 1000, blobBytes: 16 * MIB })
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
