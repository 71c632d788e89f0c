/** The clock whose time the log has, and baselines: the signed rows from which new nodes start, so that they need not read the whole log. */

import type { MetadataState } from '../../../protocol/stores/metadata/state.js'
import { feature, type ProcessParts } from '../../feature.js'
import { BaselinePublisher } from './baselines.js'
import { confirmClockEndpoint } from './clock.endpoints.js'
import { checkLeaps, leapSentence } from './clock-checks.js'

const REFRESH_MS = 10_000

async function open(
  parts: ProcessParts & Omit<ConstructorParameters<typeof BaselinePublisher>[0], 'dir'> & { metadata: MetadataState },
) {
  const { settings, pool, blobs, signing, metadata, life } = parts
  const baselines = new BaselinePublisher({ pool, blobs, signing, metadata, dir: settings.data })
  await baselines.start()
  life.regularly(() => baselines.refresh(metadata.head), REFRESH_MS, 'no baseline was made for new nodes')
  return { baselines }
}

export const logFeature = feature({
  open,
  endpoints: [confirmClockEndpoint],
  checks: ({ clock, metadata }) => ({ time: () => checkLeaps(clock, metadata) }),
  impairment: ({ clock }) => (clock.leapMs === 0 ? undefined : leapSentence(clock.leapMs)),
  observe: ({ baselines, clock }, metrics) => {
    metrics.gauge(
      'cairn_clock_leap_seconds',
      'How far the clock has leapt without being believed; negative if it went back.',
      () => Math.round((clock.leapMs || clock.disputedMs) / 1000),
    )
    metrics.gauge(
      'cairn_snapshot_number',
      'Number of the last change in the newest baseline for new nodes.',
      () => baselines.number,
    )
  },
})
