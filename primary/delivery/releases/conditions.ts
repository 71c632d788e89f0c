/** Checks the conditions of a stage for a release. A check that cannot be made is `unknown`, and stops a promotion like one that fails. */

import { LRUCache } from 'lru-cache'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { StageRecord } from '../../../protocol/contract/records/releases.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { recordedFiles } from '../../../protocol/registry/retention/retention.js'
import { reasonsOf } from '../../../protocol/registry/rules/review.js'
import { storedConditions } from '../../../protocol/rest/resources/stage.js'
import { matchesAny } from '../../../protocol/runtime/glob.js'
import type { ParallelQueue } from '../../../protocol/runtime/parallel.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Admission } from '../../packages/admission/admission.js'
import { isAdmitted } from '../../packages/admission/versions.js'
import type { SignatureVerdicts } from '../../protection/signatures/verdicts.js'
import { type AdvisoryConditionParts, advisoryCondition } from './advisory-condition.js'
import type { CheckedCondition, CheckedVersion } from './checked.js'
import type { Release } from './history.js'
import type { ReleaseRights } from './rights.js'

export interface ConditionsParts extends AdvisoryConditionParts {
  metadata: Metadata
  rights: Pick<ReleaseRights, 'approversOf'>
  admission: Pick<Admission, 'panelOf'>
  signatures: Pick<SignatureVerdicts, 'verdictOf'>
  validations: ParallelQueue
}

/** Pages may show cached verdicts up to this age. A promotion always checks again. */
const VERDICTS = { max: 1000, ttl: 60_000 }

export class Conditions {
  readonly #parts: ConditionsParts
  readonly #verdicts = new LRUCache<string, CheckedCondition>(VERDICTS)

  constructor(parts: ConditionsParts) {
    this.#parts = parts
  }

  async check(
    stage: StageRecord,
    release: Release,
    versions: readonly CheckedVersion[],
    { isFresh, reader }: { isFresh: boolean; reader: Principal },
  ): Promise<CheckedCondition[]> {
    const { signed, provenance, advisoriesFrom: least, validators, approvals, ...demand } = storedConditions(stage)
    const validator = async (name: string) => {
      const key = `${stage.id} ${release.name} ${name}`
      const known = isFresh ? undefined : this.#verdicts.get(key)
      const checked = known ?? (await this.#validator(name, versions))
      if (!known) this.#verdicts.set(key, checked)
      return checked
    }
    return Promise.all([
      ...(signed ? [this.#signatures('signed', versions)] : []),
      ...(provenance ? [this.#signatures('provenance', versions)] : []),
      ...(least ? [advisoryCondition(this.#parts, { ...demand, least }, versions, reader)] : []),
      ...validators.map(validator),
      ...(approvals > 0 ? [this.#approvals(stage, release)] : []),
    ])
  }

  /** The signature policy of the target decides, or else that of the source. */
  async #signatures(kind: 'signed' | 'provenance', versions: readonly CheckedVersion[]): Promise<CheckedCondition> {
    const wanted = kind === 'signed' ? 'a verified signature' : 'verified provenance'
    const { signatures, validations } = this.#parts
    const isExempt = ({ released, source, target }: CheckedVersion) =>
      matchesAny((target?.record.signatures ?? source.record.signatures)?.exempt ?? [], released.package)
    const verdicts = await Promise.all(
      versions
        .filter((version) => !isExempt(version))
        .map(async ({ released, source, target }) => ({
          label: labelOf(released.shown),
          ...(await validations.run(() =>
            signatures.verdictOf(source.record, released, target?.record, kind === 'provenance'),
          )),
        })),
    )
    const others = verdicts.filter(({ state }) => state !== 'verified')
    const details = [
      ...others.map(({ label, sentence }) => `${label}: ${sentence}`),
      ...versions.filter(isExempt).map(({ released }) => `${labelOf(released.shown)} is exempt`),
    ]
    const exempt = versions.length - verdicts.length
    if (others.length === 0) {
      const sentence =
        exempt === 0
          ? `Every version has ${wanted}`
          : `${verdicts.length} of ${versions.length} versions have ${wanted}, and the others are exempt`
      return { kind, state: 'met', sentence, details }
    }
    if (kind === 'provenance')
      details.push('Only an attestation of the build counts. A stage with --signed accepts plain signatures')
    const state = others.every((one) => one.state === 'unchecked') ? 'unknown' : 'unmet'
    return {
      kind,
      state,
      sentence: `${others.length} of ${versions.length} versions lack ${wanted}`,
      details,
    }
  }

  async #validator(name: string, versions: readonly CheckedVersion[]): Promise<CheckedCondition> {
    const panel = this.#parts.admission.panelOf(name)
    if (!panel)
      return {
        kind: 'validator',
        state: 'unknown',
        sentence: `The validator ${name} is not installed, or not enabled`,
        details: [],
      }
    const asked = versions.flatMap(({ released, source: { record: repository, format, recorded }, records }) =>
      records
        .filter(({ record }) => record.files.length > 0 && isAdmitted(format, record))
        .map(async ({ record: manifest, tags }) => {
          const notes = await recorded.package(manifest.package)
          const draft = { repository, format, manifest, notes, arrived: recordedFiles(manifest), tags, publisher: '' }
          const { refusals, holds } = await this.#parts.validations.run(() => panel.ask(draft))
          const reasons = [...refusals, ...holds].map(({ reason }) => ({ reason }))
          return reasons.length === 0 ? [] : [`${labelOf(released.shown)}: ${reasonsOf({ reasons })}`]
        }),
    )
    const details = [...new Set((await Promise.all(asked)).flat())]
    return details.length === 0
      ? { kind: 'validator', state: 'met', sentence: `The validator ${name} lets every version pass`, details }
      : { kind: 'validator', state: 'unmet', sentence: `The validator ${name} objects`, details }
  }

  #approvals(stage: StageRecord, release: Release): CheckedCondition {
    const { approvals, approvers } = storedConditions(stage)
    const names = this.#parts.rights.approversOf(stage, release)
    const sentence = `${names.length} of ${approvals} ${approvals === 1 ? 'approval' : 'approvals'}${approvers === undefined ? '' : ` by the group ${approvers}`}`
    const details = names.map((name) => `${name} approved`)
    return { kind: 'approvals', state: names.length >= approvals ? 'met' : 'unmet', sentence, details }
  }
}
