/** Assembles the signature policies. While no repository has one, nothing is read and no verifier is loaded. */
import type { MetadataState } from '../../../protocol/stores/metadata/state.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { Admission } from '../../packages/admission/admission.js'
import { type VerifyJobParts, verifyJob } from './job.js'
import { SignatureTables } from './tables.js'
import { signatureValidators } from './validators.js'
import { SignatureVerdicts, type VerdictParts } from './verdicts.js'

export interface OpenSignaturesParts
  extends Pick<VerdictParts, 'blobs' | 'origin' | 'now'>,
    Pick<VerifyJobParts, 'pool'> {
  admission: Admission
  metadata: MetadataState
  jobs: Pick<Jobs, 'define'>
}

export function openSignatures(given: OpenSignaturesParts): SignatureVerdicts {
  const { admission, jobs, pool } = given
  const parts = { ...given, tables: new SignatureTables(pool) }
  const verdicts = new SignatureVerdicts(parts)
  admission.addValidators(signatureValidators(verdicts, (repository) => admission.contextOf(repository)))
  jobs.define(verifyJob({ ...parts, verdicts }))
  return verdicts
}
