/** Host and port at which others reach the TLS port of a primary, and the signed form in which nodes learn it. */
import type { KeyObject } from 'node:crypto'
import { hostname } from 'node:os'
import type { SignedJson } from '../../protocol/contract/trust/signed.js'
import { type PrimaryAddress, signAddress } from '../../protocol/contract/wire/primary-address.js'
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

/** Returns the address with the signature of the key that is in use at the moment. It is signed once for each key. */
export function signedAddressOf(fleet: string, address: PrimaryAddress, key: () => KeyObject): () => SignedJson {
  let last: { key: KeyObject; signed: SignedJson } | undefined
  return () => {
    const current = key()
    if (last?.key !== current) last = { key: current, signed: signAddress(fleet, address, current) }
    return last.signed
  }
}
