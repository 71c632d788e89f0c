/**
 * Verifies the stored versions of one package by the repository's policy, and stores the verdicts. It ends the quarantine of a version that
 * passes, and updates the reason for one that does not.
 */
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { AdmissionContext } from '../../packages/admission/context.js'
import { isUnderReview } from '../../packages/admission/decisions.js'
import { reconsider } from '../../packages/admission/second-look.js'
import type { CommittedVersion } from '../../packages/admission/validator.js'
import type { SourceRequest } from './source.js'
import type { SignatureVerdict, VerdictState } from './verdict.js'
import { type SignatureVerdicts, type StoredPackage, storedPackage, summaryOf } from './verdicts.js'

/** The prefix of the reasons for quarantines and refusals. */
export const VALIDATOR = 'signatures'

/** `again`: everything is fetched from the upstream again, but only if the stored signatures do not suffice. */
type UpstreamAsking = Exclude<SourceRequest['asks'], 'always'> | 'again'

export class PackageReview {
  readonly name: string
  readonly #verdicts: SignatureVerdicts
  readonly #context: AdmissionContext
  readonly #package: StoredPackage
  readonly #seen = new Set<string>()
  /** The states of the versions that were verified so far. */
  readonly states: VerdictState[] = []

  constructor(verdicts: SignatureVerdicts, context: AdmissionContext, name: string) {
    this.name = name
    this.#verdicts = verdicts
    this.#context = context
    this.#package = storedPackage(context, name)
  }

  /** Verifies first the versions that this one signs or consists of, so that the parts of a version are approved before the version. */
  async withVouched({ version, tags, paths }: Omit<CommittedVersion, 'package'>, asks: UpstreamAsking): Promise<void> {
    if (this.#seen.has(version)) return
    this.#seen.add(version)
    const stored = await this.#verdicts.stored(this.#context, { package: this.name, version }, paths)
    if (!stored) return
    const support = await this.#context.format.signatures?.()
    for (const other of support?.vouchesFor?.(stored, tags) ?? [])
      await this.withVouched({ version: other, tags: [], paths: [] }, asks === 'never' ? 'if-needed' : asks)
    const verdict = await this.#verdictOn(stored, asks)
    this.states.push(verdict.state)
    await this.#verdicts.keep(this.#context, stored, verdict)
    if (!isUnderReview(stored)) return
    const waiting = verdict.files.filter(({ sha256 }) => stored.review.arrived.some(({ digest }) => digest === sha256))
    const { state, sentence } = waiting.length > 0 ? summaryOf(waiting) : verdict
    const isEnforced = this.#context.repository.signatures?.mode === 'enforce'
    const holds = isEnforced && (state === 'missing' || state === 'failed')
    await reconsider(this.#context, stored, {
      validator: VALIDATOR,
      holds,
      reason: isEnforced ? sentence : 'no signature is needed any more',
    })
  }

  async #verdictOn(version: VersionRecord, asks: UpstreamAsking): Promise<SignatureVerdict> {
    const { signatures: policy, type } = this.#context.repository
    if (!policy) return summaryOf([])
    const check = (how: SourceRequest['asks']) =>
      this.#verdicts.checkStored(this.#context, version, { policy, asks: how }, this.#package)
    if (asks !== 'again') return check(asks)
    const verdict = await check('never')
    return type === 'remote' && (verdict.state === 'missing' || verdict.state === 'failed') ? check('always') : verdict
  }
}
