/** The ways on which a node may reach its primary, in the order in which it tries them. */
import { isIP } from 'node:net'
import { z } from 'zod'
import { rankOf, WAY_FAULTS, type WayFault, wayFaultOf } from '../../protocol/process/doctor/way-faults.js'
import type { ConnectionSettings } from '../../protocol/process/settings.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { bareHost, proxyExceptions } from '../../protocol/runtime/outbound/no-proxy.js'

export const waySchema = z.object({
  /** The primary's address for clients, at which tunnels are opened. Absent: the way leads to its port for nodes. */
  tunnel: z.url().optional(),
  isProxied: z.boolean(),
})
export type Way = z.infer<typeof waySchema>

export const DIRECT: Way = { isProxied: false }

/** A message names this many further ways. */
const MOST_NAMED = 2
/** A proxy would take these for its own machine. */
const isThisMachine = proxyExceptions(['localhost', '127.0.0.0/8', '::1'])

/** `port`: the primary's port for nodes. `known`: its addresses for clients, as far as it has told them. */
export function waysTo(port: URL, known: readonly string[], settings: ConnectionSettings): Way[] {
  const { kind, proxy, noProxy = [], tunnelUrl } = settings
  if (kind === 'direct') return [DIRECT]
  const tunnels = tunnelUrl === undefined ? (known.length > 0 ? known : guessedTunnels(port)) : [tunnelUrl]
  const plain = [...(kind === 'tunnel' ? [] : [DIRECT]), ...tunnels.map((tunnel) => ({ tunnel, isProxied: false }))]
  const proxied = (way: Way): Way => ({ ...way, isProxied: true })
  if (kind === 'proxy') return plain.map(proxied)
  const needsProxy = ({ tunnel = port.href }: Way) =>
    proxy !== undefined && !isThisMachine(new URL(tunnel)) && !proxyExceptions(noProxy)(new URL(tunnel))
  const asSet = plain.map((way) => (needsProxy(way) ? proxied(way) : way))
  // Earlier versions ignored HTTPS_PROXY, so a machine may have one that does not lead to the primary.
  return kind === 'auto' ? [...asSet, ...plain.filter(needsProxy)] : asSet
}

/** An old join token and CAIRN_FLEET_URL name only the port for nodes. Clients usually reach the primary under the same name. */
function guessedTunnels(port: URL): string[] {
  return isThisMachine(port) || isIP(bareHost(port.hostname)) !== 0 ? [] : [`https://${port.hostname}`]
}

export function isSameWay(a: Way, b: Way | undefined): boolean {
  return a.tunnel === b?.tunnel && a.isProxied === b?.isProxied
}

export function wayName({ tunnel, isProxied }: Way): string {
  if (tunnel === undefined) return isProxied ? 'proxy' : 'direct'
  return isProxied ? 'tunnel through proxy' : 'tunnel'
}

/** The sentence for a way that works. `port`: the address of the port for nodes. */
export function workingText(way: Way, port: string): string {
  return `The primary answers at ${way.tunnel ?? port}${mannerOf(way)}`
}

export interface FailedWay {
  way: Way
  error: unknown
}

/** No way leads to the primary. The message is for the operator, and names the ways with the most telling faults. */
export class NoWayError extends RegistryError {
  readonly failed: readonly FailedWay[]
  /** The most telling failure. */
  readonly first: FailedWay & WayFault

  constructor(port: string, failed: readonly FailedWay[]) {
    const faults = failed.map((one) => ({ ...one, ...wayFaultOf(one.error) }))
    faults.sort((a, b) => expectedness(a.way) - expectedness(b.way) || rankOf(a) - rankOf(b))
    const [first = NO_TUNNEL_URL, ...others] = faults
    const also = others
      .slice(0, MOST_NAMED)
      .map(({ way, detail }) => `. Nor at ${way.tunnel ?? port}${mannerOf(way)} (${detail})`)
    const text = `The primary at ${first.way.tunnel ?? port} cannot be reached${mannerOf(first.way)} (${first.detail})`
    super('unavailable', text + also.join(''), { code: 'cut_off', manualPage: 'nodes/networks' })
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

function mannerOf({ tunnel, isProxied }: Way): string {
  return `${tunnel === undefined ? '' : ' in a tunnel'}${isProxied ? ' through the proxy' : ''}`
}

/** Where there is a proxy, it is no surprise that it refuses the port for nodes, and even less that ways past it fail. */
function expectedness({ tunnel, isProxied }: Way): number {
  return isProxied ? (tunnel === undefined ? 1 : 0) : 2
}
