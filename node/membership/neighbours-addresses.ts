/** A node that is cut off asks its neighbours where the primary is, because it may have missed a move. */
import type { Keyring } from '../../protocol/contract/trust/certificate.js'
import {
  MAX_SIGNED_ADDRESS_BYTES,
  signedAddressSchema,
  verifiedAddress,
} from '../../protocol/contract/wire/primary-address.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { shuffled } from '../../protocol/runtime/shuffled.js'
import type { PrimaryAddresses } from '../link/primary-addresses.js'
import type { Mesh } from '../mesh/mesh.js'

export interface AddressExchangeParts {
  mesh: Pick<Mesh, 'handle' | 'request' | 'members'>
  keyring: Keyring
  primaryAddresses: Pick<PrimaryAddresses, 'signed' | 'hear'>
}

const REQUEST = 'primary-address'
const ASKED_PEERS = 3
const ANSWER_MS = 5_000

export function tellNeighbours({ mesh, primaryAddresses }: AddressExchangeParts): void {
  mesh.handle(REQUEST, async function* () {
    yield Buffer.from(JSON.stringify(primaryAddresses.signed ?? {}))
  })
}

/** Peers that do not answer, as those of earlier versions, are skipped. */
export async function askNeighbours(
  { mesh, keyring, primaryAddresses }: AddressExchangeParts,
  stop: AbortSignal,
): Promise<void> {
  const ask = async ({ peer }: { peer: string }) => {
    const limit = MAX_SIGNED_ADDRESS_BYTES
    const answer = await collect(
      mesh.request(peer, REQUEST, Buffer.of(), { signal: deadline(ANSWER_MS, stop), limit }),
      limit,
    )
    const address = verifiedAddress(signedAddressSchema.parse(jsonIn(answer)), keyring)
    if (address) primaryAddresses.hear(address)
  }
  await Promise.allSettled(shuffled(mesh.members(), Math.random).slice(0, ASKED_PEERS).map(ask))
}
