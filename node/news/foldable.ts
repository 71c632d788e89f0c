/** Decides how much of its log a node folds (replica/folds.ts). Folded entries cannot be passed on, so it depends on who may ask for them. */
import { FAR } from '../../protocol/contract/log/baseline.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'

interface FoldingReplica {
  head: { number: number }
  isBorrowing: boolean
  state: { accessAll(kind: 'node'): Pick<NodeRecord, 'repositories' | 'revoked' | 'ephemeral'>[] }
}

interface FoldingNode {
  repositories: readonly string[]
  isHub: boolean
  /** Length of the log from which a fleet counts as large. */
  far?: number | undefined
}

/** Peers that were away catch up from the newest entries, so this many times `far` of them stay as they are. */
const KEPT_FACTOR = 3

/** Returns a number of entries at the beginning of the log. */
export function foldableEntries(replica: FoldingReplica, { repositories, isHub, far = FAR }: FoldingNode): number {
  // A hub serves the log to its region, and a node that borrows is about to apply the entries after a baseline.
  if (repositories.includes('*') || isHub || replica.isBorrowing) return 0
  // A rescue needs the hash of every entry from some node.
  const isKeptElsewhere = replica.state
    .accessAll('node')
    .some((node) => node.repositories.includes('*') && !node.revoked && !node.ephemeral)
  return isKeptElsewhere ? Math.max(0, replica.head.number - KEPT_FACTOR * far) : 0
}
