/** The bytes of files that a node has sent and received, as its heartbeats report them. */
import { z } from 'zod'

const bytes = z.number().nonnegative()

export const nodeTrafficSchema = z.object({
  toClients: bytes,
  toPeers: bytes,
  fromPrimary: bytes,
  /** Files that the primary passed on while it fetched them from an upstream. */
  fromUpstreams: bytes,
  fromPeers: bytes,
  /** What patches gave, and their own size, which the sums above include. Earlier versions have neither. */
  rebuilt: bytes.default(0),
  patches: bytes.default(0),
})

export const recentTrafficSchema = nodeTrafficSchema.extend({ since: z.iso.datetime() })

export type NodeTraffic = z.output<typeof nodeTrafficSchema>
export type RecentTraffic = z.output<typeof recentTrafficSchema>
