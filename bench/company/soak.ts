/**
 * Whether memory keeps growing: the live heap and the native memory after a million mixed requests with churn (soak-load.ts), beside those
 * after 200,000. `--quick` sends a tenth. The part runs only if it is named.
 *
 * Heap snapshots of short runs with 10,000 versions show what grows. All of it has a limit, which a slow trickle reaches late:
 *
 *   - Small files (disk/recent.ts, 16 MiB) are the largest part, on the heap and in buffers. The cache takes every file that is read once,
 *     and keeps it after its version was removed, so 1,000 publishes add about 1 MiB.
 *   - The primary's memory of builds (past-builds.ts, 8 million characters) gains 0.7 MiB in 20,000 requests.
 *   - The primary's recent rows (recent-rows.ts, 16 MiB) gained 4 MiB in about 1,000 publishes. A failed write empties them.
 *   - Memos of unknown names (24 MiB for all memos) gain about 200 bytes for each, and the table of the file of indexes (200,000
 *     records) 70 bytes for each rendering.
 *   - V8's compiled code still gains 1 MiB between 20,000 and 40,000 requests.
 *
 *     MEMORY_PROBE_SNAPSHOTS=DIR   writes a heap snapshot of each process at each measurement, which spoils the figures of native memory
 */
import type { Row } from '../bench.js'
import { liveMemory, withMemoryProbe } from '../rig/live-memory.js'
import type { ProbedMemory } from '../rig/memory-probe.js'
import { type CompanyPart, untilQuiet } from './company.js'
import { SoakLoad } from './soak-load.js'

interface SoakedMachine {
  name: string
  pid: number
  load: SoakLoad
  /** One for each period. */
  samples: ProbedMemory[]
}

/** Memory is measured after each period, and the last figure is divided by the first. */
const PERIODS = 5
const MOST_GROWTH = 1.03

export const soak: CompanyPart = {
  name: 'soak',
  async run(company, { rig, quick, say }) {
    const folder = await rig.directory()
    await company.restart(withMemoryProbe(folder))
    const { cairn } = company
    const machine = (name: string, url: string, pid: number): SoakedMachine => ({
      name,
      pid,
      load: new SoakLoad(company, name, url),
      samples: [],
    })
    const machines = [
      machine('primary', cairn.primary, await cairn.primaryPid()),
      machine('node', cairn.edges[0] ?? '', await cairn.nodePid(0)),
    ]
    const perPeriod = quick ? 20_000 : 200_000
    for (let period = 1; period <= PERIODS; period++) {
      await Promise.all(machines.map(({ load }) => load.sendUpTo(period * perPeriod)))
      await untilQuiet(company)
      for (const { name, pid, samples } of machines) {
        const sample = await liveMemory(folder, pid)
        samples.push(sample)
        const figures = Object.entries(sample).map(([kind, bytes]) => `${kind} ${mebibytes(bytes).toFixed(1)}`)
        say(`${name} after ${counted(period * perPeriod)} requests, in MiB: ${figures.join(', ')}`)
      }
    }
    await company.restart()
    return machines.flatMap((one) => rowsOf(one, perPeriod))
  },
}

function rowsOf({ name, load, samples }: SoakedMachine, perPeriod: number): Row[] {
  const series = (kind: keyof ProbedMemory) => samples.map((sample) => mebibytes(sample[kind]))
  const row = (what: string, figures: number[], raw: Record<string, number[]>, note: string): Row => ({
    what: `${what} of the ${name} after ${counted(PERIODS * perPeriod)} mixed requests with churn ÷ after ${counted(perPeriod)}`,
    value: (figures.at(-1) ?? Number.NaN) / (figures[0] ?? Number.NaN),
    unit: 'x',
    must: { be: 'at most', value: MOST_GROWTH },
    raw: { MiB: figures, ...raw },
    notes: [note],
  })
  const requests = { 'requests, of which were repeated': [load.requests, load.repeated] }
  const allocator = {
    'MiB in buffers': series('buffers'),
    ...(samples.every(({ allocated }) => allocated) && { 'MiB that malloc has handed out': series('allocated') }),
  }
  return [
    row('live heap', series('heap'), requests, 'The live heap is what remains after a full collection.'),
    row('native memory', series('native'), allocator, "Native memory is resident, and neither V8's heap nor a file."),
  ]
}

function mebibytes(bytes: number | undefined): number {
  return (bytes ?? Number.NaN) / 2 ** 20
}

function counted(requests: number): string {
  return requests.toLocaleString('en-US')
}
