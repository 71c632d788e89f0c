/** Baselines: the signed rows from which new nodes start, so that they need not read the whole log. */

import type { MetadataState } from '../../../protocol/metadata/state.js'
import type { ProcessParts } from '../../feature.js'
import { feature } from '../../feature.js'
import { BaselinePublisher } from './baselines.js'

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

export const baselinesFeature = feature({
  open,
  observe: ({ baselines }, metrics) =>
    metrics.gauge(
      'cairn_snapshot_number',
      'Number of the last change in the newest baseline for new nodes.',
      () => baselines.number,
    ),
})
