/** Adds a gap to the guards that nodes apply by themselves while an offline node lacks changes, such as a new block. */
import { isWithinLimits } from '../../../protocol/access/rule.js'
import type { GuardRow } from '../../../protocol/api/shapes/protection.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import type { Nodes } from '../../fleet/nodes.js'
import { gapAbout } from './guard-row.js'

export interface OfflineNodeParts {
  nodes: Pick<Nodes, 'list'>
}

const APPLIED_BY_NODES: ReadonlySet<GuardRow['guard']> = new Set([
  'malware',
  'vulnerabilities',
  'minimum_age',
  'emergency_stop',
  'blocks',
  'reserved_names',
])

export async function withOfflineNodes(
  { nodes }: OfflineNodeParts,
  rows: readonly GuardRow[],
  repositories: readonly RepositoryRecord[],
): Promise<GuardRow[]> {
  const behind = (await nodes.list()).filter(
    ({ state, replacedBy, lag }) => state === 'offline' && replacedBy === undefined && lag !== 0,
  )
  return rows.map((row) => {
    if (behind.length === 0 || row.state !== 'on' || !APPLIED_BY_NODES.has(row.guard)) return row
    const keys = new Set(row.repositories)
    const guarded = repositories.filter(({ key }) => keys.has(key))
    const serving = behind.filter((node) => guarded.some((record) => isWithinLimits(node.repositories, record)))
    const gaps = gapAbout(
      serving.map(({ id, name }) => name || id),
      '/admin/nodes',
      (names) => `Offline nodes lack the latest changes, and may still serve what this guard now refuses: ${names}.`,
    )
    return { ...row, gaps: [...gaps, ...row.gaps] }
  })
}
