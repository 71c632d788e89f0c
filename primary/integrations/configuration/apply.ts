/** Applies a configuration: rehearses it, repeats the rehearsed calls at the registry, and records which file owns what. */
import { isDeepStrictEqual } from 'node:util'
import type { ConfigurationRequest, ConfigurationResult } from '../../../protocol/rest/shapes/configuration.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { StoredResource } from './bound-section.js'
import { type Claims, claimKey, type ResourceClaim } from './claims.js'
import { type FileEntry, MOST_PROBLEMS, problemOf } from './entries.js'
import { type Applicant, filledPath } from './operations.js'
import { pair } from './pairing.js'
import { ApplyPlan } from './plan.js'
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

export async function apply(
  parts: ApplyParts,
  request: ConfigurationRequest,
  applicant: Applicant,
  isDryRun: boolean,
): Promise<ConfigurationResult> {
  const { claims, life } = parts
  const by = applicant.principal.name
  const plan = new ApplyPlan(request, claims)
  await rehearsing(parts, applicant, (copy) => plan.rehearse(copy, by))
  if (plan.problems.length > 0) return resultOf(plan, new Set())
  if (isDryRun) return resultOf(plan, new Set(plan.tasks))

  // A client that goes away does not leave the work half done.
  const target = await liveTarget(parts, { ...applicant, signal: life.ending }, plan.owner)
  const run = { plan, target, claims }
  // These claims come first, so that the file still owns what it made if the primary dies meanwhile.
  await claims.write(plan.tasks.flatMap((task) => (task.entry && !task.stored ? claimOf(run, task, task.entry) : [])))
  const { begun, unfinished } = await repeatCalls(run, by)
  await settleClaims(run, begun, unfinished)
  return resultOf(plan, begun)
}

/** Stops at the first refusal, which means that the registry or another machine has changed since the rehearsal. */
async function repeatCalls(
  { plan, target }: ApplyRun,
  by: string,
): Promise<Record<'begun' | 'unfinished', Set<ResourceTask>>> {
  const begun = new Set<ResourceTask>()
  for (const [index, { task, call }] of plan.calls.entries()) {
    const { section, name, entry, stored } = task
    try {
      const live = target.sections.find(({ declared }) => declared.name === section.declared.name)
      const why = !entry && stored ? await live?.declared.whyKept?.(stored.values, by) : undefined
      if (why) throw new RegistryError('conflict', why)
      await target.operations.change(call, begun.has(task) ? undefined : checkOfUnchanged({ task, call }, live))
      begun.add(task)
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

async function settleClaims(run: ApplyRun, begun: Set<ResourceTask>, unfinished: Set<ResourceTask>): Promise<void> {
  const { plan, target, claims } = run
  const state = await readState(target)
  const settled = new Map<StoredResource, ResourceClaim>()
  const spared = new Set(plan.spared.map(({ section, stored }) => plan.claimOn(section, stored)))
  for (const [section, resources] of state)
    for (const stored of resources) {
      const claim = plan.claimOn(section, stored)
      const isOwn = plan.owns(section, stored)
      // A resource that the file only found is released when the file stops describing it, unless the next run must spare its denies.
      if (claim && (!isOwn || claim.isMade || spared.has(claim) || unfinished.size > 0))
        settled.set(stored, { ...claim, instance: stored.instance, owner: isOwn ? plan.owner : claim.owner })
    }
  const tasks = plan.tasks.filter((task) => (task.stored ? !unfinished.has(task) : begun.has(task)))
  const entries = tasks.flatMap(({ entry }) => entry ?? [])
  const results = pair(entries, state, (section, stored) => plan.owns(section, stored))
  for (const task of tasks) {
    const stored = task.entry && results.get(task.entry)
    if (task.entry && stored && plan.mayClaim(task)) settled.set(stored, claimOf(run, task, task.entry, stored))
  }
  const known = await claims.all()
  const keys = new Set([...settled.values()].map(claimKey))
  await claims.write(
    [...settled.values()].filter((claim) => !isDeepStrictEqual(claim, known.get(claimKey(claim)))),
    [...known].flatMap(([key, claim]) => (keys.has(key) ? [] : claim)),
  )
}

/** `result`: the resource after the task; undefined: it does not exist yet. */
function claimOf(
  { plan, target, claims }: ApplyRun,
  { section, name, stored }: ResourceTask,
  { file, values }: FileEntry,
  result?: StoredResource,
): ResourceClaim {
  const { declared } = section
  const fields = Object.keys(values)
  const secrets = fields.filter((field) => result && declared.fields?.[field]?.holds)
  const [removal] = result?.instance === '' ? section.removalOf(result.values) : []
  return {
    section: declared.name,
    name,
    instance: result?.instance ?? null,
    owner: plan.owner,
    file,
    isMade: stored ? plan.claimOn(section, stored)?.isMade === true : declared.remove !== undefined,
    fields,
    measures: Object.fromEntries(Object.entries(values).filter(([field]) => declared.measures?.[field])),
    fingerprints: Object.fromEntries(secrets.map((field) => [field, claims.fingerprint(name, String(values[field]))])),
    page: filledPath(declared.page, result?.values ?? values),
    ...(removal && { address: filledPath(target.operations.endpoint(removal.operation).path, removal.params ?? {}) }),
  }
}

function resultOf({ tasks, changes, notes, problems }: ApplyPlan, shown: Set<ResourceTask>): ConfigurationResult {
  const more = { path: [], message: `Only the first ${MOST_PROBLEMS} problems are listed` }
  return {
    changes: [...changes].flatMap(([task, change]) => (shown.has(task) ? change : [])),
    unchanged: tasks.filter((task) => task.entry && !changes.has(task)).length,
    notes,
    problems: problems.length > MOST_PROBLEMS ? [...problems.slice(0, MOST_PROBLEMS), more] : problems,
  }
}
