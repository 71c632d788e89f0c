/** Browsing and searching: the catalogue, the read endpoints that nodes serve too, and the history of a package. */

import { join } from 'node:path'
import { archiveReader } from '../../formats/contents.js'
import { formats } from '../../formats/index.js'
import type { Principal } from '../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { openCatalogue } from '../../protocol/registry/catalogue/open.js'
import type { Registry } from '../../protocol/registry/serving/registry.js'
import type { ReadOptions } from '../../protocol/rest/api/read-options.js'
import { readEndpoints } from '../../protocol/rest/api/reads.js'
import { fileSearchIn } from '../database/postgres/file-search.js'
import { holdersIn } from '../database/postgres/holders.js'
import { feature, type ProcessParts } from '../feature.js'
import type { PrimaryStorage } from '../storage/open.js'
import { packageHistoryEndpoint } from './history/package-history.endpoints.js'
import type { Downloads } from './repositories/downloads.js'

async function open({
  settings,
  storage,
  registry,
  log,
  life,
}: ProcessParts & { storage: PrimaryStorage; registry: Registry }) {
  const folder = join(settings.data, 'catalogue')
  return {
    catalogue: await openCatalogue({ folder, state: storage.state, registry, formats, log, life }),
    open: (record: RepositoryRecord, principal: Principal) => registry.repository(record, principal),
    members: registry.members.bind(registry),
    merges: registry.merges.bind(registry),
    file: registry.file.bind(registry),
    contents: archiveReader(),
    holders: holdersIn(storage.pool),
    findFiles: fileSearchIn(storage.pool),
  }
}

function readEndpointsWithCounts(parts: Omit<ReadOptions, 'downloads'> & { downloads: Downloads }) {
  return readEndpoints({ ...parts, downloads: (scope, path) => parts.downloads.total(scope, path) })
}

export const browsingFeature = feature({ open, endpoints: [readEndpointsWithCounts, packageHistoryEndpoint] })
