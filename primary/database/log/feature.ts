/** The clock whose time the log has, and baselines: the signed rows from which new nodes start, so that they need not read the whole log. */

import type { MetadataState } from '../../../protocol/stores/metadata/state.js'
import { feature, type ProcessParts } from '../../feature.js'
import { BaselinePublisher, type BaselinePublisherOptions } from './baselines.js'
import { confirmClockEndpoint } from './clock.endpoints.js'
import { checkLeaps, leapSentence } from './clock-checks.js'

const REFRESH_MS = 10_000

interface LogFeatureParts extends ProcessParts, Pick<BaselinePublisherOptions, 'signing'> {
  metadata: MetadataState
  storeBaseline: BaselinePublisherOptions['store']
}

async function open({ settings, storeBaseline: store, signing, metadata, life }: LogFeatureParts) {
  const baselines = new BaselinePublisher({ store, signing, metadata, dir: settings.data })
  await baselines.start()
  const refresh = (): Promise<void> =>
    baselines.refresh(metadata.head).catch((error: unknown) => {
      if (!life.ending.aborted) throw error
    })
  life.regularly(refresh, REFRESH_MS, 'no baseline was made for new nodes')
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
