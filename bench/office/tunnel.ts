/** The same builds by nodes in tunnels and by nodes with direct connections, in turns. */
import type { Row } from '../bench.js'
import { median } from '../statistics.js'
import type { BuildJob } from './build.js'
import { titleOf } from './build-rows.js'
import { recordedRound } from './builds.js'
import type { JobOutcome, RoundPlan } from './round.js'
import type { OfficeSetup } from './setup.js'

const LIMIT = 1.15

export async function tunnelRows(setup: OfficeSetup, jobs: BuildJob[], plan: RoundPlan): Promise<Map<BuildJob, Row[]>> {
  const runs = Number(process.env.OFFICE_RUNS || (setup.quick ? 1 : 3))
  if (!(runs >= 1)) throw new Error('OFFICE_RUNS takes a number, such as 3')
  const [direct, tunnelled]: [JobOutcome[], JobOutcome[]] = [[], []]
  for (let run = 0; run < runs; run++)
    for (const isTunnelled of run % 2 === 0 ? [false, true] : [true, false]) {
      setup.say(isTunnelled ? 'in tunnels' : 'without tunnels')
      const outcomes = await recordedRound({ ...setup, isTunnelled }, jobs, { ...plan, hasVerdaccio: false })
      ;(isTunnelled ? tunnelled : direct).push(...outcomes)
    }
  const rowsOf = (job: BuildJob): Row[] =>
    plan.situations.map((situation) => {
      const what = `${job.name}, ${titleOf(situation)}`
      const [inside = [], without = []] = [tunnelled, direct].map((outcomes) =>
        outcomes
          .flatMap((one) => (one.job === job ? one.figures : []))
          .flatMap((one) => (one.situation === situation ? one.node.seconds : [])),
      )
      if (inside.length + without.length < 2 * runs) return { what, skipped: 'a build failed' }
      return {
        what: `${what}: in a tunnel ${median(inside).toFixed(1)} s ÷ without ${median(without).toFixed(1)} s`,
        value: median(inside) / median(without),
        unit: 'x',
        must: { be: 'at most', value: LIMIT },
        raw: { 'in a tunnel s': inside, 'without s': without },
        notes: [],
      }
    })
  return new Map(jobs.map((job) => [job, rowsOf(job)]))
}
