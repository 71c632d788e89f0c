/** IP addresses in canonical text form, and lists of trusted addresses. An IPv4-mapped IPv6 address is treated as that IPv4 address. */
import { BlockList, isIP } from 'node:net'
import { RegistryError } from '../runtime/errors.js'

export interface AddressList {
  /** No address is trusted, so the client's address need not be determined. */
  readonly empty: boolean
  has(address: string): boolean
}

const REMEMBERED = 1024

/** Accepts addresses and CIDR ranges; throws `invalid` for anything else. */
export function addressList(entries: readonly string[]): AddressList {
  const list = new BlockList()
  for (const entry of entries) add(list, entry.trim())
  // A check costs a tenth of a small reply, and nearly all are about the same few proxies.
  const listed = new Set<string>()
  return {
    empty: entries.length === 0,
    has: (address) => {
      if (listed.has(address)) return true
      const version = isIP(address)
      const isListed = version !== 0 && list.check(address, version === 6 ? 'ipv6' : 'ipv4')
      if (isListed && listed.size < REMEMBERED) listed.add(address)
      return isListed
    },
  }
}

/** The text form of an address of 4 or 16 bytes; '' for anything else, such as the peer of a closed socket. */
export function addressText(bytes: Uint8Array): string {
  if (bytes.byteLength === 4) return dotted(bytes, 0)
  if (bytes.byteLength !== 16) return ''
  if (MAPPED.every((byte, index) => bytes[index] === byte)) return dotted(bytes, MAPPED.length)
  const groups = Array.from({ length: 8 }, (_, i) =>
    (((bytes[i * 2] ?? 0) << 8) | (bytes[i * 2 + 1] ?? 0)).toString(16),
  )
  return normalizeAddress(groups.join(':')) ?? ''
}

/** An IPv6 address that begins with these bytes stands for the IPv4 address in its last four. */
const MAPPED = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255]

function dotted(bytes: Uint8Array, at: number): string {
  return `${bytes[at]}.${bytes[at + 1]}.${bytes[at + 2]}.${bytes[at + 3]}`
}

/** The canonical form of an address from a header or setting, without port and brackets; undefined if it is not an address. */
export function normalizeAddress(text: string): string | undefined {
  const bare = text.trim().replace(/^\[(.*)\](?::\d+)?$/, '$1')
  if (isIP(bare) === 4) return bare
  if (isIP(bare) === 6) return unmapped(new URL(`http://[${bare.replace(/%.*/s, '')}]/`).hostname.slice(1, -1))
  const withoutPort = bare.replace(/:\d+$/, '')
  return isIP(withoutPort) === 4 ? withoutPort : undefined
}

export function isLoopback(address: string): boolean {
  return address === '::1' || (isIP(address) === 4 && address.startsWith('127.'))
}

export function isLinkLocal(address: string): boolean {
  return isIP(address) !== 0 && /^(?:169\.254\.|fe[89ab][0-9a-f]:)/i.test(address)
}

/** True if a server that listens on this host listens on all addresses. */
export function isWildcard(host: string): boolean {
  return host === '' || host === '0.0.0.0' || host === '::'
}

/** A host as it is written in a URL. */
export function bracketed(host: string): string {
  return isIP(host) === 6 ? `[${host}]` : host
}

export function unbracketed(host: string): string {
  return host.replace(/^\[(.*)\]$/, '$1')
}

/**
 * What limits by address count. An IPv6 machine can take any address of its /64, so that network counts as one client, like an office
 * behind one IPv4 address. The addresses of NAT64 stand for IPv4 clients, and count singly.
 */
export function clientNetwork(address: string): string {
  if (!address.includes(':') || address.startsWith('64:ff9b:')) return address
  const [head = [], tail = []] = address.split('::').map((half) => half.split(':').filter(Boolean))
  const zeros = Array.from({ length: 8 - head.length - tail.length }, () => '0')
  return `${[...head, ...zeros, ...tail].slice(0, 4).join(':')}::/64`
}

function unmapped(address: string): string {
  const mapped = /^::ffff:([0-9a-f]{1,4}):([0-9a-f]{1,4})$/.exec(address)
  if (mapped === null) return address
  const [high, low] = [Number.parseInt(mapped[1] ?? '', 16), Number.parseInt(mapped[2] ?? '', 16)]
  return [high >> 8, high & 255, low >> 8, low & 255].join('.')
}

function add(list: BlockList, entry: string): void {
  const [address = '', prefix] = entry.split('/', 2)
  const version = isIP(address)
  const bits = version === 6 ? 128 : 32
  const length = prefix === undefined ? bits : Number(prefix)
  if (version === 0 || !/^\d*$/.test(prefix ?? '') || prefix === '' || length > bits) {
    throw new RegistryError('invalid', `Not an address or an address range: ${entry}`)
  }
  list.addSubnet(address, length, version === 6 ? 'ipv6' : 'ipv4')
}
