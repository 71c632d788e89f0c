/**
 * Opens connections as a company's network demands: through a proxy, and with the certificate authorities of the system. Every function
 * gives up when its signal is aborted. A socket that has been returned no longer follows the signal.
 */
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { connect as connectTcp, isIP, type Socket } from 'node:net'
import { connect as connectTls, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls'
import { trustedAuthorities } from './authorities.js'
import { bareHost, portOf } from './no-proxy.js'
import { type OutboundProxy, ProxyError, proxyRefusal } from './proxy.js'

const UNKNOWN_AUTHORITY = /^(UNABLE_TO_GET_ISSUER_CERT|UNABLE_TO_VERIFY_LEAF_SIGNATURE|(DEPTH_ZERO_)?SELF_SIGNED_CERT)/

/** It is read when Node's own authorities have failed for the first time, because reading takes up to a second. */
let systemContext: Promise<SecureContext> | undefined

/** A TCP connection to the host and port of `url`. With a proxy it is a tunnel (CONNECT), and a failure is a `ProxyError`. */
export async function openTcp(url: URL, proxy: OutboundProxy | undefined, signal: AbortSignal): Promise<Socket> {
  if (proxy) return tunnel(await openProxy(proxy, signal), proxy, `${url.hostname}:${portOf(url)}`, signal)
  const socket = await opened(connectTcp({ host: bareHost(url.hostname), port: portOf(url) }), 'connect', signal)
  return socket.setNoDelay(true).setKeepAlive(true, 60_000)
}

/** A TLS connection whose certificate is valid for the host of `url`, by an authority that Node or the system trusts. */
export async function openTls(url: URL, proxy: OutboundProxy | undefined, signal: AbortSignal): Promise<TLSSocket> {
  const host = bareHost(url.hostname)
  const name = { host, ...(isIP(host) === 0 && { servername: host }), ALPNProtocols: ['http/1.1'] }
  const attempt = async (secureContext?: SecureContext): Promise<TLSSocket> => {
    const socket = await openTcp(url, proxy, signal)
    return opened(connectTls({ ...name, socket, ...(secureContext && { secureContext }) }), 'secureConnect', signal)
  }
  if (systemContext) return attempt(await systemContext)
  try {
    return await attempt()
  } catch (error) {
    if (!isUnknownAuthority(error)) throw error
    systemContext ??= trustedAuthorities(process.env).then((ca) => createSecureContext({ ca }))
    return attempt(await systemContext)
  }
}

/** A connection to the proxy itself, which takes requests for http addresses as they are. */
export async function openProxy({ url }: OutboundProxy, signal: AbortSignal): Promise<Socket> {
  try {
    return await (url.protocol === 'https:' ? openTls : openTcp)(url, undefined, signal)
  } catch (cause) {
    const fault = isUnknownAuthority(cause) ? 'has a certificate that is not trusted here' : 'cannot be reached'
    throw new ProxyError(`The proxy ${url.host} ${fault} (${codeOf(cause, signal)})`, { cause })
  }
}

export function isUnknownAuthority(error: unknown): boolean {
  return error instanceof Error && 'code' in error && UNKNOWN_AUTHORITY.test(String(error.code))
}

async function tunnel(socket: Socket, proxy: OutboundProxy, target: string, signal: AbortSignal): Promise<Socket> {
  const headers = {
    host: target,
    connection: 'keep-alive',
    ...(proxy.authorization !== undefined && { 'proxy-authorization': proxy.authorization }),
  }
  const asking = request({ method: 'CONNECT', path: target, headers, createConnection: () => socket })
  try {
    const [reply, , head] = (await once(asking.end(), 'connect', { signal })) as [IncomingMessage, Socket, Buffer]
    const { statusCode = 0, headers } = reply
    if (statusCode < 200 || statusCode > 299)
      throw proxyRefusal(proxy, target, statusCode, headers['proxy-authenticate'])
    if (head.length > 0) socket.unshift(head)
    return socket
  } catch (cause) {
    asking.on('error', () => undefined)
    socket.destroy()
    if (cause instanceof ProxyError) throw cause
    const message = `The proxy ${proxy.url.host} has not answered the request for ${target} (${codeOf(cause, signal)})`
    throw new ProxyError(message, { cause })
  }
}

async function opened<S extends Socket>(socket: S, event: string, signal: AbortSignal): Promise<S> {
  try {
    await once(socket, event, { signal })
    return socket
  } catch (error) {
    socket.destroy()
    throw signal.aborted ? signal.reason : error
  }
}

function codeOf(error: unknown, signal: AbortSignal): string {
  if (signal.aborted) return 'ETIMEDOUT'
  return error instanceof Error && 'code' in error ? String(error.code) : 'no reason is known'
}
