/** The error of a node that cannot join. It is for the operator, so it names the address, which a node's replies to clients leave out. */

import { WrongKeyError } from '../../protocol/contract/trust/pinned.js'
import { reasonOf } from '../../protocol/process/doctor/examine.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

const REMEDIES = {
  token:
    'The join token names this address. If it is wrong, set CAIRN_FLEET_URL at the primary and make a new token; otherwise open that port',
  setting: 'Check CAIRN_FLEET_URL of this node, and that the port is open',
}

/** `source`: where the node has the address from. */
export function unreachableError(url: string, source: keyof typeof REMEDIES, cause: unknown): RegistryError {
  const sentence =
    cause instanceof WrongKeyError
      ? `The server at ${url} does not hold the primary's key. Check that the address is the primary's port for nodes, and that no proxy ends TLS before it`
      : `The primary at ${url} cannot be reached (${reasonOf(cause)}). ${REMEDIES[source]}`
  return new RegistryError('unavailable', sentence, { cause, code: 'cut_off', manualPage: 'nodes/add-a-node' })
}
