/**
 * An upload to a path that is taken, where files are never replaced. The same bytes are stored again before they are acknowledged, because
 * the content store may have lost or damaged them. Other bytes are refused, and are not stored.
 */

import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { checkDigests, Digesting, type Digests, hashesFor } from '../../protocol/http/digests.js'
import { refuseOtherBytes } from './record.js'

/** `refusal`: makes the error for other bytes. */
export async function storeAgain(
  call: Pick<RouteCall<unknown>, 'request' | 'target'>,
  present: FileRecord,
  expected: Digests,
  refusal: (present: FileRecord) => Error = refuseOtherBytes,
): Promise<void> {
  const { body, length, signal } = call.request
  if (length !== undefined && length !== present.size) throw refusal(present)
  async function* compared(): AsyncGenerator<Uint8Array, void, undefined> {
    const digesting = new Digesting(['sha256', ...hashesFor(expected)])
    for await (const chunk of digesting.watch(body)) {
      if (digesting.size > present.size) throw refusal(present)
      yield chunk
    }
    const digests = digesting.digests()
    checkDigests(expected, digests)
    if (digests.sha256 !== present.digest) throw refusal(present)
  }
  await call.target().receiveAgain(present, compared(), signal)
}
