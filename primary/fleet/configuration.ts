/** Nodes in configuration files: what they may hold, and their sync policies. A node joins with a token, so a file neither creates nor removes one. */
import type pg from 'pg'
import type { ConfigurationSection } from '../../protocol/rest/resources/section.js'
import type { Ledger } from '../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { Nodes } from './nodes.js'

export const tables = ['node_join', 'node_policy', 'node_status']

export function rehearse(parts: { nodes: Nodes; pool: pg.Pool; metadata: Metadata; ledger: Ledger }): object {
  const { nodes, pool, metadata, ledger } = parts
  return { nodes: nodes.over({ pool, metadata, ledger }) }
}

export function sections(): ConfigurationSection[] {
  return [
    {
      name: 'nodes',
      noun: 'node',
      key: ['name'],
      read: async (get) => {
        const all = (await get('edge_nodes.list')).filter(({ status, name }) => status !== 'revoked' && name !== '')
        // A name means the newest node that has it, and a join token only while there is none.
        const sorted = all.sort((a, b) => Number(b.status === 'pending') - Number(a.status === 'pending'))
        return [...new Map(sorted.map((node) => [node.name, node])).values()]
      },
      update: 'edge_nodes.update',
      defaults: () => ({ repositories: ['*'] }),
      mentions: ({ repositories = [], sync_policies: policies = [] }) =>
        [repositories, [policies].flat().map((policy) => Object(policy).repository)]
          .flat()
          .map((key) => ['repositories', key]),
      page: '/admin/nodes/{id}',
    },
  ]
}
