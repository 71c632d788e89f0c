/** The REST endpoint behind the console's home page. */

import type { Format } from '../../protocol/format/format.js'
import { siteUrl } from '../../protocol/http/request.js'
import type { Gate } from '../../protocol/registry/access/gate.js'
import { endpoint } from '../../protocol/rest/api/endpoint.js'
import { API, snippetOf } from '../../protocol/rest/api/reads.js'
import { overviewNode, overviewRepository, overviewShape } from '../../protocol/rest/shapes/overview.js'
import { repositoryJson } from '../../protocol/rest/shapes/records.js'
import type { Ledger } from '../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import { nodeJson } from './nodes.endpoints.js'
import type { Nodes } from './nodes.js'

export interface OverviewParts {
  metadata: Metadata
  gate: Gate
  formats: readonly Format[]
  nodes: Pick<Nodes, 'list'>
  ledger: Pick<Ledger, 'usage'>
  version: string
  fleet: string
  startedAtMs: number
  /** Whether visitors who are not logged in may see the nodes. */
  isOpen: boolean
}

const SHOWN = 50

export function overviewEndpoint(parts: OverviewParts) {
  const { metadata, gate, formats, nodes, ledger, version, fleet, startedAtMs, isOpen } = parts
  return endpoint({
    name: 'overview.get',
    method: 'GET',
    path: `${API}/overview`,
    summary: 'Tells how the primary and its nodes are, and lists the first repositories that you may see',
    access: 'anyone',
    reply: overviewShape,
    handle: async ({ principal, request }) => {
      const origin = siteUrl(request)
      const seen = metadata.repositories().filter((record) => gate.sees(principal, record))
      // Neither removed nodes nor join keys are members.
      const members = isOpen || principal.user ? await nodes.list() : undefined
      const repositories = seen.slice(0, SHOWN).map(async (record) => {
        const isCounted = record.type !== 'virtual' && gate.maySeeMetadata(principal, record)
        const usedBytes = isCounted ? await ledger.usage(record.scope) : undefined
        const known = repositoryJson(record, { origin, usedBytes, inspects: false, members: [] })
        return overviewRepository.parse({ ...known, ...snippetOf(record, formats, origin) })
      })
      return {
        version,
        fleet,
        changes: metadata.head.number,
        started_at: new Date(startedAtMs).toISOString(),
        nodes:
          members
            ?.filter(({ state }) => state !== 'revoked' && state !== 'key')
            .map((node) =>
              overviewNode.parse({ ...nodeJson(node), id: gate.mayAudit(principal) ? node.id : undefined }),
            ) ?? null,
        repositories: await Promise.all(repositories),
        more_repositories: Math.max(0, seen.length - SHOWN),
      }
    },
  })
}
