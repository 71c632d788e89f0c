/**
 * Signature policies as validators of the admission. A version without a valid signature is refused if the signature had to come with it,
 * and quarantined if one may still arrive. After each commit, the verdicts that may have changed are stored, and versions that now pass
 * leave the quarantine.
 */
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { AdmissionContext } from '../../packages/admission/context.js'
import { packageView } from '../../packages/admission/package-view.js'
import type {
  AdmissionCandidate,
  CommittedVersion,
  Validator,
  ValidatorVerdict,
} from '../../packages/admission/validator.js'
import { PackageReview, VALIDATOR } from './package-review.js'
import type { SignatureVerdict } from './verdict.js'
import { type SignatureVerdicts, summaryOf } from './verdicts.js'

const PASS: ValidatorVerdict = { verdict: 'pass' }
/** Packages of one proposal that are looked at side by side. */
const AT_ONCE = 8

export function signatureValidators(
  verdicts: SignatureVerdicts,
  contextOf: (repository: RepositoryRecord) => AdmissionContext,
): Validator[] {
  const check = async ({ repository, records }: AdmissionCandidate, tags: readonly string[]) => {
    const { signatures: policy } = repository
    if (!policy) return summaryOf([])
    const context = contextOf(repository)
    const { manifest, view = packageView(context, manifest.package) } = records
    return verdicts.check(context, { policy, manifest, view, tags, asks: 'if-needed' })
  }
  const afterCommit = (repository: RepositoryRecord, committed: readonly CommittedVersion[]) =>
    follow(verdicts, contextOf(repository), committed)
  const enforcing: Validator = {
    name: VALIDATOR,
    mustAgree: true,
    appliesTo: ({ signatures }) => signatures?.mode === 'enforce',
    validate: async (candidate) => {
      const { comesLater = false } = (await contextOf(candidate.repository).format.signatures?.()) ?? {}
      return decision(candidate, await check(candidate, candidate.tags), comesLater)
    },
    // A version that was admitted unsigned because it only accompanies another one must not get a tag by which people would pull it.
    refusesTags: async (candidate) => {
      if (candidate.isFromUpstream || !(await contextOf(candidate.repository).format.signatures?.())?.vouchesFor)
        return undefined
      const { state, sentence } = await check(candidate, candidate.tags)
      const isUnsigned = state === 'missing' || state === 'failed'
      return isUnsigned && (await check(candidate, [])).state === 'unchecked' ? sentence : undefined
    },
    afterCommit,
  }
  const reporting: Validator = {
    name: VALIDATOR,
    mustAgree: false,
    appliesTo: ({ signatures }) => signatures?.mode === 'report',
    validate: async () => PASS,
    afterCommit,
  }
  return [enforcing, reporting]
}

/** Files that were admitted before the policy existed do not influence the decision. */
function decision(candidate: AdmissionCandidate, { files }: SignatureVerdict, comesLater: boolean): ValidatorVerdict {
  const { undecided } = candidate.records
  const own = files.filter(({ sha256 }) => hasDigest(undecided, sha256))
  const { state, sentence: reason } = summaryOf(own)
  if (state === 'verified' || state === 'unchecked') return PASS
  // An upstream may get the signature later, and the policy may change.
  if (candidate.isFromUpstream) return { verdict: 'hold', reason }
  // A stored invalid signature would occupy the path that a valid one needs.
  const bringsBad = own.some(({ failedIn = [] }) =>
    candidate.files.some(({ isNew, sha256 }) => isNew && failedIn.includes(sha256)),
  )
  return { verdict: comesLater && !bringsBad ? 'hold' : 'refuse', reason }
}

function hasDigest(files: readonly RecordedFile[], sha256: string): boolean {
  return files.some(({ digest }) => digest === sha256)
}

async function follow(
  verdicts: SignatureVerdicts,
  context: AdmissionContext,
  committed: readonly CommittedVersion[],
): Promise<void> {
  const names = new Set(committed.map((one) => one.package)).values()
  // Where the policy is enforced, the upstream has just been asked about these versions.
  const asks = context.repository.signatures?.mode === 'enforce' ? 'never' : 'if-needed'
  const worker = async () => {
    for (const name of names) {
      const review = new PackageReview(verdicts, context, name)
      for (const one of committed) if (one.package === name) await review.withVouched(one, asks)
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, worker))
}
