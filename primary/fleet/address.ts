/** Host and port at which others reach the TLS port of a primary. */
import { hostname } from 'node:os'
import { bracketed, isWildcard } from '../../protocol/http/address.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'

/** `named`: what a setting says, possibly without the port; undefined: the address on which the port listens, or this machine's name. */
export function fleetAddress(
  { fleetHost, fleetPort }: Pick<PrimarySettings, 'fleetHost' | 'fleetPort'>,
  named: string | undefined,
): string {
  if (named !== undefined) {
    const address = bracketed(named.replace(/^https:\/\//, '').replace(/\/$/, ''))
    return /:\d+$/.test(address) ? address : `${address}:${fleetPort}`
  }
  return `${isWildcard(fleetHost) ? hostname() : bracketed(fleetHost)}:${fleetPort}`
}
