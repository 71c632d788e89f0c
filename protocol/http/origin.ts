/**
 * Determines scheme and authority of the absolute URLs in replies. A Host header can only select among names that the operator configured,
 * or that this process knows to be its own; an unknown name never appears in a reply.
 */
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import { RegistryError } from '../runtime/errors.js'
import { bracketed, isLoopback, isWildcard, normalizeAddress } from './address.js'
import { prefixOf } from './forwarded.js'
import { ownAddresses } from './own-addresses.js'

export interface OriginOptions {
  /** `http://host[:port]`, optionally with the path prefix below which a proxy serves the registry. */
  publicUrls: readonly string[]
  scheme: 'http' | 'https'
  /** The address that the server listens on. */
  host: string
  port: number
}

/** The client's view of the URL, as a trusted proxy reports it. */
export interface ProxiedView {
  host: string | undefined
  proto: 'http' | 'https' | undefined
  prefix?: string | undefined
}

export interface Origins {
  (host: string, seen?: ProxiedView): string
  /** The path of the public URL, or the prefix that the proxy removes; '' for none. */
  prefix(host: string, seen?: ProxiedView): string
}

/** Throws `invalid` for a malformed public URL. */
export function origins(options: OriginOptions): Origins {
  const configured = options.publicUrls.map(parsePublicUrl)
  const [standard] = configured
  if (standard !== undefined) {
    const found = (host: string, seen?: ProxiedView) =>
      configured.find((url) => isFor(url, seen?.host ?? host)) ?? standard
    const hasPaths = configured.some(({ pathname }) => pathname !== '/')
    return Object.assign(
      remembered((host, seen) => found(host, seen).origin),
      {
        prefix: (host: string, seen?: ProxiedView) =>
          seen?.prefix ?? (hasPaths ? (prefixOf(found(host, seen).pathname) ?? '') : ''),
      },
    )
  }
  const isOwn = ownNames(options.host)
  const fallback = `${options.scheme}://${bracketed(reachable(options.host))}:${options.port}`
  const own = (host: string, seen?: ProxiedView): string => {
    if (seen?.host !== undefined) return proxied(seen, options.scheme) ?? fallback
    const scheme = seen?.proto ?? options.scheme
    const [name, port] = split(host, scheme)
    return port === options.port && isOwn(name) ? `${scheme}://${host.toLowerCase()}` : fallback
  }
  return Object.assign(remembered(own), { prefix: (_: string, seen?: ProxiedView) => seen?.prefix ?? '' })
}

/** The URL under which others reach this process: the first public URL, or else the address it listens on, or else this machine's name. */
export function advertisedUrl({ publicUrls, scheme, host, port }: OriginOptions): string {
  return (
    publicUrls[0]?.replace(/(?<!\/)\/+$/, '') ??
    `${scheme}://${bracketed(isWildcard(host) ? hostname() : host)}:${port}`
  )
}

/** All public URLs, or else the advertised one, spelled as they are in replies. */
export function clientUrls(options: OriginOptions): string[] {
  const { publicUrls } = options
  if (publicUrls.length > 0) return publicUrls.map((url) => parsePublicUrl(url).href.replace(/\/$/, ''))
  return [new URL(advertisedUrl(options)).origin]
}

/** Caches origins by host, because nearly all requests name one of very few hosts. */
function remembered(
  origins: (host: string, seen?: ProxiedView) => string,
): (host: string, seen?: ProxiedView) => string {
  const known = new Map<string, string>()
  return (host, seen) => {
    const key = seen === undefined ? host : `${host} ${seen.proto} ${seen.host === undefined ? '' : `:${seen.host}`}`
    const remembered = known.get(key)
    if (remembered !== undefined) return remembered
    const origin = origins(host, seen)
    // An unknown host may become known when the machine gets another address.
    if (origin.endsWith(`//${seen?.host ?? host}`) && known.size < REMEMBERED) known.set(key, origin)
    return origin
  }
}

const REMEMBERED = 64

function parsePublicUrl(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (
    url === undefined ||
    !/^https?:$/.test(url.protocol) ||
    prefixOf(url.pathname) === undefined ||
    url.origin + url.pathname !== url.href
  ) {
    throw new RegistryError(
      'invalid',
      `Not a public URL (expected something like https://host.example or https://host.example/cairn): ${text}`,
    )
  }
  return url
}

/** URL drops the default port of a scheme, but clients may send it. */
function isFor(url: URL, host: string): boolean {
  const lower = host.toLowerCase()
  return lower === url.host || (url.port === '' && lower === `${url.host}:${url.protocol === 'https:' ? 443 : 80}`)
}

/** The proxy is trusted, but its header is still external input. */
function proxied(seen: ProxiedView, scheme: string): string | undefined {
  const text = `${seen.proto ?? scheme}://${seen.host}`
  const url = /^[\w.~:[\]-]+$/.test(seen.host ?? '') && URL.canParse(text) ? new URL(text) : undefined
  return url?.origin
}

function split(host: string, scheme: string): [name: string, port: number] {
  const match = /^(\[[^\]]*\]|[^:]*)(?::(\d+))?$/.exec(host.toLowerCase())
  const name = (match?.[1] ?? '').replace(/^\[(.*)\]$/, '$1')
  return [name, match?.[2] === undefined ? (scheme === 'https' ? 443 : 80) : Number(match[2])]
}

function ownNames(host: string): (name: string) => boolean {
  const listened = host.toLowerCase()
  return (name) => {
    if (name === 'localhost' || name === listened) return true
    if (isWildcard(listened) && name === hostname().toLowerCase()) return true
    const address = isIP(name) === 0 ? undefined : normalizeAddress(name)
    if (address === undefined) return false
    return (
      isLoopback(address) || address === normalizeAddress(listened) || (isWildcard(listened) && onThisMachine(address))
    )
  }
}

/** Returns `next` if it is a path of this origin, otherwise '/'. Browsers treat a backslash as a slash, and ignore tabs and line ends. */
export function safeRedirectPath(next: string, origin: string): string {
  if (!/^\/(?!\/)[\x21-\x5b\x5d-\x7e]*$/.test(next)) return '/'
  return URL.canParse(next, origin) && new URL(next, origin).origin === origin ? next : '/'
}

/** Whether browsers consider the origin to be on this machine. */
export function isLocalOrigin(origin: string): boolean {
  const name = new URL(origin).hostname
  return name === 'localhost' || isLoopback(normalizeAddress(name) ?? '')
}

function onThisMachine(address: string): boolean {
  return ownAddresses().some((own) => normalizeAddress(own) === address)
}

function reachable(host: string): string {
  return isWildcard(host) ? 'localhost' : host
}
