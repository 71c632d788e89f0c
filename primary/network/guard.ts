/**
 * Which addresses an upstream may have: public unicast addresses, and whatever the operator allows (`CAIRN_UPSTREAM_ALLOW`) by range,
 * address or host. '*.example.org' means all hosts below example.org.
 */
import { isIP } from 'node:net'
import { addressList, normalizeAddress } from '../../protocol/http/address.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { bareHost } from '../../protocol/runtime/outbound/no-proxy.js'

export interface Guard {
  /** Whether a socket may be opened to this address, which belongs to this host name. */
  allows(address: string, host: string): boolean
  /** Whether the operator allowed this host by name. */
  names(host: string): boolean
}

/** IANA's special-purpose registry for IPv4, multicast and reserved ranges: every other address is public. */
const NOT_PUBLIC_4 = addressList([
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.0.2.0/24',
  '192.31.196.0/24',
  '192.52.193.0/24',
  '192.88.99.0/24',
  '192.168.0.0/16',
  '192.175.48.0/24',
  '198.18.0.0/15',
  '198.51.100.0/24',
  '203.0.113.0/24',
  '224.0.0.0/4',
  '240.0.0.0/4',
])
/** Global unicast, less the ranges inside it for protocol assignments, documentation and 6to4. */
const PUBLIC_6 = addressList(['2000::/3'])
const NOT_PUBLIC_6 = addressList(['2001::/23', '2001:db8::/32', '2002::/16', '2620:4f:8000::/48', '3fff::/20'])

/** Throws `invalid` for an entry that is neither a range nor a host. */
export function guard(allow: readonly string[]): Guard {
  const ranges = addressList(allow.filter(isRange))
  const hosts = allow.filter((entry) => !isRange(entry)).map(hostEntry)
  const names = (host: string) => hosts.some((entry) => matches(entry, bareHost(host)))
  return {
    names,
    allows(address, host) {
      const plain = normalizeAddress(address)
      if (plain === undefined) return false
      return isPublic(plain) || ranges.has(plain) || names(host)
    },
  }
}

/** Whether the operator allowed the host by name, or it is an address that is not public. */
export function isInHouse({ names }: Guard, host: string): boolean {
  const address = normalizeAddress(bareHost(host))
  return address === undefined ? names(host) : !isPublic(address)
}

function isPublic(address: string): boolean {
  if (isIP(address) === 4) return !NOT_PUBLIC_4.has(address)
  return PUBLIC_6.has(address) && !NOT_PUBLIC_6.has(address)
}

function isRange(entry: string): boolean {
  return isIP(entry.split('/')[0] ?? '') !== 0
}

function hostEntry(entry: string): string {
  const host = bareHost(entry)
  if (!/^(?:\*\.)?[a-z0-9](?:[a-z0-9._-]{0,251}[a-z0-9])?$/.test(host))
    throw new RegistryError('invalid', `Neither an address range nor a host: ${entry}`)
  return host
}

function matches(entry: string, host: string): boolean {
  return entry.startsWith('*.') ? host.endsWith(entry.slice(1)) : host === entry
}
