/**
 * Connections to upstreams, direct or through the operator's proxy. Every address of a direct connection is checked by the guard. A proxy
 * may have any address, since the operator chose it, and resolves names itself. The guard then checks literal addresses in URLs, and names
 * that always mean the proxy's own machine; other names are the proxy's to allow.
 */
import { isIP } from 'node:net'
import { createSecureContext, rootCertificates } from 'node:tls'
import { Agent, type Dispatcher, ProxyAgent } from 'undici'
import { refuseUnsendable } from '../../protocol/http/outgoing.js'
import { bareHost, proxyExceptions } from '../../protocol/runtime/outbound/no-proxy.js'
import { parseProxy } from '../../protocol/runtime/outbound/proxy.js'
import { forbidden, guardedConnect, type Resolve } from './connect.js'
import type { Guard } from './guard.js'
import { poolThatFailsAtResets } from './resets.js'

export interface EgressOptions {
  guard: Guard
  connectMs: number
  /** Sockets to one origin. */
  connections: number
  /** Certificates in PEM form that are trusted besides the built-in ones. */
  ca?: string | undefined
  resolve?: Resolve | undefined
  /** URL of an http or https proxy, with its credentials. */
  proxy?: string | undefined
  /** Hosts that are reached without the proxy. */
  noProxy?: readonly string[] | undefined
}

const MAX_HEADER_BYTES = 32 * 1024

export class Egress {
  readonly #guard: Guard
  readonly #straight: Dispatcher
  readonly #proxy: Dispatcher | undefined
  readonly #isException: (url: URL) => boolean

  constructor({ guard, connectMs, connections, ca, resolve, proxy, noProxy = [] }: EgressOptions) {
    // The option replaces the built-in certificates, so they are listed again.
    // Reading the certificates anew would block the process for a tenth of a second for each connection.
    const trusted = ca === undefined ? {} : { secureContext: createSecureContext({ ca: [...rootCertificates, ca] }) }
    const tls = { ...trusted, timeout: connectMs, allowH2: false }
    const pool = {
      connections,
      pipelining: 1,
      allowH2: false,
      maxHeaderSize: MAX_HEADER_BYTES,
      factory: poolThatFailsAtResets,
    }
    this.#guard = guard
    this.#isException = proxyExceptions(noProxy)
    this.#straight = new Agent({ ...pool, connect: guardedConnect({ guard, resolve, tls }) }).compose(refuseUnsendable)
    // `proxyTunnel: false` requests http URLs in absolute form; https always goes through CONNECT.
    if (proxy !== undefined)
      this.#proxy = new ProxyAgent({
        ...pool,
        ...proxyOf(proxy),
        requestTls: tls,
        proxyTls: tls,
        proxyTunnel: false,
      }).compose(refuseUnsendable)
  }

  /** Throws `upstream` for an address that the proxy must not be asked for. */
  to(url: URL): Dispatcher {
    if (!this.#proxy || this.#isException(url)) return this.#straight
    const host = bareHost(url.hostname)
    const literal = isIP(host) === 0 ? (/(?:^|\.)localhost$/.test(host) ? '127.0.0.1' : undefined) : host
    if (literal !== undefined && !this.#guard.allows(literal, host)) throw forbidden(host)
    return this.#proxy
  }

  async close(): Promise<void> {
    await this.#straight.destroy()
    await this.#proxy?.destroy()
  }
}

/** Separates the credentials from the address, since errors may show the address. */
function proxyOf(address: string): { uri: string; token?: string } {
  const { url, authorization } = parseProxy(address)
  return { uri: url.origin, ...(authorization !== undefined && { token: authorization }) }
}
