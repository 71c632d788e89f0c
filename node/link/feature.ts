/** The link to the primary, and the counts of the bytes that come over it. */

import { addressTag } from '../../protocol/contract/wire/primary-address.js'
import { ok, warning } from '../../protocol/process/doctor/examine.js'
import type { AddressProblem } from '../../protocol/process/doctor/moved-primary.js'
import { refusedTunnel } from '../../protocol/process/doctor/way-faults.js'
import { errorFields } from '../../protocol/process/observe/log.js'
import { SerialQueue } from '../../protocol/runtime/turn.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import { LinkBytes } from './bytes.js'
import { checkWays } from './check-ways.js'
import { readKnownWays, saveKnownWays } from './known-ways.js'
import type { PrimaryLink } from './link.js'
import type { PrimaryAddresses } from './primary-addresses.js'
import { RoundTrip } from './round-trip.js'
import { WayFinder } from './way-finder.js'
import { wayName, workingText } from './ways.js'

export interface LinkParts {
  link: PrimaryLink
  primaryAddresses: PrimaryAddresses
  roundTrip: RoundTrip
  /** The sources of blobs that come from the primary, for clients and for guesses. */
  primaryBytes: LinkBytes
  guessedBytes: LinkBytes
  /** Counts the bytes that reach the node past the mesh, which counts all others. */
  relayed: { fromPrimary: number; fromUpstreams: number }
}

export const linkFeature = nodeFeature({
  open: async (parts: NodeProcessParts): Promise<LinkParts> => {
    const link = await openLink(parts)
    return {
      link,
      primaryAddresses: parts.own.primaryAddresses,
      roundTrip: new RoundTrip(link),
      primaryBytes: new LinkBytes(link),
      guessedBytes: new LinkBytes(link, true),
      relayed: { fromPrimary: 0, fromUpstreams: 0 },
    }
  },
  observe: ({ link, primaryBytes, guessedBytes, relayed }, metrics) => {
    metrics.gauge('cairn_primary_reachable', '1 while the primary can be reached.', () => Number(link.reachable))
    metrics.gauge(
      'cairn_primary_received_bytes_total',
      'Bytes of blobs that the primary sent.',
      () => primaryBytes.received + guessedBytes.received,
    )
    metrics.gauge(
      'cairn_arriving_received_bytes_total',
      'Bytes that the primary passed on while they came from an upstream.',
      () => relayed.fromUpstreams,
    )
  },
  checks: ({ link, own }: NodeProcessParts & LinkParts) => ({
    network: async () => {
      const { url, pin } = own.current
      const { way } = link.ways.known
      const found = link.reachable && way ? [ok(workingText(way, url))] : await checkWays(link.ways, url, pin, warning)
      return [...found, ...own.primaryAddresses.diagnoses]
    },
  }),
  status: (parts) => ({ addressTag: addressTag(parts.primaryAddresses.signed), addressProblem: addressProblem(parts) }),
  health: ({ link, roundTrip, primaryAddresses }) => ({
    primary: link.reachable ? 'reachable' : 'unreachable',
    connection: link.ways.known.way && wayName(link.ways.known.way),
    connection_fault: link.reachable ? undefined : link.ways.failure?.first.kind,
    tunnel_refusal: link.ways.refusal?.status,
    address_problem: link.reachable ? addressProblem({ link, primaryAddresses }) : undefined,
    round_trip_ms: roundTrip.ms === undefined ? null : Math.round(roundTrip.ms),
    clock_skew_seconds: Math.round(link.skewMs / 1000),
  }),
})

async function openLink({ settings, own, log, life }: NodeProcessParts): Promise<PrimaryLink> {
  const { primaryAddresses: addresses, current: self } = own
  for (const { text, remedy } of addresses.diagnoses) log.warn({ reason: text, remedy }, 'a setting is ignored')
  const ways = new WayFinder({ settings: settings.connection, known: await readKnownWays(settings.data, addresses) })
  const link = own.link(ways)
  const writes = new SerialQueue()
  life.onClose(() => writes.run(async () => undefined))
  life.onClose(() => link.close())
  addresses.onChange = () => {
    ways.learn(addresses.all(ways.known.way))
    ways.lookBack(new URL(self.url), self.pin)
  }
  ways.onLearned = () => {
    log.info({ way: ways.known.way }, 'this node takes another way to the primary')
    ways.learn(addresses.all(ways.known.way))
    if (link.reachable) {
      link.renewConnections()
      link.onLoss()
    }
    writes
      .run(() => saveKnownWays(settings.data, ways.known))
      .catch((error: unknown) => log.warn(errorFields(error), 'the way to the primary was not saved'))
  }
  ways.onFailure = ({ message, remedy }) => log.warn({ reason: message, remedy }, 'no way leads to the primary')
  ways.onRefusal = ({ status }) => {
    const { text, remedy } = refusedTunnel(status)
    log.warn({ reason: text, remedy }, 'a tunnel was refused')
  }
  return link
}

function addressProblem({
  link,
  primaryAddresses,
}: Pick<LinkParts, 'link' | 'primaryAddresses'>): AddressProblem | undefined {
  const { way } = link.ways.known
  return way && primaryAddresses.problemOf(way)
}
