/** The REST endpoint behind the overview's "3 images not read whole": which versions these are, and why. */
import { z } from 'zod'
import { noRepository } from '../../../protocol/registry/access/refusal.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { limit } from '../../../protocol/rest/shapes/page.js'
import { unreadList } from '../../../protocol/rest/shapes/protection.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Inventory } from '../inventory/inventory.js'

export interface UnreadParts {
  metadata: Pick<Metadata, 'repository'>
  inventory: Inventory
}

export function unreadEndpoint({ metadata, inventory }: UnreadParts) {
  return endpoint({
    name: 'protection.unread',
    method: 'GET',
    path: `${API}/protection/unread`,
    summary: 'Lists the first versions of a local or remote repository whose contents were not read whole, or not yet',
    access: 'auditor',
    query: z.strictObject({ repository: z.string().max(128), limit }),
    reply: unreadList,
    handle: async ({ query }) => {
      const record = metadata.repository(query.repository)
      if (!record) throw noRepository(query.repository)
      const isCurrent = await inventory.catchUpBriefly()
      const found = await inventory.incomplete([record.scope], query.limit + 1)
      const items = found.slice(0, query.limit).map(({ shown, gaps }) => ({ ...shown, gaps }))
      return { items, has_more: !isCurrent || found.length > items.length }
    },
  })
}
