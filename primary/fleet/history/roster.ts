/** The nodes that the history speaks of: the present ones, and those that have left but whose counts still belong to their site. */
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { isMember, type NodeView, placeOf } from '../node-views.js'
import type { Nodes } from '../nodes.js'
import type { Reporter } from './counts.js'
import type { HistoryRecorder } from './recorder.js'

export interface HistoryParts {
  nodes: Pick<Nodes, 'list'>
  nodeHistory: HistoryRecorder
  metadata: Pick<Metadata, 'accessAll'>
}

export interface RosterNode extends Reporter {
  /** undefined: the node is no member any more. */
  member: NodeView | undefined
}

/** A cache evicts before it is filled to the last byte. */
const FULL_SHARE = 0.85

/** Returns the nodes by id. A node that gets another name or site takes its history along. */
export async function readRoster({ nodes, nodeHistory }: HistoryParts): Promise<Map<string, RosterNode>> {
  const former = (await nodeHistory.counts.reporters()).map((one) => ({ ...one, member: undefined }))
  const known = (await nodes.list())
    .filter((view) => isMember(view) || view.heartbeat)
    .map((view) => ({ node: view.id, name: view.name, site: placeOf(view), member: isMember(view) ? view : undefined }))
  return new Map([...former, ...known].map((one) => [one.node, one]))
}

export function hasFullCache(members: readonly NodeView[]): boolean {
  return members.some(({ heartbeat }) => heartbeat && heartbeat.cache.used >= FULL_SHARE * heartbeat.cache.limit)
}

/** When a member that is offline was last heard of. undefined: it is online. */
export function silentSinceMs({ state, heardAt, createdAt }: NodeView): number | undefined {
  return state === 'offline' ? Date.parse(heardAt ?? createdAt) : undefined
}
