/** What lets nodes give back a lost primary: the recovery key, the escrow, and the search for blobs that a rescue did not find. */

import { feature, type ProcessParts } from '../../feature.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { Escrow } from './escrow.js'
import { type BlobRecovery, fetchMissing } from './missing.js'
import { recoveryEndpoints } from './recovery.endpoints.js'
import { retryWhenNodesJoin } from './report.js'
import { logKeyEndpoints, signingKeyEndpoints } from './signing-keys.endpoints.js'

const ESCROW_MS = 10_000
const MISSING_MS = 5_000

function open({ settings, storage, declared, nowMs, life }: ProcessParts & { storage: PrimaryStorage }) {
  const { pool, state: metadata, ledger, blobs, pieceRequests, keysDir } = storage
  const escrow = new Escrow({ pool, declared, ledger, metadata, keys: keysDir, nowMs })
  life.regularly(() => escrow.refresh(), ESCROW_MS, 'what changed was not sealed to the recovery key')
  const fetchMissingBlobs = (onProgress: (done: BlobRecovery) => void) =>
    fetchMissing({ pool, declared, blobs, pieceRequests, metadata }, onProgress)
  const retry = retryWhenNodesJoin(settings.data, pieceRequests, () => fetchMissingBlobs(() => undefined))
  life.regularly(retry, MISSING_MS, 'what a rescue did not find was not looked for')
  return { escrow, fetchMissingBlobs }
}

export const rescueFeature = feature({
  open,
  endpoints: [recoveryEndpoints, signingKeyEndpoints, logKeyEndpoints],
  state: {
    tables: {
      escrow: { is: 'rebuilt' },
    },
  },
})
