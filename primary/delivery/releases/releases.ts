/**
 * Everything that can be done with releases, on behalf of a principal. Changes happen one at a time, so each is decided on the history as
 * it is. promotion.md says what they mean; promotion.ts and rollback.ts plan them, and group.ts commits them.
 */

import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { type ReleaseEntry, recordsOf, type StageRecord } from '../../../protocol/contract/records/releases.js'
import type { RefusalTally } from '../../../protocol/registry/rules/refusal-tally.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { Assess } from '../../protection/assessment/assessment.js'
import { type AwaitedApproval, awaitedApprovals } from './awaiting.js'
import type { CheckedCondition } from './checked.js'
import type { Conditions } from './conditions.js'
import type { ReleaseContext } from './context.js'
import { prepareRelease, type ReleaseDraft, stageOf } from './creation.js'
import { assessRelease, type ReleasedOutcome, rollbackWarnings } from './findings.js'
import { ReleaseGroup, type ReleaseGroupParts } from './group.js'
import { hasApproved, placesOf, type Release } from './history.js'
import { KeptVersions } from './kept.js'
import { replanning } from './overtaken.js'
import type { RepositoryChange } from './package-change.js'
import {
  chosenStage,
  nextStages,
  type PromotionParts,
  planAll,
  readSources,
  requirePromoter,
  sourceOf,
} from './promotion.js'
import { hasAcceptableGaps, refusalOf } from './refusal.js'
import { prepareRollback } from './rollback.js'
import { Transfers } from './transfers.js'

export interface ReleasesParts extends ReleaseGroupParts, PromotionParts {
  admission: ReleaseGroupParts['admission'] & PromotionParts['admission']
  context: ReleaseContext
  conditions: Conditions
  assess: Assess
  refusals: Pick<RefusalTally, 'count'>
}

/** The result of checking a release against a stage that it has not entered. */
export interface StageCheck {
  stage: StageRecord
  conditions: CheckedCondition[]
  /** Other reasons against a promotion, as sentences. */
  problems: string[]
}

export interface PromotionResult extends StageCheck {
  release: Release
  /** `possible` and `refused` are the results of a dry run. */
  outcome: 'promoted' | 'already_there' | 'possible' | 'refused'
  changes: readonly RepositoryChange[]
}

export interface RollbackResult {
  release: Release
  changes: readonly RepositoryChange[]
  remarks: string[]
}

export interface PromotionRequest {
  /** Default: the only stage that can come next. */
  to?: string | undefined
  isDryRun: boolean
  /** The reason for promoting although the condition on advisories has gaps. */
  acceptGaps?: string | undefined
}

const PAGE = 100
/** The releases of a stage that are searched for a version. */
const NEWEST_SEARCHED = 200

export class Releases {
  readonly context: ReleaseContext
  readonly kept: KeptVersions
  readonly transfers: Transfers
  readonly #parts: ReleasesParts
  readonly #turn = new SerialQueue()

  constructor(parts: ReleasesParts) {
    this.#parts = parts
    this.context = parts.context
    this.kept = new KeptVersions(parts.context)
    this.transfers = new Transfers(parts, this)
  }

  /** Throws `missing` for a release that the principal does not see. */
  async get(name: string, principal: Principal): Promise<Release> {
    const release = await this.context.history.release(name)
    if (release && this.context.rights.seesRelease(principal, release)) return release
    throw new RegistryError('missing', `There is no release ${name} that you may see`, { code: 'release_missing' })
  }

  /** The releases that the principal sees, the newest first. `before`: a place in the log. */
  async *all(principal: Principal, before = Number.MAX_SAFE_INTEGER): AsyncGenerator<Release> {
    const { history, rights } = this.context
    for (let last = before; ;) {
      const entries = await history.created(last, PAGE)
      for (const entry of entries) {
        const release = await history.release(entry.release)
        if (release && rights.seesRelease(principal, release)) yield release
        last = entry.number
      }
      if (entries.length < PAGE) return
    }
  }

  /** The conditions of the stages that the release can enter next. Only a dry run looks into their repositories. */
  checks(release: Release, principal: Principal): Promise<StageCheck[]> {
    const next = nextStages(this.context, release).filter(({ stage }) =>
      this.context.rights.seesStage(principal, stage),
    )
    return Promise.all(
      next.map(async ({ stage, from }) => {
        const { versions, problems } = await readSources(this.context, release, from, stage)
        return {
          stage,
          problems,
          conditions: await this.#parts.conditions.check(stage, release, versions, {
            isFresh: false,
            reader: principal,
          }),
        }
      }),
    )
  }

  assessments(release: Release, principal: Principal): Promise<ReleasedOutcome[]> {
    return assessRelease(this.context, this.#parts.assess, release, principal)
  }

  /** The releases in a stage that have a version, the newest first. */
  async holding(stage: StageRecord, format: string, key: VersionKey, principal: Principal): Promise<Release[]> {
    const { history, rights } = this.context
    const stays = (await history.staysIn(stage.id)).filter(({ endedBy }) => endedBy === undefined)
    const isMeant = (one: VersionKey) => one.package === key.package && one.version === key.version
    const found: Release[] = []
    for (const { entry } of stays.slice(-NEWEST_SEARCHED).reverse()) {
      const versions = await history.versionsOf(entry.release)
      const has = versions.some((one) => one.format === format && [one.shown, ...recordsOf(one)].some(isMeant))
      const release = has ? await history.release(entry.release) : undefined
      if (release && rights.seesRelease(principal, release)) found.push(release)
    }
    return found
  }

  awaitingApproval(principal: Principal): Promise<AwaitedApproval[]> {
    return awaitedApprovals(this.context, principal)
  }

  /** Creating the same release again changes nothing. */
  create(draft: ReleaseDraft, principal: Principal): Promise<{ release: Release; isNew: boolean }> {
    return this.#turn.run(() => this.#create(draft, principal))
  }

  approve(
    name: string,
    to: string | undefined,
    principal: Principal,
  ): Promise<{ release: Release; stage: StageRecord }> {
    return this.#turn.run(async () => {
      const release = await this.get(name, principal)
      const stage = chosenStage(this.context, release, to, principal)
      const refusal = this.context.rights.whyNoApprover(principal, stage, release)
      if (refusal) throw new RegistryError('forbidden', refusal)
      if (isIn(release, stage)) throw new RegistryError('conflict', `${name} is in ${stage.id} already`)
      // An approval vouches for what was tested in the previous stage, so the release must be there.
      sourceOf(release, stage)
      if (!hasApproved(principal, stage, release))
        await this.#group(this.context.entry('approved', release, stage, principal), []).commit()
      return { release: await this.get(name, principal), stage }
    })
  }

  /** Throws `conflict` with the reasons if the promotion is refused, unless it is a dry run. */
  promote(name: string, request: PromotionRequest, principal: Principal): Promise<PromotionResult> {
    return this.#plannedChange(async () => this.#promote(await this.get(name, principal), request, principal))
  }

  /** Promotes versions as a release whose name follows from them. That release remains if the promotion is refused, so it can be approved. */
  promoteVersions(
    versions: readonly string[],
    request: PromotionRequest,
    principal: Principal,
  ): Promise<PromotionResult> {
    return this.#plannedChange(async () => {
      const [next, ...others] = this.context.stages.following((await stageOf(this.context, { versions }, principal)).id)
      const to = request.to ?? (others.length === 0 ? next?.id : undefined)
      const { release } = await (request.isDryRun
        ? prepareRelease(this.context, { versions }, principal)
        : this.#create({ versions }, principal))
      return this.#promote(release, { ...request, to }, principal)
    })
  }

  /** `release`: default: the one that was promoted to the stage last. */
  rollBack(
    stageName: string,
    request: { release?: string | undefined; isDryRun: boolean },
    principal: Principal,
  ): Promise<RollbackResult> {
    return this.#plannedChange(async () => {
      const stage = this.context.stage(stageName, principal)
      const { release, promotion, plans, remarks } = await prepareRollback(
        this.context,
        stage,
        request.release,
        principal,
      )
      const entry = { ...this.context.entry('rolled_back', release, stage, principal), scopes: promotion.scopes }
      const group = this.#group(entry, plans)
      const warnings = await rollbackWarnings(this.context, this.#parts.assess, stage, plans, principal)
      await (request.isDryRun ? group.try() : group.commit())
      return { release, changes: plans, remarks: [...warnings, ...remarks] }
    })
  }

  #plannedChange<T>(attempt: () => Promise<T>): Promise<T> {
    return this.#turn.run(() => replanning(attempt))
  }

  async #create(draft: ReleaseDraft, principal: Principal): Promise<{ release: Release; isNew: boolean }> {
    const { release, changes } = await prepareRelease(this.context, draft, principal)
    if (!changes) return { release, isNew: false }
    const { number: _, ...entry } = release.entries[0]
    await this.#group(entry, changes).commit()
    return { release: await this.get(release.name, principal), isNew: true }
  }

  async #promote(
    release: Release,
    { to, isDryRun, acceptGaps }: PromotionRequest,
    principal: Principal,
  ): Promise<PromotionResult> {
    const { context } = this
    const stage = chosenStage(context, release, to, principal)
    if (isIn(release, stage))
      return { release, stage, outcome: 'already_there', conditions: [], problems: [], changes: [] }
    const from = sourceOf(release, stage)
    const sources = await readSources(context, release, from, stage)
    requirePromoter(context, sources.versions, principal)
    if (acceptGaps && !context.rights.mayAcceptGaps(principal, stage, release))
      throw new RegistryError('forbidden', `Only an administrator of the repositories of ${stage.id} can accept gaps`)
    const checked = await this.#parts.conditions.check(stage, release, sources.versions, {
      isFresh: true,
      reader: principal,
    })
    const conditions = checked.map(
      (one): CheckedCondition => (acceptGaps && hasAcceptableGaps(one) ? { ...one, accepted: true } : one),
    )
    const changes = await planAll(context, this.#parts, release, sources.versions, principal.name)
    const problems = [...new Set([...sources.problems, ...changes.flatMap((plan) => plan.problems)])]
    const gaps = conditions.find(({ accepted }) => accepted)?.gaps?.length
    const accepted = gaps && acceptGaps ? { accepted: { gaps, reason: acceptGaps } } : {}
    const entry = { ...context.entry('promoted', release, stage, principal), from: from.stage, ...accepted }
    const group = this.#group(entry, changes)
    if (isDryRun && problems.length === 0) await group.try().catch((error: unknown) => problems.push(refusalIn(error)))
    const refusal = refusalOf(release.name, stage.id, conditions, problems)
    const result = { release, stage, conditions, problems, changes }
    if (isDryRun) return { ...result, outcome: refusal ? 'refused' : 'possible' }
    if (refusal) {
      for (const { record } of new Set(sources.versions.flatMap(({ target }) => target ?? [])))
        this.#parts.refusals.count(record.scope, 'stage', { package: release.name, version: '' })
      throw refusal
    }
    await group.commit()
    return { ...result, outcome: 'promoted' }
  }

  #group(entry: ReleaseEntry, changes: readonly RepositoryChange[]): ReleaseGroup {
    return new ReleaseGroup(this.#parts, entry, changes)
  }
}

function isIn(release: Release, { id }: StageRecord): boolean {
  return placesOf(release).some(({ stage }) => stage === id)
}

/** Returns the reason for a refusal. Other errors, such as a failure of the database, are thrown even in a dry run. */
function refusalIn(error: unknown): string {
  if (error instanceof RegistryError && error.kind !== 'unavailable') return error.message
  throw error
}
