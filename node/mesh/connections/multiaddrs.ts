/** The addresses of the mesh in libp2p's notation, such as /ip6/fd00::7/tcp/7000, and the rule for which of them may be dialled. */
import { isIP } from 'node:net'
import { bracketed, isLinkLocal, isWildcard, normalizeAddress } from '../../../protocol/http/address.js'

export interface TcpAddress {
  /** An IP address or a name. */
  host: string
  port: number
}

const TCP = /^\/(?:ip4|ip6|dns)\/([\w.:-]{1,253})\/tcp\/(\d{1,5})(?:\/p2p\/\w+)?$/
const MULTICAST_OR_RESERVED = /^(?:0\.|2(?:2[4-9]|[3-5]\d)\.|ff[0-9a-f]{2}:)/

export function multiaddrOf({ host, port }: TcpAddress): string {
  return `/${isIP(host) === 0 ? 'dns' : `ip${isIP(host)}`}/${host}/tcp/${port}`
}

/** libp2p's sockets for IPv6 take no IPv4, so `::` needs two. */
export function listenMultiaddrs(host: string, port: number): string[] {
  return (host === '::' ? ['0.0.0.0', host] : [host]).map((one) => multiaddrOf({ host: one, port }))
}

/**
 * undefined: the address must not be dialled. Peers name their own addresses, and libp2p would also open Unix sockets, follow lists in DNS,
 * and dial link-local addresses, where clouds keep a machine's credentials.
 */
export function tcpAddressOf(multiaddr: string): TcpAddress | undefined {
  const [, named, port] = TCP.exec(multiaddr) ?? []
  if (named === undefined) return undefined
  const ip = normalizeAddress(named)
  // Resolvers read a name that ends in a number as an IPv4 address in another notation.
  const isRefused =
    ip === undefined
      ? !multiaddr.startsWith('/dns/') || /:|(?:^|\.)(?:\d+|0x[0-9a-f]*)\.?$/i.test(named)
      : isWildcard(ip) || isLinkLocal(ip) || MULTICAST_OR_RESERVED.test(ip)
  return isRefused ? undefined : { host: ip ?? named, port: Number(port) }
}

export function authorityOf({ host, port }: TcpAddress): string {
  return `${bracketed(host)}:${port}`
}
