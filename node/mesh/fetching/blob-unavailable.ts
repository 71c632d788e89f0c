/** The error for a reader whose blob is not available anywhere. */

import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

const RETRY_SECONDS = 10

/** `name`: the name that users know, a path or the digest. */
export function blobUnavailable(
  stored: StoredBlob,
  name: string,
  primaryReachable: boolean,
  cause?: unknown,
): RegistryError {
  const why = primaryReachable ? 'the primary does not give it' : 'the primary cannot be reached'
  const what = name === stored.digest ? name : `${name} (${stored.digest})`
  return new RegistryError('unavailable', `No reachable node has ${what}, and ${why}`, {
    code: 'blob_unavailable',
    retryAfter: RETRY_SECONDS,
    cause,
  })
}
