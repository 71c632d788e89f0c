/** Measures the builds of the chosen clients, in as few rounds as their formats allow. */
import type { Row } from '../bench.js'
import { reason } from '../projects/project.js'
import { type BuildJob, buildJob } from './build.js'
import { buildRows } from './build-rows.js'
import type { BuildClient } from './clients/client.js'
import { rehearse, requestsWithoutGuesses } from './rehearsal.js'
import { type JobOutcome, RECORDED, type RoundPlan, round, SITUATIONS } from './round.js'
import type { OfficeSetup } from './setup.js'

const CHOICES = [...SITUATIONS, 'verdaccio', 'guesses']

/** Measures jobs that can share a fleet. `chosen`: the situations and comparisons. */
export type MeasureRound = (
  setup: OfficeSetup,
  jobs: BuildJob[],
  plan: RoundPlan,
  chosen: string[],
) => Promise<Map<BuildJob, Row[]>>

export async function builds(
  setup: OfficeSetup,
  clients: readonly BuildClient[],
  measure: MeasureRound = againstDirect,
): Promise<Row[]> {
  const chosen = process.env.OFFICE_SITUATIONS?.split(',') ?? CHOICES
  if (chosen.some((name) => !CHOICES.includes(name))) throw new Error(`OFFICE_SITUATIONS takes ${CHOICES.join(', ')}`)
  const plan: RoundPlan = {
    situations: SITUATIONS.filter((situation) => situation === 'new' || chosen.includes(situation)),
    hasVerdaccio: chosen.includes('verdaccio'),
  }
  const projects = (process.env.OFFICE_PROJECTS || (setup.quick ? '1' : '1,2')).split(',')
  const rows = new Map<string, Row[]>(clients.map(({ name }) => [name, []]))
  const add = ({ name }: BuildClient, more: Row[]): void =>
    void rows.get(name)?.push(...more.map((row) => ({ ...row, section: `${name}, ${setup.conditions}` })))
  const jobs: BuildJob[] = []
  for (const client of clients)
    for (const project of client.projects.filter((_, at) => projects.includes(String(at + 1)))) {
      setup.signal.throwIfAborted()
      const job = client.program.command
        ? await buildJob(setup, client, project).catch(reason)
        : { missing: `${client.program.name} is not installed` }
      if ('missing' in job) add(client, [{ what: `${client.name} (${project.name})`, skipped: job.missing }])
      else jobs.push(job)
    }
  for (const together of roundsOf(jobs)) {
    await rehearse(setup, together)
    for (const [job, found] of await measure(setup, together, plan, chosen)) add(job.client, found)
  }
  return [...rows.values()].flat()
}

const againstDirect: MeasureRound = async (setup, jobs, plan, chosen) => {
  const outcomes = await recordedRound(setup, jobs, plan)
  const built = outcomes.filter(({ figures }) => figures.length > 0).map(({ job }) => job)
  const requests = chosen.includes('guesses') ? await requestsWithoutGuesses(setup, built) : undefined
  return new Map(outcomes.map((outcome) => [outcome.job, buildRows(outcome, requests?.get(outcome.job))]))
}

/** No round has two jobs of one format. */
function roundsOf(jobs: readonly BuildJob[]): BuildJob[][] {
  const rounds: BuildJob[][] = []
  for (const job of jobs) {
    const free = rounds.find((others) => others.every(({ client }) => client.format !== job.client.format))
    if (free) free.push(job)
    else rounds.push([job])
  }
  return rounds
}

/** Repeats, once and with a new fleet, the jobs that had to wait for the real registry. */
export async function recordedRound(
  setup: OfficeSetup,
  jobs: readonly BuildJob[],
  plan: RoundPlan,
): Promise<JobOutcome[]> {
  const outcomes = await round(setup, jobs, plan)
  const delayed = outcomes.filter(({ figures }) => figures.some(({ flaw }) => flaw === RECORDED)).map(({ job }) => job)
  if (delayed.length === 0) return outcomes
  setup.say(`repeating ${delayed.map(({ name }) => name).join(', ')}`)
  return [...outcomes.filter(({ job }) => !delayed.includes(job)), ...(await round(setup, delayed, plan))]
}
