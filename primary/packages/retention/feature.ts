/** Retention rules, which remove old versions. */

import { feature, type ProcessParts } from '../../feature.js'
import { type OpenRetentionsParts, openRetentions } from './open.js'
import { retentionEndpoints } from './retention.endpoints.js'
import { retentionTask } from './task.js'

const REMOVALS = { is: 'lost', as: 'the list of what retention removed' } as const

export const retentionFeature = feature({
  open: (parts: ProcessParts & OpenRetentionsParts) => ({ retentions: openRetentions(parts.settings, parts) }),
  endpoints: [retentionEndpoints],
  tasks: [retentionTask],
  configuration: () => import('./configuration.js'),
  state: {
    tables: {
      retention_removal: { ...REMOVALS, repository: { adopted: [] } },
      expired_file: { ...REMOVALS, repository: 'kept' },
    },
  },
})
