/** What the node's list of features does beyond the list that it shares with the primary (protocol/process/app/feature-list.ts). */

import { FeatureList } from '../protocol/process/app/feature-list.js'
import type { DoctorVisit } from '../protocol/rest/api/doctor.js'
import type { NodeFeature, RunningNodeParts } from './feature.js'

type AnyNodeFeature = NodeFeature<unknown, unknown, Record<string, unknown>>

/** `Status`: the fields of the heartbeat that the features in the list give. */
export class NodeFeatures<Given extends object, Parts extends Given = Given, Status = unknown> extends FeatureList<
  Given,
  Parts,
  AnyNodeFeature,
  DoctorVisit,
  RunningNodeParts
> {
  add<Own, More>(entry: NodeFeature<Parts, Own, More>): NodeFeatures<Given, Parts & Own, Status & More> {
    return new NodeFeatures([...this.entries, entry])
  }

  health(parts: Parts): Record<string, unknown> {
    return this.merged(({ health }) => health?.(parts))
  }

  /** undefined: no feature keeps the node from serving clients. */
  unready(parts: Parts): string | undefined {
    for (const { unready } of this.entries) {
      const sentence = unready?.(parts)
      if (sentence !== undefined) return sentence
    }
    return undefined
  }

  status(parts: Parts): Status {
    return this.merged(({ status }) => status?.(parts)) as Status
  }
}
