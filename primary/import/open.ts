/** Defines the jobs of imports. Everything else is loaded when somebody first asks for it, or when a job runs. */
import { jobKind } from '../jobs/job.js'
import type { Imports } from './imports.js'
import { PLAN_JOB, planInput, ROUND_JOB, roundInput } from './job-inputs.js'
import type { ImportParts } from './parts.js'

export type LoadImports = () => Promise<Imports>

export function openImports(parts: ImportParts): LoadImports {
  let loaded: Promise<Imports> | undefined
  const load = () => {
    loaded ??= import('./imports.js').then(({ Imports }) => new Imports(parts))
    return loaded
  }
  parts.jobs.define(
    jobKind({
      name: PLAN_JOB,
      summary: 'Reads what another registry holds, and writes the plan of an import',
      input: planInput,
      run: async (input, job) => (await load()).runPlan(input, job),
    }),
  )
  parts.jobs.define(
    jobKind({
      name: ROUND_JOB,
      summary: 'Copies what is new in another registry',
      input: roundInput,
      run: async (input, job) => (await load()).runRound(input, job),
    }),
  )
  return load
}
