/** Imports from other registries, and exports that another Cairn can import. */

import { feature } from '../feature.js'
import type { PrimaryUpstreams } from '../packages/upstream/open.js'
import type { PrimaryStorage } from '../storage/open.js'
import { exportEndpoint } from './export/export.endpoints.js'
import { importEndpoints } from './imports.endpoints.js'
import { openImports } from './open.js'
import type { ImportParts } from './parts.js'

interface ImportFeatureParts extends Omit<ImportParts, 'sealingKey' | 'credentials'> {
  storage: PrimaryStorage
  upstreams: PrimaryUpstreams
}

export const importFeature = feature({
  open: (parts: ImportFeatureParts) => ({
    imports: openImports({ ...parts, sealingKey: parts.storage.sealingKey, credentials: parts.upstreams.credentials }),
  }),
  endpoints: [importEndpoints, exportEndpoint],
})
