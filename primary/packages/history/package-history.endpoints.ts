/** The REST endpoint for the history of a package. Everybody who may see a version may read its history. */
import type pg from 'pg'
import { z } from 'zod'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { CatalogueView, type ViewParts } from '../../../protocol/registry/catalogue/view.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { historyList } from '../../../protocol/rest/shapes/history.js'
import { afterNumber, limit, packageName } from '../../../protocol/rest/shapes/page.js'
import type { Prover } from '../../../protocol/stores/proofs/prover.js'
import { PackageHistories } from './history.js'

export interface PackageHistoryOptions extends ViewParts {
  pool: Pick<pg.Pool, 'query'>
  authorOf: Prover['authorOf']
}

export function packageHistoryEndpoint(options: PackageHistoryOptions) {
  const histories = new PackageHistories(options.pool, options.authorOf)
  return endpoint({
    name: 'packages.history',
    method: 'GET',
    path: `${API}/repositories/{key}/package/history`,
    summary:
      'Lists who published, tagged, deprecated, blocked, removed or restored versions of a package, the newest first',
    access: { repository: 'see' },
    query: z.strictObject({
      package: packageName,
      after: afterNumber,
      limit,
    }),
    reply: historyList,
    handle: async ({ repository, principal, query }) => {
      const view = CatalogueView.ofStored(options, repository, principal)
      const name = view.format?.grammar?.name?.(query.package) ?? query.package
      if (view.maySee(name) === false) return { items: [], next: null }
      const canRead = (record: RepositoryRecord, path: string) => options.gate.maySeeMetadata(principal, record, path)
      const before = query.after === undefined ? undefined : Number(query.after)
      const question = { view, name, canRead, namesAdministrators: principal.user !== undefined }
      return histories.page(question, { before, limit: query.limit })
    },
  })
}
