/** The link to the primary, and the counts of the bytes that come over it. */

import { type NodeProcessParts, nodeFeature } from '../feature.js'
import { LinkBytes } from './bytes.js'
import type { PrimaryLink } from './link.js'
import { RoundTrip } from './round-trip.js'

export interface LinkParts {
  link: PrimaryLink
  roundTrip: RoundTrip
  /** The sources of blobs that come from the primary, for clients and for guesses. */
  primaryBytes: LinkBytes
  guessedBytes: LinkBytes
  /** Counts the bytes that reach the node past the mesh, which counts all others. */
  relayed: { fromPrimary: number; fromUpstreams: number }
}

export const linkFeature = nodeFeature({
  open: ({ own, life }: NodeProcessParts): LinkParts => {
    const link = own.link()
    life.onClose(() => link.close())
    return {
      link,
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
  health: ({ link, roundTrip }) => ({
    primary: link.reachable ? 'reachable' : 'unreachable',
    round_trip_ms: roundTrip.ms === undefined ? null : Math.round(roundTrip.ms),
    clock_skew_seconds: Math.round(link.skewMs / 1000),
  }),
})
