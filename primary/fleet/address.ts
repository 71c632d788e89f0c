/** Host and port at which others reach the TLS port of a primary. */
import { hostname } from 'node:os'
import type { PrimarySettings } from '../../protocol/process/settings.js'

/** `named`: what a setting says, possibly without the port; undefined: the address on which the port listens, or this machine's name. */
export function fleetAddress(
  { fleetHost, fleetPort }: Pick<PrimarySettings, 'fleetHost' | 'fleetPort'>,
  named: string | undefined,
): string {
  if (named !== undefined) {
    const address = named.replace(/^https:\/\//, '').replace(/\/$/, '')
    return /:\d+$/.test(address) ? address : `${address}:${fleetPort}`
  }
  const isAny = fleetHost === '0.0.0.0' || fleetHost === '::'
  return `${isAny ? hostname() : fleetHost}:${fleetPort}`
}
