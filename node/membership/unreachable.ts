/** The error of a node that cannot join. It is for the operator, so it names the address, which a node's replies to clients leave out. */

import { RegistryError } from '../../protocol/runtime/errors.js'
import { DIRECT, NoWayError } from '../link/ways.js'

const SOURCES = {
  token: 'The join token names this address. If it is wrong, set CAIRN_FLEET_URL at the primary and make a new token',
  setting: 'Check CAIRN_FLEET_URL of this node, too',
}
const ONLY_443 =
  'If only port 443 is open, name the https address in CAIRN_PUBLIC_URLS at the primary, or in CAIRN_TUNNEL_URL here'

/** `source`: where the node has the address from. */
export function unreachableError(url: string, source: keyof typeof SOURCES, cause: unknown): RegistryError {
  const failure = cause instanceof NoWayError ? cause : new NoWayError(url, [{ way: DIRECT, error: cause }])
  const { kind, way } = failure.first
  const isPortMissed = way.tunnel === undefined && ['closed', 'dns', 'proxy_refuses'].includes(kind)
  const sentences = [failure.message, failure.remedy, ...(isPortMissed ? [SOURCES[source], ONLY_443] : [])]
  return new RegistryError('unavailable', sentences.join('. '), {
    cause,
    // systemd starts a node again after any other exit code, until the proxy's directory locks the account.
    code: kind === 'proxy_password' ? 'usage' : 'cut_off',
    manualPage: 'nodes/networks',
  })
}
