/**
 * Heartbeats: every few seconds (less often in a large fleet, as the primary decides) the node reports its status and receives the
 * addresses of its peers, its sync policies, and when needed a new certificate. While the primary is away, the node uses what it received
 * last.
 */

import { randomUUID } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import type { Contradiction } from '../../protocol/contract/log/contradiction.js'
import type { Position } from '../../protocol/contract/records/changes.js'
import { CAPABILITY } from '../../protocol/contract/wire/capability.js'
import { NODE_REVOKED } from '../../protocol/contract/wire/identity.js'
import type { RecentTraffic } from '../../protocol/contract/wire/node-traffic.js'
import { signedAddressSchema } from '../../protocol/contract/wire/primary-address.js'
import { type SyncShortage, syncPolicySchema } from '../../protocol/contract/wire/sync-policy.js'
import type { NeighbourCounts } from '../../protocol/process/doctor/connections.js'
import type { AddressProblem } from '../../protocol/process/doctor/moved-primary.js'
import type { DownloadCount, DownloadTally } from '../../protocol/process/observe/tally.js'
import type { TrafficTally } from '../../protocol/process/observe/traffic.js'
import type { TokenUses } from '../../protocol/registry/access/uses.js'
import type { RefusalTally } from '../../protocol/registry/rules/refusal-tally.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Periodic } from '../../protocol/runtime/periodic.js'
import { ifRefused } from '../disk/disk-refusal.js'
import { machineDisk } from '../disk/machine-disk.js'
import type { PrimaryLink } from '../link/link.js'
import type { NodeRemoval } from '../membership/removal.js'
import type { UnreportedHistory } from '../traffic/unreported-history.js'

const replySchema = z.object({
  /** The primary's address, unless the node has sent its tag. Older primaries name none. */
  address: signedAddressSchema.optional().catch(undefined),
  peers: z.array(
    z.object({
      node: z.string(),
      peer: z.string(),
      addresses: z.array(z.string()),
      near: z.boolean().optional(),
      hub: z.boolean().optional(),
    }),
  ),
  /** Names this list of peers. The primary leaves the list out if the node sends its tag. Older primaries have no tags. */
  peersTag: z.string().max(64).optional(),
  /** The address that the heartbeat came from. Older primaries do not tell. */
  seenAt: z.string().max(64).optional(),
  policies: z.array(syncPolicySchema),
  repositories: z.array(z.string()),
  syncRequestedAt: z.string().optional(),
  /** Interval until the next heartbeat; older primaries do not send one. */
  everyMs: z.number().positive().max(3_600_000).optional(),
  /** The end of the primary's log, if this node is behind it. Older primaries do not tell. */
  logNumber: z.number().optional(),
  /** Names the small client that the primary offers. Older primaries have none. */
  clientTag: z.string().max(64).optional(),
  /** A checkpoint for a witness to cosign. */
  cosign: z.string().max(4096).optional(),
})
const shortReplySchema = replySchema.partial({ peers: true })
export type HeartbeatReply = z.infer<typeof replySchema>

export interface NodeStatus {
  position: Position
  addresses: string[]
  url: string
  urls?: string[] | undefined
  cache: { used: number; limit: number }
  peers: number
  neighbours?: NeighbourCounts
  version: string
  site?: string | undefined
  /** The nearest peers first. Older primaries ignore these two. */
  links: { node: string; rttMs?: number | undefined }[]
  traffic: { fromPrimary: number; fromPeers: number; toPeers: number; toClients?: number }
  recentTraffic?: RecentTraffic
  region?: string | undefined
  hub?: boolean | undefined
  addressTag?: string
  addressProblem?: AddressProblem | undefined
  contradiction?: Contradiction | undefined
  cosignature?: string | undefined
  isBorrowing?: boolean | undefined
  refusesWrites?: boolean | undefined
  syncShortage?: SyncShortage | undefined
  /** Files that sync policies want, and that could not be fetched. */
  syncFailures?: number | undefined
  /** Versions that sync policies choose, and of which the primary lacks a part. */
  syncIncomplete?: number | undefined
}

export interface HeartbeatOptions {
  dir: string
  link: PrimaryLink
  status: () => NodeStatus
  /** Download statistics; a crash may lose the last few. */
  downloads: DownloadTally
  /** What guards refused; a restart loses what the primary has not heard of. */
  refusals: RefusalTally
  /** What clients received; a crash may lose the last few seconds. */
  served: TrafficTally
  /** An ephemeral node has none. */
  history?: Pick<UnreportedHistory, 'news' | 'heard'> | undefined
  uses: TokenUses
  removal: Pick<NodeRemoval, 'note'>
  /** Called with the stored reply at the start, and with every new one. */
  learn: (learned: HeartbeatReply) => void | Promise<void>
  /** Called when the primary does not know this node, if the node can join again by itself. */
  rejoin?: (() => Promise<void>) | undefined
  /** Called when a heartbeat is answered after one that was not. */
  onReturn: () => void
  onError: (error: unknown) => void
}

const EVERY_MS = 5_000
const SOON_MS = 1_000
const DEADLINE_MS = 10_000
/** Limit per message. */
const MOST_COUNTS = 1000
const MOST_REFUSALS = 100

export class HeartbeatSender {
  readonly #options: HeartbeatOptions
  readonly #periodic: Periodic
  /** Lets the primary notice that a copy of this node's data is running elsewhere. */
  readonly #start = randomUUID()
  #remembered = ''
  #last: HeartbeatReply | undefined
  #hasFailed = false
  #everyMs = EVERY_MS

  constructor(options: HeartbeatOptions) {
    this.#options = options
    this.#periodic = new Periodic(
      () => this.now(),
      () => this.#everyMs,
      options.onError,
    )
  }

  async start(): Promise<void> {
    const text = await readFile(this.#path, 'utf8').catch(() => undefined)
    const known = text === undefined ? undefined : replySchema.safeParse(JSON.parse(text))
    if (known?.success) await this.#options.learn(known.data)
    // Sent at once, so that nodes that start together know each other even if the primary then disappears.
    await this.now().catch(this.#options.onError)
    // Repeated soon after, when the primary has caught up with what it missed.
    this.#periodic.start(SOON_MS)
  }

  close(): Promise<void> {
    return this.#periodic.close()
  }

  async now(): Promise<void> {
    const { removal } = this.#options
    // The short pause for a backlog of downloads must not last while the primary is away.
    this.#everyMs = Math.max(this.#everyMs, EVERY_MS)
    const learned = await this.#sendHeartbeat()
      .catch((error: unknown) => this.#rejoinAfter(error))
      .catch(async (error: unknown) => {
        this.#hasFailed = true
        if (error instanceof RegistryError && error.code === NODE_REVOKED) await removal.note(true)
        throw error
      })
    if (this.#hasFailed) this.#options.onReturn()
    this.#hasFailed = false
    this.#last = learned
    await removal.note(false)
    this.#everyMs = learned.everyMs ?? EVERY_MS
    await this.#options.learn(learned)
    const {
      address: _address,
      cosign: _,
      clientTag: _tag,
      everyMs: _pause,
      logNumber: _number,
      peers,
      ...lasting
    } = learned
    await this.#remember(JSON.stringify({ peers, ...lasting }))
  }

  async #rejoinAfter(error: unknown): Promise<HeartbeatReply> {
    const { rejoin } = this.#options
    if (!rejoin || !(error instanceof RegistryError && error.kind === 'unauthenticated')) throw error
    await rejoin()
    return await this.#sendHeartbeat()
  }

  #sendHeartbeat(): Promise<HeartbeatReply> {
    return this.#options.downloads.report(MOST_COUNTS, (counts) => this.#sendWith(counts))
  }

  async #sendWith(counts: readonly DownloadCount[]): Promise<HeartbeatReply> {
    const { link, status, refusals, served, history, uses } = this.#options
    const refused = refusals.take(MOST_REFUSALS)
    const tokenUses = uses.take()
    const sent = served.take()
    const news = history?.news()
    const { peers = [], peersTag } = this.#last ?? {}
    try {
      const message = {
        ...status(),
        capability: CAPABILITY,
        clockMs: Date.now(),
        start: this.#start,
        peersTag,
        downloads: counts.filter(({ count }) => count > 0),
        confirmed: counts.filter(({ count }) => count === 0).map(({ scope, path }) => ({ scope, path })),
        hasMoreDownloads: counts.length === MOST_COUNTS,
        refused,
        tokenUses,
        served: sent,
        history: news,
      }
      const reply = shortReplySchema.parse(
        await link.json('POST', '/fleet/v1/heartbeat', message, deadline(DEADLINE_MS)),
      )
      if (news) history?.heard(news)
      return { ...reply, peers: reply.peers ?? peers }
    } catch (error) {
      for (const one of refused) refusals.add(one)
      uses.restore(tokenUses)
      for (const one of sent) served.add(one)
      throw error
    }
  }

  get #path(): string {
    return join(this.#options.dir, 'learned.json')
  }

  async #remember(text: string): Promise<void> {
    if (text === this.#remembered) return
    // If the disk refuses the write, the next heartbeat tries again.
    if (await machineDisk.replace(this.#path, text).then(() => true, ifRefused)) this.#remembered = text
  }
}
