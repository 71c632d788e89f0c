/** Publishes under a lease. They have three entries, because their store lies below the replica, and their delivery is started last. */

import { join } from 'node:path'
import type { NodeAccessParts } from '../access/feature.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import { Pending } from './pending.js'
import { type Publishing, type PublishingParts, publishing } from './publishing.js'

export const pendingFeature = nodeFeature({
  open: async ({ settings, life }: NodeProcessParts) => {
    const pending = await Pending.open(join(settings.data, 'pending'))
    life.onClose(() => pending.close())
    return { pending }
  },
  observe: ({ pending }, metrics) => {
    metrics.gauge('cairn_pending', 'Publishes that wait for the primary.', () => pending.waiting)
    metrics.gauge(
      'cairn_pending_copies',
      'Publishes of peers that wait for the primary, and are kept here too.',
      () => pending.copied,
    )
  },
  health: ({ pending }) => ({ pending: pending.waiting, copies: pending.copied }),
})

type LeaseNeeds = NodeProcessParts &
  NodeAccessParts &
  Pick<PublishingParts, 'pending' | 'replica' | 'mesh' | 'link' | 'blobs' | 'limits'>

export const leaseFeature = nodeFeature({
  open: async ({ settings, covers, later, ...parts }: LeaseNeeds) => ({
    publishes: await publishing(settings, {
      ...parts,
      covers: (certificate, scope) => covers(certificate.repositories, scope),
      isBehind: () => later('gaps').isInLog,
      refuseOutdated: (record) => later('guard').refuse({ repositories: [record], writes: true }),
      handle: (request) => later('registry').handle(request),
    }),
  }),
  health: ({ publishes }) => ({ refused: publishes.refused }),
})

export const leaseDeliveryFeature = nodeFeature<{ publishes: Publishing }>({
  start: ({ publishes }) => publishes.start(),
})
