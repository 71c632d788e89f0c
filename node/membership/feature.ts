/** Whether this node is still a member of its fleet, and where its primary has gone. Its identity is opened before any feature (node/main.ts). */

import type { MetadataState } from '../../protocol/stores/metadata/state.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { PrimaryLink } from '../link/link.js'
import { type AddressExchangeParts, askNeighbours, tellNeighbours } from './neighbours-addresses.js'
import { NodeRemoval } from './removal.js'

const LOOK_MS = 5_000

export const membershipFeature = nodeFeature({
  open: async ({ settings, self, state }: NodeProcessParts & { state: MetadataState }) => ({
    removal: await NodeRemoval.open(settings.data, self.node, state),
  }),
})

export const primaryAddressFeature = nodeFeature({
  open: (parts: NodeProcessParts & AddressExchangeParts & { link: PrimaryLink }) => {
    tellNeighbours(parts)
    return {}
  },
  start: (parts) => {
    const { link, self, life } = parts
    const look = async () =>
      link.reachable ? link.ways.lookBack(new URL(self.url), self.pin) : askNeighbours(parts, life.ending)
    life.regularly(look, LOOK_MS, 'no other address of the primary was looked for')
  },
})
