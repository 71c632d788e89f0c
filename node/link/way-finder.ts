/**
 * Makes the link's connections on the way that worked last. If that fails, the failure is reported at once, so a cut-off node notices it as
 * early as with one way, and the other ways are tried in the background. Only a node that knows no way yet waits for that search.
 */
import type { Socket } from 'node:net'
import { isDeepStrictEqual } from 'node:util'
import type { buildConnector } from 'undici'
import { type ANY_KEY, type PinnedOptions, pinned } from '../../protocol/contract/trust/pinned.js'
import type { NoTunnelError } from '../../protocol/http/tunnel/outer-connection.js'
import { type Tunnels, tunnelsTo } from '../../protocol/http/tunnel/tunnels.js'
import type { ConnectionSettings } from '../../protocol/process/settings.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type OutboundProxy, parseProxy } from '../../protocol/runtime/outbound/proxy.js'
import { openTcp } from '../../protocol/runtime/outbound/sockets.js'
import { firstWay } from './first-way.js'
import { ProxyLogins } from './proxy-logins.js'
import { addressOf, isSameWay, NoWayError, type Way, waysTo } from './ways.js'

export interface KnownWays {
  /** The origins of the primary's ports for nodes, the best one first. Default: the link's own. */
  ports?: readonly string[]
  /** The primary's addresses for clients. */
  tunnels: readonly string[]
  /** The way that worked last. */
  way?: Way | undefined
}

export interface WayFinderOptions {
  settings: ConnectionSettings | undefined
  known?: KnownWays
  nowMs?: () => number
}

type Pin = string | typeof ANY_KEY

const SEARCH_AGAIN_MS = 5_000
/** A node in a tunnel, or at a former address, tries the better ways again after the first time, which doubles up to the second. */
const [FIRST_LOOK_BACK_MS, LONGEST_LOOK_BACK_MS] = [60_000, 3_600_000]
/** A proxy may first have to ask a directory, or wait five seconds for a name server that is down. */
const PROXY_OPEN_MS = 8_000
/** Filters and limits answer with these. Other answers in the primary's place also come when it restarts. */
const FILTERED = [403, 413, 429]
const REFUSAL_KEPT_MS = 3_600_000

export class WayFinder {
  readonly #settings: ConnectionSettings
  readonly #nowMs: () => number
  readonly #tunnels = new Map<string, Tunnels>()
  readonly #logins: ProxyLogins
  #refusal: { error: NoTunnelError; atMs: number } | undefined
  #known: KnownWays
  #failure: NoWayError | undefined
  #search: Promise<unknown> | undefined
  #searchedMs = Number.NEGATIVE_INFINITY
  #lookBackMs = FIRST_LOOK_BACK_MS
  #isClosed = false
  /** Called when another way than before has worked. */
  onLearned: () => void = () => undefined
  /** Called when a search has failed for other reasons than the one before. */
  onFailure: (failure: NoWayError) => void = () => undefined
  /** Called when `refusal` has appeared. */
  onRefusal: (refusal: NoTunnelError) => void = () => undefined

  constructor({
    settings = { kind: 'auto' },
    known = { tunnels: [] },
    nowMs = () => performance.now(),
  }: WayFinderOptions) {
    this.#settings = settings
    this.#known = known
    this.#nowMs = nowMs
    this.#logins = new ProxyLogins(nowMs)
  }

  get known(): KnownWays {
    return this.#known
  }

  /** Why the last search found no way; undefined once a connection has succeeded. */
  get failure(): NoWayError | undefined {
    return this.#failure
  }

  /** The answer with which a filter or a limit has ended an open tunnel within the last hour. */
  get refusal(): NoTunnelError | undefined {
    return this.#refusal && this.#nowMs() - this.#refusal.atMs < REFUSAL_KEPT_MS ? this.#refusal.error : undefined
  }

  /** Replaces the addresses. New ones are tried at the next opportunity. */
  learn(addresses: Omit<KnownWays, 'way'>): void {
    const known = { ...this.#known, ...addresses }
    if (isDeepStrictEqual(known, this.#known)) return
    this.#known = known
    this.#searchedMs = Number.NEGATIVE_INFINITY
    this.#lookBackMs = FIRST_LOOK_BACK_MS / 2
  }

  /** Like `pinned`. */
  connector(pin: string, options: PinnedOptions = {}): buildConnector.connector {
    return (target, callback) => {
      this.#connect(portOf(target), pin, options).then(
        (socket) => callback(null, socket),
        // The link would show Cairn's own errors to clients, and these name the proxy.
        (cause) => callback(cause instanceof RegistryError ? new Error('no way leads there', { cause }) : cause, null),
      )
    }
  }

  /** A connector that takes only this way. */
  connectorOn(way: Way, port: URL, pin: Pin, options: PinnedOptions = {}): buildConnector.connector {
    const { tunnel, isProxied } = way
    const throughProxy = (signal: AbortSignal) => {
      const [target, proxy] = [new URL(way.port ?? port), this.#proxyOf(way)]
      return this.#attempt(target, proxy, () => openTcp(target, proxy, signal))
    }
    const inTunnel = (url: string) => async (signal: AbortSignal) => this.#tunnelsTo(url, way).open(signal)
    return pinned(pin, {
      ...options,
      open: tunnel === undefined ? (isProxied ? throughProxy : undefined) : inTunnel(tunnel),
      openMs: isProxied ? PROXY_OPEN_MS : undefined,
    })
  }

  /** The way that worked last comes first. An address that the primary has stopped naming still counts while it works. */
  waysTo(port: URL): Way[] {
    const { way } = this.#known
    return this.#bestFirst(port).toSorted((a, b) => Number(isSameWay(b, way)) - Number(isSameWay(a, way)))
  }

  #bestFirst(port: URL): Way[] {
    const { ports = [port.origin], tunnels, way } = this.#known
    const plus = (all: readonly string[], used: string | undefined) => [...new Set(used ? [...all, used] : all)]
    return waysTo(port, plus(tunnels, way?.tunnel), this.#settings, plus(ports, way?.port))
  }

  /** Tries all ways now, and takes the one that works. Throws `NoWayError`. */
  async find(port: URL, pin: string): Promise<Way> {
    const { way, result } = await this.#searchAmong(this.waysTo(port), port, pin)
    result.destroy()
    return way
  }

  warmUp(): void {
    this.#tunnels.get(keyOf(this.#known.way))?.warmUp()
  }

  renew(): void {
    for (const tunnels of this.#tunnels.values()) tunnels.renew()
  }

  close(): void {
    this.#isClosed = true
    for (const tunnels of this.#tunnels.values()) tunnels.close()
  }

  async #connect(port: URL, pin: string, options: PinnedOptions): Promise<Socket> {
    const knownWay = () => this.waysTo(port).find((way) => isSameWay(way, this.#known.way))
    if (!knownWay() && this.#search) await this.#search
    const [way, ways] = [knownWay(), this.waysTo(port)]
    if (!way) return (await this.#searchAmong(ways, port, pin, options)).result
    try {
      const socket = await this.#socketOn(way, port, pin, options)
      this.#failure = undefined
      this.lookBack(port, pin)
      return socket
    } catch (error) {
      if (ways.length === 1) this.#fail(new NoWayError(port.origin, [{ way, error }], { settings: this.#settings }))
      else if (this.#isDue(SEARCH_AGAIN_MS)) this.find(port, pin).catch(() => undefined)
      throw error
    }
  }

  /** Tries the addresses that are better than the one in use, in the background, if that is due. */
  lookBack(port: URL, pin: string): void {
    const { way: used } = this.#known
    if (!used || !this.#isDue(this.#lookBackMs)) return
    const ways = this.#bestFirst(port)
    const addresses = ways.map((way) => addressOf(way, port.origin))
    const rankOf = (way: Way) => addresses.indexOf(addressOf(way, port.origin))
    const better = ways.filter((way) => rankOf(way) < rankOf(used))
    if (better.length === 0) return
    this.#searchedMs = this.#nowMs()
    this.#lookBackMs = Math.min(2 * this.#lookBackMs, LONGEST_LOOK_BACK_MS)
    this.#firstAmong(better, port, pin, {}).then(
      ({ result }) => result.destroy(),
      () => undefined,
    )
  }

  #isDue(pauseMs: number): boolean {
    return !this.#search && !this.#isClosed && this.#nowMs() - this.#searchedMs >= pauseMs
  }

  async #searchAmong(ways: Way[], port: URL, pin: string, options: PinnedOptions = {}) {
    const search = this.#firstAmong(ways, port, pin, options)
    this.#search = search
    try {
      return await search
    } catch (error) {
      if (!(error instanceof NoWayError)) throw error
      const failure = new NoWayError(port.origin, error.failed, {
        best: this.#known.ports?.[0],
        settings: this.#settings,
      })
      this.#fail(failure)
      throw failure
    } finally {
      this.#search = undefined
      this.#searchedMs = this.#nowMs()
    }
  }

  async #firstAmong(ways: Way[], port: URL, pin: string, options: PinnedOptions) {
    const attempt = (way: Way) => this.#socketOn(way, port, pin, options)
    const found = await firstWay(port, ways, { attempt, discard: (socket) => socket.destroy() })
    this.#failure = undefined
    if (!isSameWay(found.way, this.#known.way) && !this.#isClosed) {
      this.#known = { ...this.#known, way: found.way }
      this.#lookBackMs = FIRST_LOOK_BACK_MS
      this.onLearned()
    }
    return found
  }

  #fail(failure: NoWayError): void {
    const isNew = failure.message !== this.#failure?.message
    this.#failure = failure
    if (isNew && !this.#isClosed) this.onFailure(failure)
  }

  #socketOn(way: Way, own: URL, pin: string, options: PinnedOptions): Promise<Socket> {
    const port = new URL(way.port ?? own)
    const target = {
      host: port.host,
      hostname: port.hostname.replace(/^\[|\]$/g, ''),
      port: port.port,
      protocol: 'https:',
    }
    return new Promise((resolve, reject) => {
      if (this.#isClosed) throw new Error('the link is closed')
      this.connectorOn(way, port, pin, options)(target, (error, socket) => (error ? reject(error) : resolve(socket)))
    })
  }

  #tunnelsTo(url: string, way: Way): Tunnels {
    const key = keyOf(way)
    const [target, proxy] = [new URL(url), this.#proxyOf(way)]
    const tunnels =
      this.#tunnels.get(key) ??
      tunnelsTo(target, proxy, {
        attempt: (open) => this.#attempt(target, proxy, open),
        onRefusal: (error) => this.#noteRefusal(error),
      })
    this.#tunnels.set(key, tunnels)
    return tunnels
  }

  #attempt(target: URL, proxy: OutboundProxy | undefined, open: () => Promise<Socket>): Promise<Socket> {
    return proxy?.authorization === undefined ? open() : this.#logins.attempt(target, open)
  }

  #noteRefusal(error: NoTunnelError): void {
    if (!FILTERED.includes(error.status)) return
    const isNew = this.refusal === undefined
    this.#refusal = { error, atMs: this.#nowMs() }
    if (isNew) this.onRefusal(error)
  }

  #proxyOf({ isProxied }: Way) {
    return isProxied ? parseProxy(this.#settings.proxy ?? '', 'HTTPS_PROXY') : undefined
  }
}

function keyOf(way: Way | undefined): string {
  return `${way?.tunnel} ${way?.isProxied}`
}

function portOf({ hostname, port }: buildConnector.Options): URL {
  return new URL(`https://${hostname.includes(':') ? `[${hostname}]` : hostname}:${port || 443}`)
}
