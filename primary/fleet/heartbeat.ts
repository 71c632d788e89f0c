/** The heartbeat: what a node reports every few seconds, and what the primary's list of members answers. */

import { z } from 'zod'
import { contradictionShape } from '../../protocol/contract/log/contradiction.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import { nodeHistorySchema } from '../../protocol/contract/wire/node-history.js'
import { recentTrafficSchema } from '../../protocol/contract/wire/node-traffic.js'
import { type SyncPolicy, syncShortageSchema } from '../../protocol/contract/wire/sync-policy.js'
import { neighboursSchema } from '../../protocol/process/doctor/connections.js'
import { addressProblemSchema } from '../../protocol/process/doctor/moved-primary.js'
import { TRAFFIC_SOURCES } from '../../protocol/process/observe/traffic.js'
import { LONGEST_REFUSED_NAME, STOPPING } from '../../protocol/registry/rules/refusal-tally.js'

export interface FleetMembers {
  redeem(secret: string, node: { name: string; peer: string; publicKey: string }): Promise<NodeRecord>
  heartbeat(node: NodeRecord, status: Heartbeat, request: { remote: string }): Promise<void>
  /** Addresses of the other members that a node in this place should know, as far as they reported recently. */
  peers(of: string, place: Pick<Heartbeat, 'site' | 'region' | 'hub'>): Promise<PeerAddress[]>
  /** The time that a node should wait after this heartbeat. */
  pauseMs(status: Pick<Heartbeat, 'hasMoreDownloads'>): number
  syncOrders(id: string): Promise<SyncOrders>
}

/** Room for 1,000 downloads with the longest paths. A node repeats a heartbeat that was refused, so it would never be heard again. */
export const MAX_HEARTBEAT_BYTES = 5 * 1024 * 1024

const downloader = z.object({ user: z.string().max(256), address: z.string().max(64), atMs: z.number().optional() })

export const heartbeatSchema = z.object({
  position: z.object({ epoch: z.number().int().nonnegative(), number: z.number().int().nonnegative() }),
  /** The node reads the records of packages here, because it has not loaded them yet. */
  isBorrowing: z.boolean().optional(),
  /** The node's disk is full, read-only or failing. Older nodes do not tell. */
  refusesWrites: z.boolean().optional(),
  /** Multiaddrs without the peer id. */
  addresses: z.array(z.string().max(256)).max(32),
  url: z.string().max(256),
  /** All public URLs of the node. Older nodes send none. */
  urls: z.array(z.string().max(256)).max(32).optional().catch(undefined),
  cache: z.object({ used: z.number().nonnegative(), limit: z.number().nonnegative() }),
  /** Set while the node's sync policies want more than its cache holds. Older nodes do not tell. */
  syncShortage: syncShortageSchema.optional().catch(undefined),
  syncFailures: z.number().int().nonnegative().optional().catch(undefined),
  syncIncomplete: z.number().int().nonnegative().optional().catch(undefined),
  peers: z.number().int().nonnegative(),
  /** Older nodes do not tell. */
  neighbours: neighboursSchema.optional().catch(undefined),
  version: z.string().max(64),
  /** What the node can do. Read it with `capabilityOf` (wire/capability.ts). */
  capability: z.int().positive().optional(),
  /** The time of the node's own clock, in milliseconds since 1970. It helps to judge a leap of the primary's. */
  clockMs: z.number().optional(),
  region: z.string().max(256).optional(),
  /** Whether the node is a hub of its region. */
  hub: z.boolean().optional(),
  site: z.string().max(256).optional(),
  /** Some of the peers that the node is connected to, with the round trip where it is known. */
  links: z
    .array(z.object({ node: z.string().max(64), rttMs: z.number().nonnegative().optional() }))
    .max(64)
    .optional(),
  /** Bytes of blobs since the node started. */
  traffic: z
    .object({
      fromPrimary: z.number().nonnegative(),
      fromPeers: z.number().nonnegative(),
      toPeers: z.number().nonnegative(),
      /** Older nodes do not tell. */
      toClients: z.number().nonnegative().optional(),
    })
    .optional(),
  /** Older nodes send none. Wrong statistics are no reason to refuse a heartbeat. */
  recentTraffic: recentTrafficSchema.optional().catch(undefined),
  /** Older nodes send none. A report that is refused is lost, but the heartbeat counts. */
  history: nodeHistorySchema.optional().catch(undefined),
  /** Random id of this start of the node (clone-detector.ts). Older nodes send none. */
  start: z.string().max(64).optional(),
  /** The tag of the list of peers that the node has. Older nodes send none, and always get the list. */
  peersTag: z.string().max(64).optional(),
  /** The tag of the primary's address that the node has (wire/primary-address.ts). Older nodes send none, and get no address. */
  addressTag: z.string().max(64).optional(),
  /** Set while the node reaches the primary only at another address than it should. */
  addressProblem: addressProblemSchema.optional().catch(undefined),
  /** Set when the node has found a contradiction in the signed log, and rejects it since. */
  contradiction: contradictionShape.optional(),
  /** The node's signature on the checkpoint that the last reply proposed (witnesses.ts). */
  cosignature: z.string().max(1024).optional(),
  /** Downloads since the last heartbeat. */
  downloads: z
    .array(
      z.object({ scope: z.string(), path: z.string(), count: z.number().int().positive(), by: downloader.optional() }),
    )
    .max(1000),
  /** Files that clients did not download again because their copy is the current one. Older nodes send none. */
  confirmed: z
    .array(z.object({ scope: z.string(), path: z.string() }))
    .max(1000)
    .default([]),
  /** What guards refused since the last heartbeat. Older nodes send none, and newer ones may know more rules. */
  refused: z
    .array(
      z.object({
        scope: z.string().max(64),
        rule: z.enum(STOPPING).optional().catch(undefined),
        package: z.string().max(LONGEST_REFUSED_NAME),
        version: z.string().max(LONGEST_REFUSED_NAME),
        count: z.int32().positive(),
      }),
    )
    .max(1000)
    .optional(),
  /** What the node sent to clients since the last heartbeat. Older nodes send none. */
  served: z
    .array(
      z.object({
        source: z.enum(TRAFFIC_SOURCES),
        files: z.number().int().nonnegative(),
        bytes: z.number().int().nonnegative(),
      }),
    )
    .max(TRAFFIC_SOURCES.length)
    .default([]),
  /** The node has more downloads to report than fit into one heartbeat. */
  hasMoreDownloads: z.boolean().default(false),
  /** Last uses of tokens since the last heartbeat. Older nodes send none. */
  tokenUses: z
    .array(z.object({ id: z.string().max(64), at: z.iso.datetime(), remote: z.string().max(64) }))
    .max(1000)
    .default([]),
})
export type Heartbeat = z.infer<typeof heartbeatSchema>

export interface PeerAddress {
  node: string
  peer: string
  addresses: string[]
  /** The peer is at the site of the node that gets this list. */
  near?: boolean
  hub?: boolean
}

export interface SyncOrders {
  policies: SyncPolicy[]
  /** When an administrator last asked the node to apply its sync policies at once. ISO 8601. */
  syncRequestedAt: string | undefined
}
