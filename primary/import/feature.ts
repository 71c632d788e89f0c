/** Imports from other registries, and exports that another Cairn can import. */

import { hashOf } from '../database/feature-state.js'
import { feature } from '../feature.js'
import type { PrimaryUpstreams } from '../packages/upstream/open.js'
import type { PrimaryStorage } from '../storage/open.js'
import { exportEndpoint } from './export/export.endpoints.js'
import { importEndpoints } from './imports.endpoints.js'
import { openImports } from './open.js'
import type { ImportParts } from './parts.js'
import { importGuards } from './protection.js'
import { verifyEndpoint } from './verify/verify.endpoints.js'

interface ImportFeatureParts extends Omit<ImportParts, 'fleet' | 'sealingKey' | 'credentials'> {
  storage: PrimaryStorage
  upstreams: PrimaryUpstreams
}

const JOURNAL = { is: 'lost', as: 'plans and journals of imports' } as const

export const importFeature = feature({
  open: (parts: ImportFeatureParts) => ({
    imports: openImports({
      ...parts,
      fleet: parts.storage.keys.fleet,
      sealingKey: parts.storage.sealingKey,
      credentials: parts.upstreams.credentials,
    }),
  }),
  endpoints: [importEndpoints, verifyEndpoint, exportEndpoint],
  guards: importGuards,
  state: {
    tables: {
      import: JOURNAL,
      import_repository: { ...JOURNAL, repository: 'kept' },
      import_item: JOURNAL,
      imported_access: { is: 'carried', parcel: 'imported-access', by: hashOf('source') },
      import_series: { is: 'carried', parcel: 'import-series', by: 'scope', repository: 'kept' },
    },
  },
})
