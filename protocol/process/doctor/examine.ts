/**
 * Runs the doctor's checks. Primaries, nodes and `cairn doctor` each have a table of them. A check that throws or hangs is a finding like
 * any other, so the list is complete when it matters most.
 */
import type { z } from 'zod'
import { abortable } from '../../runtime/abortable.js'
import { deadline } from '../../runtime/deadline.js'
import { RegistryError } from '../../runtime/errors.js'
import { findingShape } from './finding.js'

export type DoctorFinding = z.output<typeof findingShape>
export type Diagnosis = Omit<DoctorFinding, 'check'>
/** The keys are the names of the checks. A check that does not apply returns nothing. */
export type DoctorChecks = Record<string, () => Diagnosis[] | Promise<Diagnosis[]>>

const CHECK_MS = 20_000
const MOST_SHOWN = 20

export const ok = (text: string): Diagnosis => ({ state: 'ok', text, remedy: null, page: null })
export const advice = problem('advice')
export const warning = problem('warning')
export const failure = problem('failure')

/** The problems, or else one line that says that there is none. */
export function orOk(problems: Diagnosis[], text: string): Diagnosis[] {
  return problems.length > 0 ? problems : [ok(text)]
}

export async function examine(checks: DoctorChecks, withinMs = CHECK_MS): Promise<DoctorFinding[]> {
  const found = Object.entries(checks).map(async ([check, run]) => {
    const diagnoses = await abortable(Promise.resolve().then(run), deadline(withinMs)).catch((error: unknown) => [
      warning(`The check of ${check} was not finished: ${reasonOf(error)}`, 'Fix the failures, and check again'),
    ])
    return shortened(gravestFirst(diagnoses)).map((diagnosis) => ({ check, ...diagnosis }))
  })
  return gravestFirst((await Promise.all(found)).flat())
}

export function gravestFirst<T extends Diagnosis>(findings: readonly T[]): T[] {
  const states = findingShape.shape.state.options
  return findings.toSorted((a, b) => states.indexOf(a.state) - states.indexOf(b.state))
}

/** Turns the error of a step into a failure. */
export function failedWith(remedy: string, page?: string): (error: unknown) => Diagnosis[] {
  return (error) => [failure(reasonOf(error), remedy, page)]
}

/** The messages of other errors than Cairn's own may quote secrets, so only their code is shown. */
export function reasonOf(error: unknown): string {
  if (error instanceof RegistryError) return error.message
  if (!(error instanceof Error)) return 'unknown reason'
  if (error.name === 'TimeoutError') return 'no answer in time'
  return 'code' in error && typeof error.code === 'string' ? error.code : error.name
}

/** For example '3 minutes'. */
export function timeSpan(ms: number): string {
  const units = { days: 86_400_000, hours: 3_600_000, minutes: 60_000 }
  const [unit, length] = Object.entries(units).find(([, one]) => ms >= 2 * one) ?? ['seconds', 1000]
  return `${Math.max(0, Math.floor(ms / length))} ${unit}`
}

function problem(state: Diagnosis['state']): (text: string, remedy: string, page?: string) => Diagnosis {
  return (text, remedy, page) => ({ state, text, remedy, page: page ?? null })
}

function shortened(diagnoses: Diagnosis[]): Diagnosis[] {
  const next = diagnoses[MOST_SHOWN]
  if (!next) return diagnoses
  const text = `There are ${diagnoses.length - MOST_SHOWN} more findings of this kind`
  return [...diagnoses.slice(0, MOST_SHOWN), { ...next, text, page: null }]
}
