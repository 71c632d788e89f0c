/**
 * The members of the fleet: join tokens, joined nodes, their health and their sync policies. The record of a member is replicated, since
 * peers judge each other by it; join secrets, health and policies stay in Postgres. A join secret works for one node key only.
 */

import { randomBytes, randomUUID } from 'node:crypto'
import type pg from 'pg'
import { FLEET, type Position } from '../../protocol/contract/records/changes.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import { nodeRevokedError } from '../../protocol/contract/wire/identity.js'
import type { SyncPolicy } from '../../protocol/contract/wire/sync-policy.js'
import { type JoinToken, joinTokenText } from '../../protocol/registry/access/join-token.js'
import { isWithinLimits } from '../../protocol/registry/access/rule.js'
import type { RefusalTally } from '../../protocol/registry/rules/refusal-tally.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { SerialQueue } from '../../protocol/runtime/turn.js'
import type { Ledger } from '../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { Downloads } from '../packages/repositories/downloads.js'
import type { TokenLastUses } from '../people/accounts/token-last-uses.js'
import type { FleetTraffic } from '../storage/usage/traffic.js'
import { CloneDetector } from './clone-detector.js'
import { repositoriesEverAt } from './former-repositories.js'
import type { FleetMembers, Heartbeat, PeerAddress, SyncOrders } from './heartbeat.js'
import type { HistoryRecorder, LastHeard } from './history/recorder.js'
import { ephemeralNode } from './node-authenticator.js'
import { type NodeView, offlineAfterMs, readNodeViews } from './node-views.js'
import { PeerDirectory, shareSite } from './peer-directory.js'

export interface NodesOptions {
  pool: pg.Pool
  ledger: Ledger
  metadata: Metadata
  downloads: Downloads
  refusals?: RefusalTally
  traffic?: Pick<FleetTraffic, 'report'>
  history?: Pick<HistoryRecorder, 'hear'>
  lastUses?: Pick<TokenLastUses, 'merge'>
  /** The address and keys that join tokens pin; both keys in base64url. */
  primary: Readonly<Omit<JoinToken, 'secret' | 'node'>>
  /** Called with the time of a node's own clock. Ephemeral nodes are not asked. */
  onClock?: (node: string, clockMs: number) => void
  /** Called once for each alarm. */
  onAlarm?: (node: NodeRecord, sentence: string) => void
  nowMs?: () => number
}

export interface NodeDraft {
  /** '' lets the node choose its name. */
  name: string
  /** Globs over repository keys. */
  repositories: string[]
  /** Makes a join key for many ephemeral nodes instead of a token for one node. */
  ephemeral?: JoinKeyDraft | undefined
}

export interface JoinKeyDraft {
  /** How many nodes may join with the key. undefined: any number. */
  uses?: number | undefined
  days: number
}

const DAY_MS = 24 * 3_600_000
const JOIN_MS = DAY_MS
const SECRET_BYTES = 32
/** At the usual pace, a node could report the downloads of only 200 files a second. */
const BACKLOG_PAUSE_MS = 500

const nobody = { peer: '', publicKey: '', revoked: false }

interface JoinRow {
  id: string
  name: string
  repositories: string[]
  ephemeral: boolean
}

export class Nodes implements FleetMembers {
  readonly #options: NodesOptions
  readonly #nowMs: () => number
  readonly #turn = new SerialQueue()
  readonly #acquaintances: PeerDirectory
  /** Sentences by node id, for nodes whose last heartbeat raised an alarm. */
  readonly #alarms = new Map<string, string>()
  readonly #doubles = new CloneDetector()

  constructor(options: NodesOptions) {
    this.#options = options
    this.#nowMs = options.nowMs ?? Date.now
    this.#acquaintances = new PeerDirectory(options.pool, this.#nowMs)
  }

  /** The nodes of a rehearsal. */
  over(copy: Pick<NodesOptions, 'pool' | 'metadata' | 'ledger'>): Nodes {
    return new Nodes({ ...this.#options, ...copy })
  }

  /** Makes a join token, which is shown once and valid for a day, or a join key, which is valid for as long as the draft says. */
  async create(
    { name, repositories, ephemeral: key }: NodeDraft,
    by: string,
  ): Promise<{ id: string; joinToken: string; expiresAt: string }> {
    const id = randomUUID()
    const secret = randomBytes(SECRET_BYTES).toString('base64url')
    const now = this.#nowMs()
    const createdAt = new Date(now).toISOString()
    const expiresAt = new Date(now + (key ? key.days * DAY_MS : JOIN_MS)).toISOString()
    await this.#options.pool.query(
      `insert into node_join (id, secret_hash, name, repositories, created_at, expires_at, ephemeral, uses)
       values ($1, $2, $3, $4, $5, $6, $7, $8)`,
      [id, sha256(secret), name, repositories, createdAt, expiresAt, key !== undefined, key?.uses ?? null],
    )
    // All nodes that join with the key share this record: it holds their rights, and revoking it removes them all.
    if (key) await this.#commit({ ...nobody, id, name: name || id, repositories, ephemeral: true, createdAt }, by)
    return { id, joinToken: joinTokenText({ ...this.#options.primary, secret, node: id }), expiresAt }
  }

  /**
   * Makes the holder of a join secret a member. A node may repeat the request with the same key, since a reply can get lost; other keys are
   * refused. Throws `unauthenticated`.
   */
  redeem(secret: string, node: { name: string; peer: string; publicKey: string }): Promise<NodeRecord> {
    return this.#turn.run(async () => {
      const { rows } = await this.#options.pool.query<JoinRow>(
        `update node_join set used_at = coalesce(used_at, $2), public_key = $3, used = used + 1,
           name = case when name = '' and not ephemeral then $4 else name end
         where secret_hash = $1 and not revoked and case
           when ephemeral then expires_at > $2 and (uses is null or used < uses)
           else (used_at is null and expires_at > $2) or public_key = $3 end
         returning id, name, repositories, ephemeral`,
        [sha256(secret), this.#now(), node.publicKey, node.name],
      )
      const join = rows[0]
      if (!join)
        throw new RegistryError(
          'unauthenticated',
          'The join token is unknown, was used, or has expired; make a new one',
          { code: 'join_refused' },
        )
      const before = this.#options.metadata.access('node', join.id)
      if (before?.revoked) throw nodeRevokedError()
      if (before && join.ephemeral) return ephemeralNode(before, node)
      if (before && before.publicKey === node.publicKey && before.peer === node.peer) return before
      const record: NodeRecord = {
        id: join.id,
        name: join.name || node.name,
        peer: node.peer,
        publicKey: node.publicKey,
        repositories: join.repositories,
        revoked: false,
        createdAt: this.#now(),
      }
      await this.#commit(record, `node:${join.id}`)
      return record
    })
  }

  async heartbeat(node: NodeRecord, status: Heartbeat, { remote }: { remote: string }): Promise<void> {
    const { downloads, confirmed, refused = [], served, tokenUses, clockMs, ...kept } = status
    if (clockMs !== undefined && !node.ephemeral) this.#options.onClock?.(node.id, clockMs)
    this.#options.traffic?.report(served)
    this.#options.lastUses?.merge(tokenUses, this.#nowMs())
    this.#watch(node, alarmOf(status, this.#options.metadata.head) ?? this.#doubled(node, status, remote))
    if (!node.ephemeral) {
      const last = await this.#keep(node.id, kept, remote)
      await this.#options.history?.hear(node, status, last)
    }
    const counts = [...downloads, ...confirmed.map((one) => ({ ...one, count: 0, by: undefined }))]
    const repositories = await repositoriesEverAt(
      this.#options,
      counts.map(({ scope }) => scope),
    )
    for (const { scope, path, count, by } of counts) {
      const repository = repositories.get(scope)
      // Counts for repositories that the node may not hold are ignored.
      if (repository && isWithinLimits(node.repositories, repository))
        this.#options.downloads.count(repository.scope, path, count, by)
    }
    for (const { rule, ...refusal } of refused) {
      const repository = this.#options.metadata.scope(refusal.scope)
      if (rule && repository && isWithinLimits(node.repositories, repository))
        this.#options.refusals?.add({ ...refusal, rule })
    }
  }

  /** Number of nodes with an alarm. */
  get alarms(): number {
    return this.#alarms.size
  }

  #doubled(node: NodeRecord, { start }: Heartbeat, remote: string): string | undefined {
    if (start === undefined || node.ephemeral) return undefined
    return this.#doubles.observe(node.id, { id: start, remote, heardMs: this.#nowMs() })
  }

  #watch(node: NodeRecord, sentence: string | undefined): void {
    if (sentence === undefined) this.#alarms.delete(node.id)
    else if (!this.#alarms.has(node.id)) this.#options.onAlarm?.(node, sentence)
    if (sentence !== undefined) this.#alarms.set(node.id, sentence)
  }

  /** Returns the heartbeat before this one, if the node was offline in between. */
  async #keep(
    id: string,
    kept: Omit<Heartbeat, 'downloads' | 'confirmed' | 'served' | 'tokenUses'>,
    remote: string,
  ): Promise<LastHeard | undefined> {
    const stored = { ...kept, downloads: [], history: kept.history && {}, log: this.#options.metadata.head }
    const offlineSince = new Date(this.#nowMs() - offlineAfterMs(this.#acquaintances.everyMs))
    const { rows } = await this.#options.pool.query<{ at: Date; status: string }>({
      name: 'node_heartbeat',
      text: `with kept as (
               insert into node_status (id, at, remote, status) values ($1, $2, $3, $4)
               on conflict (id) do update set at = excluded.at, remote = excluded.remote, status = excluded.status
             ) select at, status from node_status where id = $1 and at < $5`,
      values: [id, this.#now(), remote, JSON.stringify(stored), offlineSince],
    })
    this.#acquaintances.note({ ...kept, id })
    return rows.map(({ at, status }) => ({ atMs: at.getTime(), heartbeat: JSON.parse(status) as Heartbeat }))[0]
  }

  async peers(of: string, place: Pick<Heartbeat, 'site' | 'region' | 'hub'> = {}): Promise<PeerAddress[]> {
    const { site, region, hub } = place
    return (await this.#acquaintances.of({ id: of, site, region, hub })).flatMap(({ id, addresses, ...other }) => {
      const marks = { ...(shareSite(place, other) && { near: true }), ...(other.hub && { hub: true }) }
      const node = this.#options.metadata.access('node', id)
      return node && !node.revoked ? [{ node: id, peer: node.peer, addresses, ...marks }] : []
    })
  }

  pauseMs({ hasMoreDownloads }: Pick<Heartbeat, 'hasMoreDownloads'>): number {
    return hasMoreDownloads && this.#options.downloads.hasRoom ? BACKLOG_PAUSE_MS : this.#acquaintances.everyMs
  }

  async syncOrders(id: string): Promise<SyncOrders> {
    const { rows } = await this.#options.pool.query<{ policies: string; sync_requested_at: Date | null }>({
      name: 'node_sync_orders',
      text: 'select policies, sync_requested_at from node_policy where id = $1',
      values: [id],
    })
    const row = rows[0]
    return {
      policies: JSON.parse(row?.policies ?? '[]') as SyncPolicy[],
      syncRequestedAt: row?.sync_requested_at?.toISOString(),
    }
  }

  /**
   * Asks the node to apply its policies at once, and returns the time. Throws `missing` for one that never joined,
   * `conflict` for a revoked one.
   */
  async requestSync(id: string): Promise<string> {
    const record = this.#options.metadata.access('node', id)
    if (!record) throw noNode(id)
    if (record.revoked) throw new RegistryError('conflict', 'The node was removed from the fleet')
    const at = this.#now()
    await this.#options.pool.query(
      `insert into node_policy (id, sync_requested_at) values ($1, $2) on conflict (id) do update set sync_requested_at = excluded.sync_requested_at`,
      [id, at],
    )
    return at
  }

  /** Throws `missing`. */
  async update(
    id: string,
    changes: {
      name?: string | undefined
      repositories?: string[] | undefined
      policies?: SyncPolicy[] | undefined
      witness?: boolean | undefined
    },
    by: string,
  ): Promise<NodeView> {
    await this.#turn.run(async () => {
      const { name, repositories, policies, witness } = changes
      const before = this.#options.metadata.access('node', id)
      if (witness && (!before || before.ephemeral))
        throw new RegistryError('conflict', 'Only a node that has joined to stay can be a witness')
      const { rowCount } = await this.#options.pool.query(
        'update node_join set name = coalesce($2, name), repositories = coalesce($3, repositories) where id = $1 and not revoked',
        [id, name ?? null, repositories ?? null],
      )
      if (rowCount === 0) throw noNode(id)
      if (policies)
        await this.#options.pool.query(
          'insert into node_policy (id, policies) values ($1, $2) on conflict (id) do update set policies = excluded.policies',
          [id, JSON.stringify(policies)],
        )
      const record = this.#options.metadata.access('node', id)
      if (record && (name ?? repositories ?? witness) !== undefined)
        await this.#commit(
          {
            ...record,
            name: name ?? record.name,
            repositories: repositories ?? record.repositories,
            ...(witness === undefined ? {} : { witness }),
          },
          by,
        )
    })
    return this.get(id)
  }

  /** Removes the member and ends its join token. Repeating it changes nothing. Throws `missing`. */
  revoke(id: string, by: string): Promise<void> {
    return this.#turn.run(async () => {
      const { rowCount } = await this.#options.pool.query('update node_join set revoked = true where id = $1', [id])
      if (rowCount === 0) throw noNode(id)
      const record = this.#options.metadata.access('node', id)
      if (record && !record.revoked) await this.#commit({ ...record, revoked: true }, by)
    })
  }

  /** In the order of creation. */
  list(): Promise<NodeView[]> {
    return this.#views()
  }

  /** Throws `missing`. */
  async get(id: string): Promise<NodeView> {
    const [view] = await this.#views(id)
    if (!view) throw noNode(id)
    return view
  }

  #views(id?: string): Promise<NodeView[]> {
    const { pool, metadata } = this.#options
    const { everyMs } = this.#acquaintances
    return readNodeViews({ pool, metadata, alarms: this.#alarms, everyMs, nowMs: this.#nowMs() }, id)
  }

  async #commit(record: NodeRecord, by: string): Promise<void> {
    await this.#options.ledger.commit({
      scope: FLEET,
      steps: [{ kind: 'access', subject: 'node', id: record.id, record }],
      by,
    })
  }

  #now(): string {
    return new Date(this.#nowMs()).toISOString()
  }
}

function noNode(id: string): RegistryError {
  return new RegistryError('missing', `There is no node ${id}`)
}

function alarmOf({ contradiction, position }: Heartbeat, head: Position): string | undefined {
  if (contradiction) return contradiction.sentence
  return position.epoch === head.epoch && position.number > head.number
    ? `A log of ${position.number} changes was signed, and this primary has ${head.number}: it was restored from a backup; stop it and run cairn rescue --restored`
    : undefined
}
