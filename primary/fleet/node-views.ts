/** The nodes of the fleet as administrators see them: joined, expected and removed ones, with their last heartbeats. */

import type pg from 'pg'
import type { Position } from '../../protocol/contract/records/changes.js'
import { capabilityOf } from '../../protocol/contract/wire/capability.js'
import type { SyncPolicy } from '../../protocol/contract/wire/sync-policy.js'
import { isWithinLimits } from '../../protocol/registry/access/rule.js'
import { matches } from '../../protocol/runtime/glob.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { Heartbeat } from './heartbeat.js'
import { type RuleRecords, type UnenforcedRule, unenforcedPolicies, unenforcedRules } from './unenforced.js'

/** `key`: not a node, but a join key for ephemeral nodes. */
export type NodeState = 'pending' | 'online' | 'offline' | 'revoked' | 'key'

export interface NodeView {
  id: string
  name: string
  state: NodeState
  /** The successor of an offline node: a node of the same name that joined after this one's last heartbeat. */
  replacedBy: string | undefined
  repositories: string[]
  /** Whether the node cosigns checkpoints. */
  witness: boolean
  policies: SyncPolicy[]
  /** The globs of policies that would fetch, but match no repository that the node may hold. */
  unmatchedGlobs: string[]
  createdAt: string
  /** Time of the last heartbeat, ISO 8601. undefined: there was none. */
  heardAt: string | undefined
  heartbeat: Heartbeat | undefined
  /** The IP address that the last heartbeat came from. */
  remote?: string | undefined
  /** Changes that the node had not applied at its last heartbeat. */
  lag: number | undefined
  syncRequestedAt: string | undefined
  /** Sentence about a problem with this node, or with the log that this primary signs. */
  alarm: string | undefined
  /** Rules in use that the node is too old for. It is empty for a node that was removed or replaced. */
  unenforced: UnenforcedRule[]
  /** Set for a join key: how often it was used, and how often it may be. */
  ephemeral: { used: number; uses: number | undefined; expiresAt: string } | undefined
}

export interface NodeViewSource {
  pool: pg.Pool
  metadata: RuleRecords & Pick<Metadata, 'head'>
  /** Sentences by node id. */
  alarms: ReadonlyMap<string, string>
  /** Time between two heartbeats of a node. */
  everyMs: number
  nowMs: number
}

/** A node counts as offline after a silence of this length. `everyMs`: the time between its heartbeats. */
export function offlineAfterMs(everyMs: number): number {
  return Math.max(45_000, 3 * everyMs)
}

/** Whether the node has joined to stay, and was neither removed nor replaced. */
export function isMember({ state, replacedBy }: NodeView): boolean {
  return (state === 'online' || state === 'offline') && replacedBy === undefined
}

/** A node without a site is a site of its own. */
export function placeOf({ name, id, heartbeat }: NodeView): string {
  return heartbeat?.site ?? (name || id)
}

/** A heartbeat as it is stored, with the position of the log at that time. */
type StoredHeartbeat = Heartbeat & { log?: Position }

interface Row {
  id: string
  name: string
  repositories: string[]
  ephemeral: boolean
  used: number
  uses: number | null
  expires_at: Date
  created_at: Date
  revoked: boolean
  at: Date | null
  status: string | null
  remote: string | null
  policies: string | null
  sync_requested_at: Date | null
  /** The member of the same name that joined next, and when. */
  next_id: string | null
  next_at: Date | null
}

/** In the order of creation. `id`: only this node. */
export async function readNodeViews(source: NodeViewSource, id?: string): Promise<NodeView[]> {
  const { rows } = await source.pool.query<Row>(
    `select * from (
       select j.id, j.name, j.repositories, j.created_at, j.expires_at, j.revoked, j.ephemeral, j.used, j.uses, s.at, s.status, s.remote, p.policies, p.sync_requested_at,
         lead(j.id) over namesakes as next_id, lead(j.used_at) over namesakes as next_at
       from node_join j left join node_status s on s.id = j.id left join node_policy p on p.id = j.id
       window namesakes as (partition by j.name, j.used_at is null or j.revoked or j.ephemeral order by j.used_at, j.id)
     ) node where $1::text is null or id = $1 order by created_at, id`,
    [id ?? null],
  )
  return rows.map((row) => viewOf(row, source))
}

function viewOf(row: Row, { metadata, alarms, everyMs, nowMs }: NodeViewSource): NodeView {
  const record = metadata.access('node', row.id)
  const heartbeat = row.status === null ? undefined : (JSON.parse(row.status) as StoredHeartbeat)
  // A heartbeat that is dated in the future came while the clock was ahead, and says nothing about the present.
  const silentMs = row.at === null ? Number.POSITIVE_INFINITY : Math.abs(nowMs - row.at.getTime())
  const online = silentMs < offlineAfterMs(everyMs)
  // A node that reports on time is compared with the log as it was at its last heartbeat, since it gets newer changes within moments.
  const head = (silentMs < 2 * everyMs && heartbeat?.log) || metadata.head
  const state = stateOf(row, record !== undefined, online)
  const replacedBy = state === 'offline' ? successorOf(row) : undefined
  const repositories = record?.repositories ?? row.repositories
  const policies = JSON.parse(row.policies ?? '[]') as SyncPolicy[]
  const mayServe = heartbeat !== undefined && state !== 'revoked' && replacedBy === undefined
  return {
    id: row.id,
    name: record?.name ?? row.name,
    state,
    replacedBy,
    repositories,
    witness: record?.witness === true,
    policies,
    unmatchedGlobs: unmatchedGlobs(policies, repositories, metadata),
    createdAt: row.created_at.toISOString(),
    heardAt: row.at?.toISOString(),
    heartbeat,
    remote: row.remote ?? undefined,
    lag: heartbeat && missingChanges(heartbeat.position, head),
    syncRequestedAt: row.sync_requested_at?.toISOString(),
    alarm: alarms.get(row.id),
    unenforced: mayServe
      ? [
          ...unenforcedRules(capabilityOf(heartbeat), repositories, metadata),
          ...unenforcedPolicies(capabilityOf(heartbeat), policies),
        ]
      : [],
    ephemeral: row.ephemeral
      ? { used: row.used, uses: row.uses ?? undefined, expiresAt: row.expires_at.toISOString() }
      : undefined,
  }
}

function unmatchedGlobs(policies: readonly SyncPolicy[], limits: string[], records: RuleRecords): string[] {
  const globs = new Set(policies.filter(({ mode }) => mode !== 'on_demand').map(({ repository }) => repository))
  return [...globs].filter(
    (glob) => !records.repositories().some((record) => matches(glob, record.key) && isWithinLimits(limits, record)),
  )
}

function stateOf({ revoked, ephemeral }: Row, hasJoined: boolean, online: boolean): NodeState {
  if (revoked) return 'revoked'
  if (ephemeral) return 'key'
  if (!hasJoined) return 'pending'
  return online ? 'online' : 'offline'
}

function successorOf({ name, at, next_id, next_at }: Row): string | undefined {
  const isSilent = next_at !== null && (at === null || at < next_at)
  return name !== '' && isSilent && next_id !== null ? next_id : undefined
}

/** Number of changes between a position and the end of the log. */
function missingChanges(position: Position, head: Position): number {
  return Math.max(0, position.epoch === head.epoch ? head.number - position.number : head.number)
}
