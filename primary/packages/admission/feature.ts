/** Validators and the quarantine, which stand between new versions and the ledger. */

import { formats } from '../../../formats/index.js'
import { errorFields } from '../../../protocol/process/observe/log.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { Admission } from './admission.js'
import { inspectionEndpoints } from './inspection.endpoints.js'
import { quarantineEndpoints } from './quarantine.endpoints.js'
import { quarantinedBlobs } from './review-blobs.js'
import { reviewQueueEndpoint } from './review-queue.js'

interface AdmissionFeatureParts extends ProcessParts {
  storage: PrimaryStorage
  /** Takes the versions that were admitted. */
  publishLedger: Ledger
}

export const admissionFeature = feature({
  open: ({ storage: { state, rows, blobs }, publishLedger, now, log, life }: AdmissionFeatureParts) => ({
    admission: new Admission({
      metadata: state,
      rows,
      ledger: publishLedger,
      blobs,
      formats,
      now,
      ending: life.ending,
      onError: (error) => log.warn(errorFields(error), 'a repository was not prepared for its validators'),
    }),
  }),
  endpoints: [quarantineEndpoints, inspectionEndpoints, reviewQueueEndpoint],
  state: { blobs: quarantinedBlobs },
})
