/**
 * Admits a proposal that publishes versions or adds files to them. A version is marked as quarantined in the same step that brings its
 * files, so no machine ever has the files without the mark.
 */

import type { Position, Step } from '../../../protocol/contract/records/changes.js'
import type {
  ReviewNote,
  ReviewReason,
  VersionKey,
  VersionRecord,
  VersionReview,
} from '../../../protocol/contract/records/packages.js'
import { rowKey } from '../../../protocol/contract/records/rows.js'
import { isAttachment } from '../../../protocol/format/attachment.js'
import { labelOf } from '../../../protocol/format/reason.js'
import {
  AWAITS_APPROVAL,
  NEEDS_QUARANTINED,
  reasonsOf,
  reviewRefusal,
} from '../../../protocol/registry/rules/review.js'
import { type ErrorDetails, RegistryError } from '../../../protocol/runtime/errors.js'
import { SIGNATURES_PAGE } from '../../../protocol/runtime/manual.js'
import { ChangeBatch } from '../../../protocol/stores/metadata/batch.js'
import { overwriteRulesOf, refuseIfChanged } from '../../../protocol/stores/metadata/conditions.js'
import { changeOf, type Proposal } from '../../../protocol/stores/metadata/ledger.js'
import { marked, markOf, REVIEW_PATH, unmarked, withholds } from '../../../protocol/stores/metadata/review-mark.js'
import type { CandidateDraft } from './candidate.js'
import type { AdmissionContext } from './context.js'
import { approvalSteps } from './decisions.js'
import { type PackageView, packageView } from './package-view.js'
import type { PanelVerdict } from './panel.js'
import {
  freeingSteps,
  partsIn,
  partsToName,
  withholdingSteps,
  withholdRefusedParts,
  withNewPartsWithheld,
} from './parts.js'
import { listingSteps, withListingQuarantined } from './revisions.js'
import { isAbout, tagsIn, versionOf, withoutTagMoves } from './tags.js'
import { includesFile, isAdmitted, noteOf, shownAs, storedFiles } from './versions.js'
import { becomesVersion, belongsToUsable } from './wholes.js'

/** Throws `forbidden` with the sentences of the validators that refuse. */
export function admitPublish(context: AdmissionContext, proposal: Proposal): Promise<Position> {
  if (proposal.steps.some(namesMark)) throw new RegistryError('forbidden', 'Only the primary decides about reviews')
  const touched = proposal.steps
    .flatMap((step) => versionOf(step) ?? [])
    .filter((key) => isAdmitted(context.format, key))
  const versions = [...new Map(touched.map((key) => [`${key.package}\0${key.version}`, key])).values()]
  if (versions.length === 0)
    return context.ledger.commit({ ...proposal, steps: withNewPartsWithheld(context, proposal) })
  return context.locks.run(proposal.scope, versions, () => new PublishAdmission(context, proposal).run(versions))
}

class PublishAdmission {
  readonly #context: AdmissionContext
  readonly #proposal: Proposal
  /** The rows as they would be after the proposal. */
  readonly #after: ChangeBatch
  #steps: Step[]
  readonly #asked: [CandidateDraft, PanelVerdict][] = []
  readonly #parts: VersionKey[]
  readonly #views = new Map<string, PackageView>()
  #withheld: { name: string; review: VersionReview; notice: string } | undefined

  constructor(context: AdmissionContext, proposal: Proposal) {
    this.#context = context
    this.#proposal = proposal
    this.#after = new ChangeBatch(context.rows)
    this.#steps = proposal.steps
    this.#parts = partsIn(context.format, proposal)
  }

  async run(versions: readonly VersionKey[]): Promise<Position> {
    const { locks, panel } = this.#context
    await this.#preview()
    for (const { package: name } of versions)
      this.#views.set(name, packageView(this.#context, name, { after: this.#after, versions }))
    for (const key of versions) await this.#admit(key)
    try {
      return await locks.run(this.#proposal.scope, this.#parts, () => this.#commit())
    } catch (error) {
      if (error instanceof RegistryError && error.kind === 'conflict')
        for (const asked of this.#asked) panel.keepForRetry(...asked)
      throw error
    }
  }

  async #commit(): Promise<Position> {
    const [context, withheld] = [this.#context, this.#withheld]
    const parts = withheld
      ? await withholdingSteps(context, withheld.name, { ...withheld.review, parts: this.#parts })
      : await freeingSteps(context, this.#parts)
    const steps = [...this.#steps, ...parts]
    const position =
      steps.length === 0 ? context.metadata.head : await context.ledger.commit({ ...this.#proposal, steps })
    if (withheld) this.#proposal.onQuarantined?.(withheld.notice)
    return position
  }

  /** Throws what the ledger would refuse the proposal with, so that validators are not asked in vain. */
  async #preview(): Promise<void> {
    const { repository, now } = this.#context
    const proposal = this.#proposal
    const { scope, steps, unchanged, returned } = proposal
    if (unchanged)
      refuseIfChanged(unchanged, (await this.#after.before(rowKey('package', scope, unchanged.package)))?.last ?? 0)
    const changes = steps.map((step) => ({ change: changeOf(step, proposal, now()), number: 0 }))
    // A node may return a proposal twice, which only the ledger can tell.
    this.#after.accept(await this.#after.add(changes, returned ? undefined : overwriteRulesOf(proposal, repository)))
  }

  async #admit(key: VersionKey): Promise<void> {
    const { metadata, repository, format } = this.#context
    const row = await this.#after.before(rowKey('version', repository.scope, key.package, key.version))
    if (!row || row.removedAt) return
    const after = unmarked(row)
    // A record without files only lists other versions, so there is nothing to judge.
    if (after.files.length === 0) return
    const before = await metadata.version(repository.scope, key.package, key.version)
    const isReplaced = this.#steps.some((step) => step.kind === 'publish' && isAbout(step, key))
    // An SBOM changes nothing that clients install, so it must not take an approved version from them.
    const arrived = storedFiles(after.files).filter(
      (file) => !includesFile(before?.files ?? [], file) && (isReplaced || !isAttachment(file)),
    )
    // What a validator waits for may come with a file of another version, as the licence of a parent POM does.
    const isWaiting = before?.review?.reasons.some(({ waits }) => waits) === true
    const isChanged =
      arrived.length > 0 ||
      ((isReplaced || isWaiting) && after.meta !== before?.meta) ||
      (!withholds(after.review) && (await becomesVersion(this.#context, after, tagsIn(this.#steps, key))))
    const earlier = withholds(before?.review) ? before.review : undefined
    const tags = [...new Set([...(earlier?.tags ?? []), ...tagsIn(this.#steps, key)])]
    const judged = isChanged ? await this.#judge({ before, after, arrived, isReplaced, tags }) : earlier
    if (!judged && earlier && !isReplaced) {
      // The file that the validators were waiting for has come, and they let the version pass.
      const decision = {
        by: earlier.reasons[0]?.validator ?? this.#proposal.by,
        reason: 'its missing files have arrived',
      }
      this.#steps = [...this.#steps, ...(await approvalSteps(this.#context, { ...after, review: earlier }, decision))]
      return
    }
    if (!judged) {
      if (!isChanged && tags.length > 0) await this.#checkTags(after, tags)
      this.#steps = [...this.#steps, ...(await listingSteps(this.#context, key))]
      return
    }
    const parts = this.#parts.length > 0 ? partsToName(format, this.#parts) : (earlier?.parts ?? [])
    const review = { ...judged, tags, parts }
    const isNews = judged.state !== earlier?.state || reasonsOf(judged) !== reasonsOf(earlier)
    this.#steps = await withoutTagMoves(this.#context, this.#steps, key)
    if (isChanged || isReplaced || tags.length !== earlier?.tags?.length)
      this.#mark(key, review, isNews ? noteOf(format, after, review) : undefined)
    this.#steps = withListingQuarantined(format, this.#steps, key, review)
    this.#withheld = {
      name: key.package,
      review,
      notice: reviewRefusal(repository.key, shownAs(format, after), review).reason,
    }
  }

  /** undefined: the version may be used. */
  async #judge({ before, after, arrived, isReplaced, tags }: ChangedVersion): Promise<VersionReview | undefined> {
    const { repository, format, panel, now } = this.#context
    const { by, returned, imported } = this.#proposal
    const earlier = isReplaced ? undefined : before?.review
    // A refusal would reach nobody: a node has already answered its client, and an upstream expects no answer.
    const mayRefuse = !returned && repository.type === 'local'
    if (earlier?.state === 'rejected' && !mayRefuse) return earlier
    if (earlier?.state === 'rejected')
      throw refused(reviewRefusal(repository.key, shownAs(format, after), earlier).reason)
    const waiting = [...(earlier?.arrived ?? []).filter((file) => includesFile(after.files, file)), ...arrived]
    const undecided = isReplaced ? storedFiles(after.files) : waiting
    const draft = { ...(await this.#draftOf(after, tags)), arrived, undecided }
    const verdict = await panel.ask(draft)
    this.#asked.push([draft, verdict])
    const { refusals, holds } = verdict
    if (refusals.length > 0 && mayRefuse) throw await this.#refuse(before, after, refusals)
    if (refusals.length > 0 && !returned) return { state: 'rejected', reasons: refusals, since: now(), by, arrived }
    const needs = await this.#heldParts(after)
    const awaits = repository.rules?.holdsNew && !(await belongsToUsable(this.#context, after, tags))
    const own = awaits ? [AWAITS_APPROVAL] : needs.length > 0 ? [NEEDS_QUARANTINED] : []
    const lasting = [...(earlier?.reasons ?? []).filter(({ waits }) => !waits), ...own, ...refusals]
    const all = [...holds.filter(({ waits }) => waits), ...lasting, ...holds.filter(({ waits }) => !waits)]
    const reasons = [...new Map(all.map((one) => [one.validator, one])).values()]
    if (reasons.length === 0) return undefined
    const usable = before?.review ? before.review.before : before && this.#isWhole(before) ? before : undefined
    const former = usable && marked({ first: 0, ...usable })
    const held = {
      reasons,
      since: earlier?.since ?? now(),
      by,
      arrived: waiting,
      needs,
      allowed: earlier?.allowed ?? [],
      ...(imported && { importedBy: imported.name }),
    }
    return { state: 'held', ...held, ...(former ? { before: former } : {}) }
  }

  async #draftOf(manifest: VersionRecord, tags: string[]): Promise<CandidateDraft> {
    const { repository, format } = this.#context
    const notes = await this.#after.before(rowKey('package', repository.scope, manifest.package))
    const publisher = repository.type === 'local' ? this.#proposal.by : ''
    const view = this.#views.get(manifest.package)
    return { repository, format, manifest, notes, arrived: [], tags, publisher, view }
  }

  async #checkTags(version: VersionRecord, tags: string[]): Promise<void> {
    const reasons = this.#proposal.returned
      ? []
      : await this.#context.panel.askAboutTags(await this.#draftOf(version, tags))
    if (reasons.length > 0) throw await this.#refuse(undefined, version, reasons)
  }

  /** Refuses the publish, removes the files that an unfinished version has received so far, and withholds its parts. */
  async #refuse(
    before: VersionRecord | undefined,
    after: VersionRecord,
    reasons: ReviewReason[],
  ): Promise<RegistryError> {
    const { ledger, repository, format, refusals } = this.#context
    const { scope, by } = this.#proposal
    if (before && !this.#isWhole(before))
      await ledger.commit({ scope, by, steps: [{ kind: 'remove', package: before.package, version: before.version }] })
    await withholdRefusedParts(this.#context, after.package, { parts: this.#parts, reasons, by })
    const sentence = `${labelOf(shownAs(format, after))} is refused in ${repository.key}: ${reasonsOf({ reasons })}`
    const isUnsigned = reasons.some(({ validator }) => validator === 'signatures')
    for (const rule of new Set(reasons.map(({ validator }) => (validator === 'signatures' ? 'unsigned' : 'plugin'))))
      refusals?.count(scope, rule, shownAs(format, after))
    return refused(sentence, isUnsigned ? { manualPage: SIGNATURES_PAGE } : {})
  }

  #isWhole(version: VersionRecord): boolean {
    return this.#context.format.isComplete?.(version) ?? true
  }

  /** The withheld versions of the same package that the proposal relies on. */
  async #heldParts({ package: name }: VersionKey): Promise<string[]> {
    const { scope, present = [] } = this.#proposal
    const own = present.filter((part) => part.package === name)
    const parts = await Promise.all(own.map(({ version }) => this.#context.metadata.version(scope, name, version)))
    return parts.flatMap((part) => (withholds(part?.review) ? [part.version] : []))
  }

  /** Puts the mark into the first step that brings files of the version, or into a step of its own before the others. */
  #mark(key: VersionKey, review: VersionReview, note: ReviewNote | undefined): void {
    const mark = markOf(review)
    const noted = note ? { note } : {}
    const at = this.#steps.findIndex((step) => step.kind !== 'tag' && isAbout(step, key))
    const step = this.#steps[at]
    if (step?.kind === 'publish') {
      const manifest = { ...step.manifest, files: [...step.manifest.files, mark] }
      this.#steps = this.#steps.with(at, { ...step, manifest, ...noted })
    } else if (step?.kind === 'add')
      this.#steps = this.#steps.with(at, { ...step, files: [...step.files, mark], ...noted })
    else this.#steps = [{ kind: 'add', ...key, files: [mark] }, ...this.#steps]
  }
}

interface ChangedVersion extends Pick<VersionReview, 'arrived'> {
  before: VersionRecord | undefined
  after: VersionRecord
  /** The version is published anew, as opposed to getting more files. */
  isReplaced: boolean
  tags: string[]
}

function namesMark(step: Step): boolean {
  if (step.kind === 'withdraw') return step.path === REVIEW_PATH
  const files = step.kind === 'publish' ? step.manifest.files : step.kind === 'add' ? step.files : []
  return files.some(({ path }) => path === REVIEW_PATH)
}

function refused(sentence: string, details: ErrorDetails = {}): RegistryError {
  return new RegistryError('forbidden', sentence, { ...details, code: 'refused' })
}
