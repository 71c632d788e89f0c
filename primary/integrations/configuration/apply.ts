/** Applies a configuration: rehearses it, repeats the rehearsed calls at the registry, and records which file owns what. */
import { isDeepStrictEqual } from 'node:util'
import type {
  ConfigurationChange,
  ConfigurationRequest,
  ConfigurationResult,
} from '../../../protocol/rest/shapes/configuration.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { StoredResource } from './bound-section.js'
import { type Claims, claimKey, type ResourceClaim } from './claims.js'
import { hasHappened } from './difference.js'
import { type FileEntry, MOST_PROBLEMS, problemOf, type StoredState } from './entries.js'
import { givesAccess } from './left-over.js'
import { type Applicant, filledPath } from './operations.js'
import { ABSENT } from './ownership.js'
import { pair } from './pairing.js'
import { ApplyPlan } from './plan.js'
import type { ReportProgress } from './progress.js'
import { isRestriction } from './removals.js'
import { type ApplyTarget, liveTarget, readState, rehearsing, type TargetParts } from './target.js'
import type { ResourceTask } from './tasks.js'
import { checkOfUnchanged } from './unchanged.js'

export interface ApplyParts extends TargetParts {
  claims: Claims
}

interface ApplyRun {
  plan: ApplyPlan
  target: ApplyTarget
  claims: Claims
}

export async function dryRun(
  parts: ApplyParts,
  request: ConfigurationRequest,
  applicant: Applicant,
): Promise<ConfigurationResult> {
  const plan = await planOf(parts, request, applicant)
  return resultOf(plan, plan.problems.length > 0 ? [] : changesOf(plan))
}

export async function apply(
  parts: ApplyParts,
  request: ConfigurationRequest,
  applicant: Applicant,
  report: ReportProgress = () => undefined,
): Promise<ConfigurationResult> {
  const { claims, life } = parts
  const plan = await planOf(parts, request, applicant)
  if (plan.problems.length > 0) return resultOf(plan, [])
  // A client that goes away leaves the work either undone or, from here on, finished.
  applicant.signal.throwIfAborted()
  report({ kind: 'planned', changes: changesOf(plan).length })
  const target = await liveTarget(parts, { ...applicant, signal: life.ending }, plan.ownership.owner)
  const run = { plan, target, claims }
  // These claims come first, so that the file still owns what it made if the primary dies meanwhile.
  await claims.write(plan.tasks.flatMap((task) => (task.entry && !task.stored ? claimOf(run, task, task.entry) : [])))
  const { begun, unfinished } = await repeatCalls(run, applicant.principal.name, report)
  const state = await readState(target)
  await settleClaims(run, state, begun, unfinished)
  if (unfinished.size === 0) return resultOf(plan, changesOf(plan))
  const own = [...plan.changes].flatMap(([task, change]) => (begun.has(task) && !change.is_consequence ? change : []))
  return resultOf(plan, [...own, ...changesOf(plan).filter((one) => one.is_consequence && hasHappened(one, state))])
}

async function planOf(parts: ApplyParts, request: ConfigurationRequest, applicant: Applicant): Promise<ApplyPlan> {
  const plan = new ApplyPlan(request, parts.claims)
  await rehearsing(parts, applicant, (copy) => plan.rehearse(copy, applicant.principal.name))
  return plan
}

/** Stops at the first refusal, which means that the registry or another machine has changed since the rehearsal. */
async function repeatCalls(
  { plan, target }: ApplyRun,
  by: string,
  report: ReportProgress,
): Promise<Record<'begun' | 'unfinished', Set<ResourceTask>>> {
  const begun = new Set<ResourceTask>()
  const lastCalls = new Map(plan.calls.map(({ task }, index) => [task, index]))
  for (const [index, { task, call }] of plan.calls.entries()) {
    const { section, name, entry, stored } = task
    try {
      const live = target.sections.find(({ declared }) => declared.name === section.declared.name)
      const why = !entry && stored ? await live?.declared.whyKept?.(stored.values, by) : undefined
      if (why) throw new RegistryError('conflict', why)
      await target.operations.change(call, begun.has(task) ? undefined : checkOfUnchanged({ task, call }, live))
      begun.add(task)
      const change = plan.changes.get(task)
      if (change && lastCalls.get(task) === index) report({ kind: 'changed', change })
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      const { message } = error
      plan.problems.push(
        entry ? problemOf(entry, message) : { path: [], message: `${section.title(name)}: ${message}` },
      )
      return { begun, unfinished: new Set(plan.calls.slice(index).map((one) => one.task)) }
    }
  }
  return { begun, unfinished: new Set() }
}

async function settleClaims(
  run: ApplyRun,
  state: StoredState,
  begun: Set<ResourceTask>,
  unfinished: Set<ResourceTask>,
): Promise<void> {
  const { plan, claims } = run
  const { ownership } = plan
  const settled = new Map<StoredResource, ResourceClaim>()
  const claimsOn = (tasks: readonly ResourceTask[]) => new Set(tasks.map((task) => ownership.claimOn(task)))
  const [spared, leftOver] = [claimsOn(plan.spared), claimsOn(plan.leftOver)]
  for (const [section, resources] of state)
    for (const stored of resources) {
      const claim = ownership.claimOn({ section, stored })
      if (!claim) continue
      const kept = { ...claim, instance: stored.instance }
      if (!ownership.owns({ section, stored }))
        settled.set(stored, ownership.withWish(kept, ownership.hasWanted(claim)))
      else if (leftOver.has(claim)) settled.set(stored, { ...kept, ...ownership.signature, isLeftOver: true })
      // A resource that the file only found is released when the file stops describing it, unless the next run must know of it.
      else if (claim.isMade || claim.isLeftOver || spared.has(claim) || unfinished.size > 0)
        settled.set(stored, { ...kept, ...ownership.signature })
    }
  const tasks = plan.tasks.filter((task) => (task.stored ? !unfinished.has(task) : begun.has(task)))
  const entries = tasks.flatMap(({ entry }) => entry ?? [])
  const results = pair(entries, state, (section, stored) => ownership.owns({ section, stored }))
  for (const task of tasks) {
    const stored = task.entry && results.get(task.entry)
    if (!task.entry || !stored) continue
    const earlier = settled.get(stored) ?? ownership.claimOn(task)
    if (ownership.otherOwnerOf(task) === undefined) {
      const wishes = earlier?.wantedBy && { wantedBy: earlier.wantedBy }
      settled.set(stored, ownership.withWish({ ...claimOf(run, task, task.entry, stored), ...wishes }, false))
    } else if (earlier)
      settled.set(stored, ownership.withWish(earlier, task.entry.adopts === true && givesAccess(task)))
  }
  const known = await claims.all()
  const wanted = [...plan.superseded.values(), ...settled.values(), ...absencesOf(plan, known, unfinished.size === 0)]
  const keys = new Set(wanted.map(claimKey))
  await claims.write(
    wanted.filter((claim) => !isDeepStrictEqual(claim, known.get(claimKey(claim)))),
    [...known].flatMap(([key, claim]) => (keys.has(key) ? [] : claim)),
  )
}

/** Records the denies and rules that files list as absent, so that the next run can tell one that somebody has made again. */
function absencesOf(
  { absent, ownership: { owner } }: ApplyPlan,
  known: ReadonlyMap<string, ResourceClaim>,
  isFinished: boolean,
): ResourceClaim[] {
  const kept = [...known.values()].filter((one) => one.instance === ABSENT && (one.owner !== owner || !isFinished))
  const listed = isFinished ? absent.filter((entry) => isRestriction(entry.section, entry)) : []
  const empty = { instance: ABSENT, owner, isMade: false, fields: [], fingerprints: {}, page: '' }
  return [
    ...kept,
    ...listed.map(({ section, name, file }) => ({ section: section.declared.name, name, file, ...empty })),
  ]
}

/** `result`: the resource after the task; undefined: it does not exist yet. */
function claimOf(
  { plan, target, claims }: ApplyRun,
  task: ResourceTask,
  { file, values, adopts }: FileEntry,
  result?: StoredResource,
): ResourceClaim {
  const { section, name, stored } = task
  const { declared } = section
  const fields = Object.keys(values)
  const secrets = fields.filter((field) => result && declared.fields?.[field]?.holds)
  const [removal] = result?.instance === '' ? section.removalOf(result.values) : []
  return {
    section: declared.name,
    name,
    instance: result?.instance ?? null,
    ...plan.ownership.signature,
    file,
    isMade: stored ? plan.adopts(task) || plan.ownership.claimOn(task)?.isMade === true : declared.remove !== undefined,
    ...(adopts === false && { mayStay: true }),
    fields,
    measures: Object.fromEntries(Object.entries(values).filter(([field]) => declared.measures?.[field])),
    fingerprints: Object.fromEntries(secrets.map((field) => [field, claims.fingerprint(name, String(values[field]))])),
    page: filledPath(declared.page, result?.values ?? values),
    ...(removal && { address: filledPath(target.operations.endpoint(removal.operation).path, removal.params ?? {}) }),
  }
}

/** In the order of the sections, with the consequences last. */
function changesOf({ changes, consequences }: ApplyPlan): ConfigurationChange[] {
  const all = [...changes.values(), ...consequences.map(({ change }) => change)]
  return [...all.filter((one) => !one.is_consequence), ...all.filter((one) => one.is_consequence)]
}

function resultOf(
  { tasks, changes, notes, problems, absent, leftOver }: ApplyPlan,
  shown: ConfigurationChange[],
): ConfigurationResult {
  const more = { path: [], message: `Only the first ${MOST_PROBLEMS} problems are listed` }
  const demanding = new Set(tasks.map(({ demandedBy }) => demandedBy))
  return {
    changes: shown,
    unchanged:
      tasks.filter((task) => task.entry && !changes.has(task)).length +
      absent.filter((entry) => !demanding.has(entry)).length,
    ...(leftOver.length > 0 && { left_over: leftOver.length }),
    notes,
    problems: problems.length > MOST_PROBLEMS ? [...problems.slice(0, MOST_PROBLEMS), more] : problems,
  }
}
