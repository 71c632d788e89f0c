/**
 * Drafts the plan of an import from what its source offers. If a plan has been applied before, the draft starts from that plan, so that the
 * administrator's choices are kept. imports.ts runs this as a job, and stores the draft.
 */
import type { ImportSurvey } from '../../protocol/rest/shapes/imports.js'
import type { PlanInput } from './job-inputs.js'
import { mapRepositories } from './mapping.js'
import type { ImportParts } from './parts.js'
import { surveyPeople } from './people/step.js'
import { checkPlan, type ImportPlan, wantedIn } from './plan.js'
import { parsePlan } from './plan.reader.js'
import { planText } from './plan-text.js'
import type { RoundProgress } from './progress.js'
import type { Source, SourceKind } from './source.js'
import { AgreedSettings } from './source-settings.js'
import { survey } from './survey.js'
import { validatorsNote } from './validators.js'
import { ImportVisibility } from './visibility.js'

/** What a draft starts from. */
export interface DraftBasis {
  name: string
  /** The applied plan, or an empty one if `isFirst`. */
  earlier: ImportPlan
  isFirst: boolean
  /** The source and the limits as requested. The earlier plan supplies the kind, options and limits that the request leaves out. */
  source: PlanInput['source']
  limits: ImportPlan['limits']
}

/** The opened source, and the job that reads it. */
interface PlanningRun {
  source: Source
  kind: SourceKind
  progress: RoundProgress
  signal: AbortSignal
}

/** `applied` is the YAML of the applied plan, if there is one. */
export async function draftBasis(
  { name, source, limits }: PlanInput,
  applied: string | undefined,
): Promise<DraftBasis> {
  const isFirst = applied === undefined
  const earlier = checkPlan(
    isFirst ? { name, source: { ...source, kind: '' }, validate: true, repositories: [] } : await parsePlan(applied),
  )
  // Without a kind, it is detected when the source is opened.
  const kind = source.kind ?? (earlier.source.kind || undefined)
  const options = source.options ? { ...earlier.source.options, ...source.options } : earlier.source.options
  return {
    name,
    earlier,
    isFirst,
    source: { ...source, kind, options },
    limits: { ...earlier.limits, ...limits, requests: limits?.requests ?? earlier.limits.requests },
  }
}

/** Returns the draft as YAML, and the survey of what the source holds. */
export async function draftPlan(
  parts: ImportParts,
  basis: DraftBasis,
  { source, kind, progress, signal }: PlanningRun,
): Promise<{ text: string; surveyed: ImportSurvey }> {
  const { name, earlier, limits } = basis
  const offered = await source.repositories()
  const visibility = await ImportVisibility.of(parts, name)
  const agreed = await AgreedSettings.of(parts, name, earlier.repositories)
  const mapped = mapRepositories(parts, offered, earlier.repositories, visibility, agreed, basis.source.options?.host)
  await agreed.save()
  await visibility.notePlanned(offered, earlier.repositories)

  const product = source.product ?? kind.title
  const surveyed = await survey(parts, { source, product, limits, progress, signal }, mapped)

  // A repository that has vanished from the source stays in the plan, so that rounds report it until an administrator decides about it.
  const offeredNames = new Set(offered.map((one) => one.name))
  const vanished = wantedIn(earlier).filter(
    ({ from, key }) => !offeredNames.has(from) && parts.metadata.repository(key),
  )
  surveyed.notes.push(...vanished.map(({ from, key }) => `The source no longer has ${from}, and ${key} is still here.`))
  const repositories = [...mapped.map(({ planned }) => planned), ...vanished]
  const plan = checkPlan({ ...earlier, source: { ...basis.source, kind: kind.name }, limits, repositories })

  const people = await surveyPeople(parts, source, plan)
  surveyed.notes.push(validatorsNote(parts, plan), ...people.notes)
  // Only the first plan goes by the survey: a temporary refusal must not stop an applied import from following the source's rights.
  const bringsPeople = basis.isFirst ? people.canCome : plan.people
  return { text: planText({ ...plan, people: bringsPeople }, surveyed), surveyed }
}
