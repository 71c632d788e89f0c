/** What the primary's list of features does beyond the list that it shares with nodes (protocol/process/app/feature-list.ts). */

import type { Principal } from '../protocol/contract/records/principal.js'
import { FeatureList } from '../protocol/process/app/feature-list.js'
import type { DoctorChecks } from '../protocol/process/doctor/examine.js'
import type { PrimarySettings } from '../protocol/process/settings.js'
import type { DoctorVisit } from '../protocol/rest/api/doctor.js'
import type { ApiEndpoint } from '../protocol/rest/api/endpoint.js'
import type { GuardRow, InboxItem } from '../protocol/rest/shapes/protection.js'
import { DeclaredState } from './database/declared-state.js'
import type { EndpointMaker, Feature, FeatureConfiguration, ProtectionQuestion } from './feature.js'
import type { AnyWorkerTask } from './jobs/workers/task.js'

/** The parts that any of the functions takes. */
type PartsOf<Maker> = [Maker] extends [(parts: infer Parts) => unknown] ? Parts : never

/** The endpoints that any of the functions makes. */
type EndpointsOf<Maker> = Maker extends (parts: never) => infer Made ? (Made extends (infer One)[] ? One : Made) : never

type AnyFeature = Feature<unknown, unknown, (parts: unknown) => ApiEndpoint | ApiEndpoint[]>

/** `Maker`: the functions that make the endpoints of all features in the list. */
export class PrimaryFeatures<Given extends object, Parts extends Given = Given, Maker = never> extends FeatureList<
  Given,
  Parts,
  AnyFeature,
  DoctorVisit
> {
  add<Own, More extends EndpointMaker = never>(
    entry: Feature<Parts, Own, More, NoInfer<Parts & Own>>,
  ): PrimaryFeatures<Given, Parts & Own, Maker | More> {
    return new PrimaryFeatures([...this.entries, entry])
  }

  declaredState(): DeclaredState {
    return new DeclaredState(this.entries.flatMap(({ state }) => state ?? []))
  }

  tasks(): AnyWorkerTask[] {
    return this.entries.flatMap(({ tasks = [] }) => tasks)
  }

  endpoints(parts: PartsOf<Maker>): EndpointsOf<Maker>[] {
    const made = this.entries.flatMap(({ endpoints = [] }) => endpoints.flatMap((make) => make(parts)))
    return made as EndpointsOf<Maker>[]
  }

  configurations(): Promise<FeatureConfiguration<unknown>[]> {
    return Promise.all(this.entries.flatMap(({ configuration }) => configuration?.() ?? []))
  }

  checksWhenStopped(settings: PrimarySettings, root: string): DoctorChecks {
    return this.merged(({ checksWhenStopped }) => checksWhenStopped?.(settings, root))
  }

  async guards(parts: Parts, question: ProtectionQuestion): Promise<GuardRow[]> {
    return (await Promise.all(this.entries.map(async ({ guards }) => guards?.(parts, question) ?? []))).flat()
  }

  async inbox(parts: Parts, principal: Principal): Promise<InboxItem[]> {
    return (await Promise.all(this.entries.map(async ({ inbox }) => inbox?.(parts, principal) ?? []))).flat()
  }
}
