/** Builds that are not timed. They run beside a primary without nodes, so that they wait for no far line. */
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { runs } from '../projects/project.js'
import { pause } from '../rig/until.js'
import { type BuildJob, build } from './build.js'
import { createMirrors, mirrorAt } from './mirror.js'
import { type OfficeSetup, withFleet } from './setup.js'

const LOOK_AHEAD = 'CAIRN_LOOK_AHEAD'

/** Records what the clients and the primary ask for, unless the inputs have that. A build that fails here fails again when it is timed. */
export async function rehearse(setup: OfficeSetup, jobs: readonly BuildJob[]): Promise<void> {
  const marker = (job: BuildJob): string => join(job.added.kept, 'rehearsed')
  const unrecorded = jobs.filter((job) => !existsSync(marker(job)))
  if (unrecorded.length === 0) return
  await withFleet(setup, { nodes: 0 }, async (fleet) => {
    await createMirrors(fleet, unrecorded)
    const record = async (job: BuildJob): Promise<void> => {
      setup.say(`${job.name}: recording the upstream`)
      const direct = { host: setup.network.primary, registry: job.upstream.url }
      for (const source of [direct, mirrorAt(fleet.primary, job)])
        for (const variant of [job.plain, job.added]) await build(setup, job, variant, source)
      await writeFile(marker(job), '')
    }
    await Promise.all(unrecorded.map((job) => record(job).catch((error) => setup.say(`${job.name}: ${error}`))))
  })
}

/** The requests to the upstream for each job's first build, at a primary that does not guess. Empty if the program never guesses. */
export async function requestsWithoutGuesses(
  setup: OfficeSetup,
  jobs: readonly BuildJob[],
): Promise<Map<BuildJob, number>> {
  const requests = new Map<BuildJob, number>()
  const help = await runs(process.execPath, [setup.program, 'primary', '--help'], { cwd: setup.inputs })
  if (!help.includes(LOOK_AHEAD)) return requests
  await withFleet(setup, { nodes: 0, env: { [LOOK_AHEAD]: 'no' } }, async (fleet) => {
    await createMirrors(fleet, jobs)
    for (const job of jobs) {
      const before = job.upstream.counts.requests
      await build(setup, job, job.plain, mirrorAt(fleet.primary, job))
      await pause(1000)
      requests.set(job, job.upstream.counts.requests - before)
    }
  })
  return requests
}
