/** Which proxy leads to an address, by the variables that curl reads, and what a proxy's refusal means. No message contains its password. */
import { RegistryError } from '../errors.js'
import { proxyExceptions } from './no-proxy.js'

export type Variables = Readonly<Record<string, string | undefined>>

export interface OutboundProxy {
  /** The address has no credentials, so it may be shown. */
  url: URL
  /** The value of the header Proxy-Authorization. */
  authorization: string | undefined
}

/** The proxy could not be used. `status` is its answer, if it gave one. */
export class ProxyError extends RegistryError {
  readonly status: number | undefined

  constructor(message: string, { status, cause }: { status?: number; cause?: unknown } = {}) {
    super('unavailable', message, { code: 'proxy_failed', cause })
    this.status = status
  }
}

/** A proxy would take these for its own machine. */
const THIS_MACHINE = ['localhost', '127.0.0.0/8', '::1', '0.0.0.0', '::']

/** HTTPS_PROXY or HTTP_PROXY, by the scheme of `url`, unless NO_PROXY names its host. As in curl, the names in lowercase come first. */
export function proxyFor(url: URL, variables: Variables): OutboundProxy | undefined {
  const read = (name: string) => variables[name.toLowerCase()]?.trim() || variables[name]?.trim() || undefined
  const name = url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY'
  const address = read(name)
  if (address === undefined) return undefined
  const exceptions = [...THIS_MACHINE, ...(read('NO_PROXY')?.split(/[\s,;]+/) ?? [])]
  return proxyExceptions(exceptions)(url) ? undefined : parseProxy(address, name)
}

/**
 * Reads `[http[s]://][user[:password]@]host[:port]`. The password may be percent-encoded, or written as it is. `origin` names the setting,
 * for the `ProxyError` that anything else causes.
 */
export function parseProxy(address: string, origin = 'The setting of the proxy'): OutboundProxy {
  const [scheme = ''] = /^[a-z][a-z0-9]*:\/\//i.exec(address) ?? []
  const at = address.lastIndexOf('@')
  const bare = `${scheme || 'http://'}${address.slice(Math.max(at + 1, scheme.length))}`
  if (!/^https?:/i.test(bare) || !URL.canParse(bare))
    throw new ProxyError(
      `${origin} is not the address of an HTTP proxy, such as http://user:password@proxy.example:3128`,
    )
  const given = at < 0 ? '' : address.slice(scheme.length, at)
  const credentials = percentDecoded(given.includes(':') ? given : `${given}:`)
  const authorization = given === '' ? undefined : `Basic ${credentials.toString('base64')}`
  return { url: new URL(new URL(bare).origin), authorization }
}

/** A percent sign that begins no escape stays, and so does every other character. */
function percentDecoded(text: string): Buffer {
  const parts = text.split(/%([0-9a-f]{2})/i)
  return Buffer.concat(parts.map((part, at) => Buffer.from(part, at % 2 === 0 ? 'utf8' : 'hex')))
}

/** `target`: host and port. `challenge`: the header Proxy-Authenticate of the answer. */
export function proxyRefusal(proxy: OutboundProxy, target: string, status: number, challenge = ''): ProxyError {
  return new ProxyError(`The proxy ${proxy.url.host} ${refusalText(proxy, target, status, challenge)}`, { status })
}

function refusalText({ url, authorization }: OutboundProxy, target: string, status: number, challenge: string): string {
  if (status !== 407) return `${status >= 500 ? 'cannot reach' : 'refuses connections to'} ${target} (${status})`
  const [other] = /\bbasic\b/i.test(challenge) ? [] : (/\b(?:NTLM|Negotiate|Kerberos|Digest)\b/i.exec(challenge) ?? [])
  if (other)
    return `wants a login by ${other} (407), and Cairn knows only Basic; a local relay such as Px or Cntlm can log in for it`
  if (authorization) return 'does not accept the user name and password (407)'
  return `wants a password (407); write its address as ${url.protocol}//USER:PASSWORD@${url.host}`
}
