/** What the settings of a node say about the address of its primary. They count at every start, not only when the node joins. */
import { bracketed } from '../../protocol/http/address.js'
import type { NodeSettings } from '../../protocol/process/settings.js'
import { type JoinToken, parseJoinToken } from '../../protocol/registry/access/join-token.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { GivenAddresses } from '../link/primary-addresses.js'
import type { KnownWays } from '../link/way-finder.js'

type AddressSettings = Pick<NodeSettings, 'join' | 'fleetUrl' | 'sharedJoin'>

/** `primary`: the one that the node has joined. */
export function givenAddresses(
  { join, fleetUrl, sharedJoin }: AddressSettings,
  primary: { url: string; pin: string },
): GivenAddresses {
  return {
    joined: primary.url,
    setting: sharedJoin?.url ?? (fleetUrl && urlOf(fleetUrl, primary.url)),
    ...(join !== undefined && inToken(join, primary.pin)),
  }
}

/** The primary may have moved since it has made the token. */
export function addressesToJoin({ url, tunnels = [] }: JoinToken, fleetUrl: string | undefined): KnownWays {
  const ports = [...(fleetUrl ? [urlOf(fleetUrl, url)] : []), url].map((one) => new URL(one).origin)
  return { ports: [...new Set(ports)], tunnels }
}

/** A host without a port has the same one as before. */
function urlOf(setting: string, before: string): string {
  const address = bracketed(setting.replace(/^https:\/\/|\/$/g, ''))
  return `https://${/:\d+$/.test(address) ? address : `${address}:${new URL(before).port || 443}`}`
}

/** A token has long been ignored once a node had joined, so a useless one must not keep an office's node from starting. */
function inToken(text: string, pin: string): Pick<GivenAddresses, 'token' | 'ignored'> {
  try {
    const { url, tlsPin, tunnels = [] } = parseJoinToken(text)
    if (tlsPin === pin) return { token: { url, tunnels: [...tunnels] } }
    return {
      ignored: `The join token is ignored, because it is for another fleet, at ${url}, than the one that this node has joined`,
    }
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    return { ignored: 'The join token is ignored, because it is damaged' }
  }
}
