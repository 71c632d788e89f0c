/** Adds a gap to the guards that nodes apply by themselves while a node is offline, rejects the log, or is too old for a rule. */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { isWithinLimits } from '../../../protocol/registry/access/rule.js'
import type { GuardRow } from '../../../protocol/rest/shapes/protection.js'
import type { NodeView } from '../../fleet/node-views.js'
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

/** The rows of these guards name only the repositories that a source covers, but an advisory blocks in the others too. */
const BY_ADVISORIES: ReadonlySet<GuardRow['guard']> = new Set(['malware', 'vulnerabilities'])

export async function withOfflineNodes(
  { nodes }: OfflineNodeParts,
  rows: readonly GuardRow[],
  repositories: readonly RepositoryRecord[],
): Promise<GuardRow[]> {
  const all = await nodes.list()
  const behind = all.filter((node) => isOfflineAndBehind(node) || rejectsLog(node))
  return rows.map((row) => {
    if (row.state !== 'on' || !APPLIED_BY_NODES.has(row.guard)) return row
    const keys = new Set(BY_ADVISORIES.has(row.guard) ? repositories.map(({ key }) => key) : row.repositories)
    const guarded = repositories.filter(({ key }) => keys.has(key))
    const serving = behind.filter((node) => guarded.some((record) => isWithinLimits(node.repositories, record)))
    const gap = (isNamed: (node: NodeView) => boolean, who: string): GuardRow['gaps'] =>
      gapAbout(
        serving.filter(isNamed).map(({ id, name }) => name || id),
        '/admin/nodes',
        (names) => `${who} lack the latest changes, and may still serve what this guard now refuses: ${names}.`,
      )
    const gaps = [...gap(isOfflineAndBehind, 'Offline nodes'), ...gap(rejectsLog, 'Nodes that reject the signed log')]
    return { ...row, gaps: [...gaps, ...outdatedGaps(all, row.guard, keys), ...row.gaps] }
  })
}

/** One gap for each rule of the guard that some nodes cannot enforce in these repositories. */
function outdatedGaps(
  nodes: readonly NodeView[],
  guard: GuardRow['guard'],
  keys: ReadonlySet<string>,
): GuardRow['gaps'] {
  const namesByRule = new Map<string, string[]>()
  for (const { id, name, unenforced } of nodes)
    for (const { what, guards, repositories } of unenforced)
      if (guards.includes(guard) && repositories.some((key) => keys.has(key)))
        namesByRule.set(what, [...(namesByRule.get(what) ?? []), name || id])
  return [...namesByRule].flatMap(([what, outdated]) =>
    gapAbout(outdated, '/admin/nodes', (names) => `Nodes that are not upgraded cannot enforce ${what}: ${names}.`),
  )
}

function isOfflineAndBehind({ state, replacedBy, lag }: NodeView): boolean {
  return state === 'offline' && replacedBy === undefined && lag !== 0
}

/** The lag of such a node says nothing, since it counts in another history. */
function rejectsLog({ state, heartbeat }: NodeView): boolean {
  return state === 'online' && heartbeat?.contradiction !== undefined
}
