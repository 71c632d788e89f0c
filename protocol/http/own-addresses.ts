/** The IP addresses of this machine, which may lack IPv4 or IPv6, and what follows from them for listening. */
import { isIP, isIPv4, isIPv6 } from 'node:net'
import { networkInterfaces } from 'node:os'
import { isLinkLocal, isLoopback, isWildcard } from './address.js'

export function ownAddresses(): string[] {
  try {
    return Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address))
  } catch {
    // Some sandboxes do not tell.
    return []
  }
}

/** True for an address that machines on other networks may be able to reach. */
export function isRoutable(address: string): boolean {
  return !isLoopback(address) && !isLinkLocal(address)
}

/**
 * The address to listen on for a setting. `::` means both families, or IPv4 where IPv6 is switched off. `0.0.0.0` and `127.0.0.1` mean
 * IPv4 alone, since a firewall may guard only that family, except on a machine where nothing could be reached that way.
 */
export function listeningHost(host: string, own: readonly string[] = ownAddresses()): string {
  if (!own.some(isIPv6)) return host === '::' && own.length > 0 ? '0.0.0.0' : host
  const own4 = own.filter(isIPv4)
  if (host === '0.0.0.0') return own4.some(isRoutable) ? host : '::'
  return host === '127.0.0.1' && !own4.some(isLoopback) ? '::1' : host
}

/** The address at which programs on this machine reach a server that listens on `host`. */
export function localHost(host: string): string {
  return listeningHost(isWildcard(host) ? '127.0.0.1' : host)
}

/** True if the machine reaches no other one by this version of IP. */
export function lacksFamily(family: 4 | 6): boolean {
  return !ownAddresses().some((own) => isIP(own) === family && isRoutable(own))
}
