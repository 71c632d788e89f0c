/** Signature policies, and the verdicts on whether versions are signed as a policy demands. */

import { feature } from '../../feature.js'
import type { PrimaryUpstreams } from '../../packages/upstream/open.js'
import { type OpenSignaturesParts, openSignatures } from './open.js'
import { signaturePolicyEndpoints } from './policy.endpoints.js'
import { trustRootEndpoints } from './trust-root.endpoints.js'
import { signatureVerdictEndpoints } from './verdicts.endpoints.js'

interface SignaturesFeatureParts extends Omit<OpenSignaturesParts, 'origin'> {
  upstreams: PrimaryUpstreams
}

const VERDICTS = { is: 'lost', as: 'verdicts on signatures' } as const

export const signaturesFeature = feature({
  open: ({ admission, jobs, pool, metadata, blobs, upstreams, now }: SignaturesFeatureParts) => ({
    signatures: openSignatures({ admission, jobs, pool, metadata, blobs, origin: upstreams.origin, now }),
  }),
  endpoints: [signaturePolicyEndpoints, signatureVerdictEndpoints, trustRootEndpoints],
  configuration: () => import('./configuration.js'),
  state: {
    tables: {
      signature_result: { ...VERDICTS, repository: { adopted: ['package', 'version'] } },
      upstream_signature: { ...VERDICTS, repository: 'kept' },
    },
  },
})
