/**
 * The network of the bench `office`. Each site is one host behind a router:
 *
 *     office ══ line ══ primary ══ line ══ other office
 *        └── upstreams ────┘
 *
 * The two offices reach each other through the primary's router. The upstreams have the same address in every run, so lock files and
 * recorded documents can name it.
 */
import { type LineEnd, type LinePlan, newLine, newRouter, type WideLine } from '../rig/lines.js'
import { ip, type NetworkHost, newHost, withSpaces } from '../rig/network.js'
import type { Rig } from '../rig/rig.js'

export interface OfficeSite {
  host: NetworkHost
  /** The line to the primary. */
  line: WideLine
}

export interface OfficeNetwork {
  primary: NetworkHost
  upstreams: NetworkHost
  offices: [OfficeSite, OfficeSite]
  /** The line from the first office to the upstreams. */
  internet: WideLine
}

export const UPSTREAM_ADDRESS = '10.110.0.1'
export const OFFICE_MBIT = 50
const PRIMARY_MBIT = 500
const LAN_MBIT = 10_000
const UPSTREAM_DELAY_MS = 10

/** Returns the reason as `missing` if the network cannot be made here. */
export function officeNetwork(
  rig: Rig,
  { roundTripMs, loss }: { roundTripMs: number; loss: number },
): Promise<OfficeNetwork | { missing: string }> {
  return withSpaces(rig, async (spaces) => {
    const site = async (at: number, net: string): Promise<LineEnd & { host: NetworkHost }> => {
      const space = await newRouter(rig, `${spaces.space}-router${at}`, net)
      const gateway = `${net}.254`
      const host = await newHost(spaces, { at, lan: space, address: `${net}.${at}`, gateway, mbit: LAN_MBIT })
      // CUBIC is Linux's default. Figures would otherwise depend on this machine's choice.
      await ip(`${spaces.space}-${at}`, `route replace default via ${gateway} congctl cubic`)
      // Only the bench may use the unshaped network: a node must not find a short cut to the primary there.
      await ip(spaces.space, `link set side-${at} type bridge_slave isolated on`)
      return { space, subnet: `${net}.0/24`, host }
    }
    const upstreams = await site(1, '10.110.0')
    const primary = await site(2, '10.111.0')
    const [first, second] = [await site(3, '10.112.0'), await site(4, '10.113.0')]
    const far: LinePlan = { mbit: OFFICE_MBIT, delayMs: roundTripMs / 2, loss }
    const connected = async (office: typeof first): Promise<OfficeSite> => ({
      host: office.host,
      line: await newLine(rig, { space: primary.space }, office, far),
    })
    await newLine(rig, upstreams, primary, { mbit: PRIMARY_MBIT, delayMs: UPSTREAM_DELAY_MS })
    return {
      primary: primary.host,
      upstreams: upstreams.host,
      offices: [await connected(first), await connected(second)],
      internet: await newLine(rig, upstreams, first, { mbit: OFFICE_MBIT, delayMs: UPSTREAM_DELAY_MS }),
    }
  })
}
