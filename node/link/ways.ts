/** The ways on which a node may reach its primary, in the order in which it tries them. */
import { isIP } from 'node:net'
import { z } from 'zod'
import {
  rankOf,
  WAY_FAULTS,
  type WayFault,
  type WayFaultKind,
  wayFaultOf,
} from '../../protocol/process/doctor/way-faults.js'
import type { ConnectionSettings } from '../../protocol/process/settings.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { bareHost, proxyExceptions } from '../../protocol/runtime/outbound/no-proxy.js'

export const waySchema = z.object({
  /** The primary's address for clients, at which tunnels are opened. Absent: the way leads to its port for nodes. */
  tunnel: z.url().optional(),
  /** The primary's port for nodes, if that is another one than the link's own, at which the node has joined. */
  port: z.url().optional(),
  isProxied: z.boolean(),
})
export type Way = z.infer<typeof waySchema>

export const DIRECT: Way = { isProxied: false }

/** A message names this many further ways. */
const MOST_NAMED = 2
/** A network that lets traffic out only through its proxy causes these faults. */
const BEHIND_PROXY: readonly WayFaultKind[] = ['dns', 'closed', 'no_family']
/** A proxy would take these for its own machine. */
const isThisMachine = proxyExceptions(['localhost', '127.0.0.0/8', '::1'])

/** `port`: the link's own port for nodes. `known`: the primary's addresses for clients. `ports`: all ports for nodes, the best one first. */
export function waysTo(
  port: URL,
  known: readonly string[],
  settings: ConnectionSettings,
  ports: readonly string[] = [port.origin],
): Way[] {
  const { kind, proxy, noProxy = [], tunnelUrl } = settings
  const direct = ports.map((one): Way => (one === port.origin ? DIRECT : { ...DIRECT, port: one }))
  if (kind === 'direct') return direct
  // The known tunnels may be older than a new port that a setting names.
  const guessed = known.length === 0 ? ports : ports.slice(0, 1).filter((one) => one !== port.origin)
  const tunnels = tunnelUrl === undefined ? [...new Set([...known, ...guessed.flatMap(guessedTunnels)])] : [tunnelUrl]
  const plain = [...(kind === 'tunnel' ? [] : direct), ...tunnels.map((tunnel) => ({ tunnel, isProxied: false }))]
  const proxied = (way: Way): Way => ({ ...way, isProxied: true })
  if (kind === 'proxy') return plain.map(proxied)
  const needsProxy = (way: Way) => {
    const url = new URL(addressOf(way, port.origin))
    return proxy !== undefined && !isThisMachine(url) && !proxyExceptions(noProxy)(url)
  }
  const asSet = plain.map((way) => (needsProxy(way) ? proxied(way) : way))
  // Earlier versions ignored HTTPS_PROXY, so a machine may have one that does not lead to the primary.
  return kind === 'auto' ? [...asSet, ...plain.filter(needsProxy)] : asSet
}

/** An old join token and CAIRN_FLEET_URL name only the port for nodes. Clients usually reach the primary under the same name. */
function guessedTunnels(origin: string): string[] {
  const port = new URL(origin)
  return isThisMachine(port) || isIP(bareHost(port.hostname)) !== 0 ? [] : [`https://${port.hostname}`]
}

/** Where a way leads. `port`: the link's own port for nodes. */
export function addressOf(way: Way, port: string): string {
  return way.tunnel ?? way.port ?? port
}

export function isSameWay(a: Way, b: Way | undefined): boolean {
  return a.tunnel === b?.tunnel && a.port === b?.port && a.isProxied === b?.isProxied
}

export function wayName({ tunnel, isProxied }: Way): string {
  if (tunnel === undefined) return isProxied ? 'proxy' : 'direct'
  return isProxied ? 'tunnel through proxy' : 'tunnel'
}

/** The sentence for a way that works. `port`: the address of the port for nodes. */
export function workingText(way: Way, port: string): string {
  return `The primary answers at ${addressOf(way, port)}${mannerOf(way)}`
}

export interface FailedWay {
  way: Way
  error: unknown
}

export interface FailedSearch {
  /** The port for nodes that should work. A former one may belong to another server by now, which tells nothing. */
  best?: string | undefined
  settings?: ConnectionSettings
}

/** No way leads to the primary. The message is for the operator, and names the ways with the most telling faults. */
export class NoWayError extends RegistryError {
  readonly failed: readonly FailedWay[]
  /** The most telling failure. */
  readonly first: FailedWay & WayFault

  constructor(port: string, failed: readonly FailedWay[], { best = port, settings }: FailedSearch = {}) {
    const lesser = (way: Way) => Number(way.tunnel === undefined && addressOf(way, port) !== best)
    const faults = failed.map((one) => ({ ...one, ...wayFaultOf(one.error) }))
    faults.sort(
      (a, b) => expectedness(a.way) - expectedness(b.way) || lesser(a.way) - lesser(b.way) || rankOf(a) - rankOf(b),
    )
    const [first = NO_TUNNEL_URL, ...others] = faults
    const also = others
      .slice(0, MOST_NAMED)
      .map(({ way, detail }) => `. Nor at ${addressOf(way, port)}${mannerOf(way)} (${detail})`)
    const text = `The primary at ${addressOf(first.way, port)} cannot be reached${mannerOf(first.way)} (${first.detail})`
    const isWalledIn = !first.way.isProxied && BEHIND_PROXY.includes(first.kind)
    const unused = isWalledIn && settings && whyNotProxied(new URL(addressOf(first.way, port)), settings)
    super('unavailable', `${text}${unused ? `. No proxy was tried, because ${unused}` : ''}${also.join('')}`, {
      code: 'cut_off',
      manualPage: 'nodes/networks',
    })
    this.failed = failed
    this.first = first
  }

  get remedy(): string {
    return WAY_FAULTS[this.first.kind].remedy
  }
}

const NO_TUNNEL_URL = {
  way: DIRECT,
  error: undefined,
  kind: 'no_address',
  detail: 'CAIRN_CONNECTION is tunnel, but no https address is known for one',
} as const

/** undefined: no proxy is named, or none would help. */
function whyNotProxied(url: URL, { kind, proxy, ignoredProxy }: ConnectionSettings): string | undefined {
  if (isThisMachine(url) || (proxy ?? ignoredProxy) === undefined) return undefined
  if (kind === 'direct') return 'CAIRN_CONNECTION is direct'
  if (proxy === undefined) return `${ignoredProxy} names no HTTP proxy, and Cairn does not speak SOCKS`
  return 'NO_PROXY or CAIRN_NO_PROXY covers this address'
}

function mannerOf({ tunnel, isProxied }: Way): string {
  return `${tunnel === undefined ? '' : ' in a tunnel'}${isProxied ? ' through the proxy' : ''}`
}

/** Where there is a proxy, it is no surprise that it refuses the port for nodes, and even less that ways past it fail. */
function expectedness({ tunnel, isProxied }: Way): number {
  return isProxied ? (tunnel === undefined ? 1 : 0) : 2
}
