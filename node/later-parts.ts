/**
 * The only parts that a feature may use although a later feature provides them. Each closes a circle that no order of the list can avoid.
 * A feature asks for one with `later('registry')`, at the moment of use and never while it is being opened.
 */

import type { Registry } from '../protocol/registry/serving/registry.js'
import type { NodeBlobs } from './cache/blobs.js'
import type { NodeBaselines } from './news/baselines.js'
import type { RecordGaps } from './outdated/gaps.js'
import type { OutdatedGuard } from './outdated/guard.js'
import type { Prefetch } from './sync/prefetch.js'

export interface LaterParts {
  /** Blobs are rebuilt from patches, and a patch is applied to another blob. */
  blobs: Pick<NodeBlobs, 'open'>
  /** Baselines are fetched as blobs, and peers may have the blobs of the baseline that this node holds. */
  baselines: Pick<NodeBaselines, 'held'>
  /** Gaps are found by asking for news, and both the news and the node's writes depend on whether there is one. */
  gaps: Pick<RecordGaps, 'isInLog' | 'end'>
  /** The guard needs nearly all parts that tell what the node knows, and also guards the blobs for peers and the leases. */
  guard: Pick<OutdatedGuard, 'forPeer' | 'refuse'>
  /** The registry is made of the parts that fetch and store files, and its rules decide what those may keep and pass on. */
  registry: Pick<Registry, 'passes' | 'repository' | 'handle'>
  /** Prefetching obeys the registry's rules, and is told what clients read and push, and when records were loaded. */
  prefetch: Pick<Prefetch, 'recheck' | 'fetchSoon' | 'noteIndexRead' | 'noteListingRead'>
}

export type LaterPart = <Name extends keyof LaterParts>(name: Name) => LaterParts[Name]

/** `opened` returns the parts that exist at the moment. */
export function laterAmong(opened: () => Partial<LaterParts>): LaterPart {
  return (name) => {
    const part: Partial<LaterParts>[typeof name] = opened()[name]
    if (part === undefined) throw new Error(`The part "${name}" was used before its feature was opened`)
    return part as LaterParts[typeof name]
  }
}
