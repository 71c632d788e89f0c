/**
 * Copies and moves versions between local repositories, without reading or copying their bytes. Into the next stage, that is a promotion
 * with all its conditions. Anywhere else it counts as a publish, so the target's rules, validators, quota and seal decide. A move removes
 * versions only in a group of changes that also brings them to the target, or that is refused unless the target still has them.
 */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { hiddenRepositoryError } from '../../../protocol/registry/access/refusal.js'
import type { TransferJson, TransferRequest } from '../../../protocol/rest/shapes/transfer.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import { shownAs } from '../../packages/admission/versions.js'
import type { CheckedCondition } from './checked.js'
import type { ReleaseContext } from './context.js'
import { ReleaseGroup, type ReleaseGroupParts } from './group.js'
import { replanning } from './overtaken.js'
import type { RepositoryChange } from './package-change.js'
import type { PromotionParts } from './promotion.js'
import { type PromotionPlan, planPromotion } from './promotion-plan.js'
import { listed, refusalOf } from './refusal.js'
import type { StageRepository } from './stage-repository.js'
import { TargetAdmission } from './target-admission.js'
import { type TransferEnds, type TransferredVersion, transferredVersions } from './transfer-contents.js'
import { planRemoval } from './transfer-removal.js'

type TransferParts = ReleaseGroupParts & PromotionParts & { context: ReleaseContext }

/** The part of `Releases` that a transfer into the next stage needs. */
interface VersionPromoter {
  promoteVersions(
    versions: readonly string[],
    request: { to: string; isDryRun: boolean },
    principal: Principal,
  ): Promise<{ release: { name: string }; conditions: CheckedCondition[]; problems: string[] }>
}

const REASONS_SHOWN = 4

export class Transfers {
  readonly #parts: TransferParts
  readonly #releases: VersionPromoter
  /** Clients send the files of one version at the same time. */
  readonly #turn = new SerialQueue()

  constructor(parts: TransferParts, releases: VersionPromoter) {
    this.#parts = parts
    this.#releases = releases
  }

  transfer(request: TransferRequest, principal: Principal): Promise<TransferJson> {
    return this.#turn.run(async () => {
      const { stages } = this.#parts.context
      const [from, to] = [stages.of(request.from), stages.of(request.to)]
      if (from && to?.after === from.id) return this.#promote(request, to.id, principal)
      return { versions: await replanning(() => this.#publish(request, principal)), release: null }
    })
  }

  async #publish(request: TransferRequest, principal: Principal): Promise<string[]> {
    const { ends, versions, removal, labels } = await this.#read(request, principal)
    const { key, rules } = ends.target.record
    if (rules?.holdsNew)
      throw new RegistryError('conflict', `${key} quarantines every new version, so upload the files there for review`)
    const group = this.#group([await this.#plan(ends, versions, principal), ...removal], principal)
    await (request.dry_run ? group?.try() : group?.commit())
    return labels
  }

  async #promote(request: TransferRequest, to: string, principal: Principal): Promise<TransferJson> {
    const { versions, removal, labels } = await this.#read(request, principal)
    if (request.files.some(({ path, to_path = path }) => to_path !== path))
      throw new RegistryError('invalid', `Files enter the stage ${to} by promotion, which keeps their paths`)
    if (versions.length === 0) return { versions: [], release: null }
    await this.#group(removal, principal)?.try()
    const references = versions.map(({ record }) => `${request.from}/${record.files[0]?.path}`)
    const result = await this.#releases.promoteVersions(references, { to, isDryRun: request.dry_run }, principal)
    const refusal = refusalOf(result.release.name, to, result.conditions, result.problems)
    if (refusal) throw refusal
    if (!request.dry_run) await replanning(() => this.#finishPromotion(request, result.release.name, principal))
    return { versions: labels, release: result.release.name }
  }

  /** A release that entered the stage earlier is not promoted again, even if its versions were deleted there. */
  async #finishPromotion(request: TransferRequest, release: string, principal: Principal): Promise<void> {
    const { ends, versions, removal } = await this.#read(request, principal)
    const plan = await this.#plan(ends, versions, principal)
    if (plan.steps.some(({ kind }) => kind === 'publish' || kind === 'add'))
      throw new RegistryError(
        'conflict',
        `The release ${release} is in its stage, but ${request.to} lacks files that ${request.from} has now. Restore them there, or create a release under a new name`,
      )
    if (request.move) await this.#group([{ ...plan, steps: [] }, ...removal], principal)?.commit()
  }

  async #read(request: TransferRequest, principal: Principal) {
    const { context } = this.#parts
    const ends = { source: this.#open(request.from, principal), target: this.#open(request.to, principal) }
    const { format } = ends.source
    if (format !== ends.target.format)
      throw new RegistryError(
        'invalid',
        `${request.from} has the format ${format.name}, and ${request.to} the format ${ends.target.format.name}`,
      )
    const versions = await transferredVersions(context, ends, request, principal)
    refuseFor(versions.flatMap(({ problems }) => problems))
    const removal = request.move ? [await planRemoval(context, ends.source, versions, principal)] : []
    return { ends, versions, removal, labels: versions.map(({ record }) => labelOf(shownAs(format, record))) }
  }

  #open(key: string, principal: Principal): StageRepository {
    const { context } = this.#parts
    const record = context.metadata.repository(key)
    const [opened] = record && context.gate.sees(principal, record) ? context.open([record]) : []
    if (!opened) throw hiddenRepositoryError(context.gate, principal, key)
    if (opened.record.type === 'local' && !opened.record.snapshot) return opened
    const kind = opened.record.snapshot ? 'a snapshot' : `a ${opened.record.type} repository`
    throw new RegistryError(
      'invalid',
      `${key} is ${kind}. Versions are copied and moved only between local repositories`,
    )
  }

  /** Throws `conflict` if the target does not accept the versions. */
  async #plan(
    { source, target }: TransferEnds,
    versions: readonly TransferredVersion[],
    { name: by }: Principal,
  ): Promise<PromotionPlan> {
    const { admission, validations } = this.#parts
    const records = versions.flatMap(({ arriving }) => arriving)
    const notes = new Map<string, string>()
    for (const name of new Set(versions.flatMap(({ leaving }) => leaving.map(({ record }) => record.package))))
      notes.set(name, (await source.recorded.package(name))?.meta ?? '')
    const notesOf = (name: string) => notes.get(name) ?? ''
    const context = admission.contextOf(target.record)
    const judge = new TargetAdmission({ context, records, notesOf, by, validations })
    const plan = await planPromotion({
      target,
      admission: context,
      records,
      notesOf,
      objections: (...asked) => judge.objections(...asked),
      replaces: target.format.isPlain === true && target.record.redeploy,
    })
    refuseFor(plan.problems)
    return plan
  }

  /** undefined: there is nothing to change. */
  #group(changes: readonly RepositoryChange[], { name: by }: Principal): ReleaseGroup | undefined {
    if (changes.every(({ steps }) => steps.length === 0)) return undefined
    return new ReleaseGroup(this.#parts, { by, at: this.#parts.context.now() }, changes)
  }
}

function refuseFor(problems: readonly string[]): void {
  if (problems.length > 0) throw new RegistryError('conflict', listed([...new Set(problems)], REASONS_SHOWN))
}
