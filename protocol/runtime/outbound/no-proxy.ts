/**
 * Hosts that are reached without the proxy, in the syntax of NO_PROXY: a host includes all hosts below it, and a range all its addresses.
 * An entry with a port counts for that port only. An entry that only other programs understand never matches.
 */
import { BlockList, isIP } from 'node:net'

export function proxyExceptions(entries: readonly string[]): (url: URL) => boolean {
  const tests = entries.map(exception)
  return (url) => tests.some((matches) => matches(url))
}

/** In lowercase, without the brackets of an IPv6 address and a dot at the end. */
export function bareHost(host: string): string {
  return host
    .toLowerCase()
    .replace(/^\[|\]$/g, '')
    .replace(/\.$/, '')
}

export function portOf({ port, protocol }: URL): number {
  return Number(port || (protocol === 'https:' ? 443 : 80))
}

function exception(entry: string): (url: URL) => boolean {
  if (entry === '*') return () => true
  const [, named = entry, port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? []
  const matches = rangeOf(bareHost(named)) ?? domainOf(bareHost(named).replace(/^\*?\./, ''))
  return (url) => (port === undefined || Number(port) === portOf(url)) && matches(bareHost(url.hostname))
}

function domainOf(domain: string): (host: string) => boolean {
  return (host) => isIP(host) === 0 && (host === domain || host.endsWith(`.${domain}`))
}

function rangeOf(entry: string): ((host: string) => boolean) | undefined {
  const [, address = '', prefix] = /^([^/]+)(?:\/(\d+))?$/.exec(entry) ?? []
  const bits = isIP(address) === 6 ? 128 : 32
  if (isIP(address) === 0 || Number(prefix) > bits) return undefined
  const familyOf = (ip: string) => (isIP(ip) === 6 ? 'ipv6' : 'ipv4')
  const range = new BlockList()
  range.addSubnet(address, Number(prefix ?? bits), familyOf(address))
  return (host) => isIP(host) !== 0 && range.check(host, familyOf(host))
}
