/** Whether this node is still a member of its fleet. Its identity is opened before any feature (node/main.ts). */

import type { MetadataState } from '../../protocol/stores/metadata/state.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import { NodeRemoval } from './removal.js'

export const membershipFeature = nodeFeature({
  open: async ({ settings, self, state }: NodeProcessParts & { state: MetadataState }) => ({
    removal: await NodeRemoval.open(settings.data, self.node, state),
  }),
})
