/**
 * Parses what proxies say about the client (X-Forwarded-*, or Forwarded from RFC 7239). Only peers that the operator trusts are believed,
 * and only the part that a trusted peer added itself, so lists are read from their end.
 */
import { type AddressList, normalizeAddress } from './address.js'

export interface Forwarded {
  host: string | undefined
  proto: 'http' | 'https' | undefined
  /** The path prefix that the proxy removes, for instance '/cairn'. */
  prefix: string | undefined
}

type Headers = ReadonlyMap<string, string>

/** `peer`: the address at the other end of the connection. */
export function forwarded(peer: string, headers: Headers, trusted: AddressList): Forwarded {
  if (!trusted.has(peer)) return { host: undefined, proto: undefined, prefix: undefined }
  const nearest = standard(headers.get('forwarded')).at(-1)
  const proto = (last(headers.get('x-forwarded-proto')) ?? nearest?.get('proto'))?.toLowerCase()
  return {
    host: last(headers.get('x-forwarded-host')) ?? nearest?.get('host'),
    proto: proto === 'http' || proto === 'https' ? proto : undefined,
    prefix: prefixOf(last(headers.get('x-forwarded-prefix'))),
  }
}

/** The nearest address that is not a trusted proxy. */
export function forwardedClient(peer: string, headers: Headers, trusted: AddressList): string {
  return trusted.has(peer) ? client(peer, chain(headers, standard(headers.get('forwarded'))), trusted) : peer
}

/** Removes trailing slashes. undefined: the text is not a valid prefix, or could have another meaning in some context. */
export function prefixOf(path: string | undefined): string | undefined {
  const prefix = path?.replace(/(?<!\/)\/+$/, '')
  return prefix === '' || (prefix !== undefined && PREFIX.test(prefix)) ? prefix : undefined
}

const PREFIX = /^(?:\/(?!\.{1,2}(?:\/|$))[A-Za-z0-9._~-]+){1,8}$/

function chain(headers: Headers, elements: Headers[]): string[] {
  const listed = headers.get('x-forwarded-for')
  return listed === undefined ? elements.map((element) => element.get('for') ?? '') : listed.split(',')
}

function client(peer: string, hops: string[], trusted: AddressList): string {
  let remote = peer
  for (const hop of hops.reverse()) {
    const address = normalizeAddress(hop)
    if (address === undefined) break
    remote = address
    if (!trusted.has(address)) break
  }
  return remote
}

function last(list: string | undefined): string | undefined {
  return list?.slice(list.lastIndexOf(',') + 1).trim()
}

/** Values with a comma or semicolon inside quotes are parsed wrongly, and then match nothing. */
function standard(header: string | undefined): Map<string, string>[] {
  if (header === undefined) return []
  return header.split(',').map((element) => {
    const pairs = element.split(';').map((pair) => pair.trim().split('=', 2))
    return new Map(pairs.map(([name = '', value = '']) => [name.toLowerCase(), value.replace(/^"(.*)"$/, '$1')]))
  })
}
