/**
 * Whether memory keeps growing under the mixed load of memory.ts. It takes two hours, or twelve minutes with `--quick`, so it runs only if it
 * is named. Each figure is the median over a twelfth of that time, because garbage comes and goes.
 *
 * The likely reason why it misses its aim is that a long tail has not filled the caches after twenty minutes. Heap snapshots of a shorter
 * run show growth in the bounded caches of indexes, replies, access rules and large packages. They do not rule out a slow leak.
 */
import type { Row } from '../bench.js'
import { memory } from '../rig/proc.js'
import { pause } from '../rig/until.js'
import { median } from '../statistics.js'
import type { CompanyPart } from './company.js'
import { mixedLoad } from './memory.js'

/** Requests at each machine. The pace is fixed, because a faster machine would otherwise publish more, and end with a larger registry. */
const PER_SECOND = 50
const PERIODS = 12
const SAMPLES = 60
/** The period that ends after twenty minutes of the two hours. */
const EARLY = 1

export const soak: CompanyPart = {
  name: 'soak',
  async run(company, { quick, say }) {
    const { cairn, plan } = company
    const periodMinutes = quick ? 1 : 10
    const startMs = performance.now()
    const endMs = startMs + PERIODS * periodMinutes * 60_000
    const measure = async (name: string, url: string, pid: number): Promise<Row> => {
      const sample = async () => {
        const medians: number[] = []
        for (let period = 1; period <= PERIODS; period++) {
          const samples: number[] = []
          for (let i = 0; i < SAMPLES; i++) {
            const dueMs = startMs + (period - 1 + i / SAMPLES) * periodMinutes * 60_000
            await pause(Math.max(0, dueMs - performance.now()))
            samples.push((await memory(pid)).rss / 2 ** 20)
          }
          medians.push(median(samples))
          say(`${name} after ${period * periodMinutes} minutes: ${median(samples).toFixed(0)} MiB`)
        }
        return medians
      }
      const [{ requests, unavailable }, medians] = await Promise.all([
        mixedLoad(url, plan, endMs, PER_SECOND),
        sample(),
      ])
      const minutes = (periods: number) => periods * periodMinutes
      const perSecond = Math.round(requests / minutes(PERIODS) / 60)
      return {
        what: `memory of the ${name} after ${minutes(PERIODS)} minutes of ${perSecond} mixed requests a second ÷ after ${minutes(EARLY + 1)}`,
        value: (medians.at(-1) ?? Number.NaN) / (medians[EARLY] ?? Number.NaN),
        unit: 'x',
        must: { be: 'at most', value: 1.05 },
        raw: { MiB: medians, 'requests, of which were unavailable': [requests, unavailable] },
        notes: [],
      }
    }
    return Promise.all([
      measure('primary', cairn.primary, await cairn.primaryPid()),
      measure('node', cairn.edges[0] ?? '', await cairn.nodePid(0)),
    ])
  },
}
