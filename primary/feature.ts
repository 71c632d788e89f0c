/**
 * A primary is a list of features (features.ts), and each feature has one entry, the file `feature.ts` in its folder. The entry says how the
 * feature is opened, which state it has, and what it adds to REST, the doctor, the metrics and the area Protection.
 * adding-a-feature.md shows how to write one, and protocol/process/app/feature-list.ts explains how features share parts.
 */

import type { Principal } from '../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../protocol/contract/records/repositories.js'
import type { FeatureEntry } from '../protocol/process/app/feature-list.js'
import type { DoctorChecks } from '../protocol/process/doctor/examine.js'
import type { Logger } from '../protocol/process/observe/log.js'
import type { PrimarySettings } from '../protocol/process/settings.js'
import type { DoctorVisit } from '../protocol/rest/api/doctor.js'
import type { ApiEndpoint } from '../protocol/rest/api/endpoint.js'
import type { AttachedField, ConfigurationSection } from '../protocol/rest/resources/section.js'
import type { GuardRow, InboxItem } from '../protocol/rest/shapes/protection.js'
import type { Lifetime } from '../protocol/runtime/lifetime.js'
import type { DeclaredState } from './database/declared-state.js'
import type { FeatureState } from './database/feature-state.js'
import type { PrimaryClock } from './database/log/clock.js'
import type { AnyWorkerTask } from './jobs/workers/task.js'

/** The parts that exist before any feature is opened. */
export interface ProcessParts {
  settings: PrimarySettings
  /** The package's folder, which holds the migrations. */
  root: string
  version: string
  /** The state of all features. */
  declared: DeclaredState
  startedAtMs: number
  log: Logger
  life: Lifetime
  clock: PrimaryClock
  /** The clock's `dateMs` in ISO 8601. */
  now: () => string
  /** The clock's `nowMs`. */
  nowMs: () => number
}

/** A request for the overview of protection. */
export interface ProtectionQuestion {
  /** An auditor. */
  principal: Principal
  /** The repository that was asked about; undefined: the whole registry. */
  only: RepositoryRecord | undefined
  /** That repository with its members, or all repositories. */
  repositories: readonly RepositoryRecord[]
}

/** Makes endpoints. It runs after all features are open, so it may also use the parts of later ones. */
export type EndpointMaker = (parts: never) => ApiEndpoint | ApiEndpoint[]

/** What a feature's file `configuration.ts` exports (integrations/configuration/README.md). */
export interface FeatureConfiguration<Parts> {
  sections: (parts: Parts) => (ConfigurationSection | AttachedField)[]
  /** The tables that the handlers of these sections use. */
  tables?: readonly string[]
  /**
   * Makes the parts through which those handlers change something again, over the `metadata`, `ledger` and `pool` of a rehearsal. If the
   * parts say `isConfined`, the handlers must ask no other machine.
   */
  rehearse?: (parts: Parts) => object | Promise<object>
}

/**
 * A feature also defines its jobs in `open`. Its quick `checks` may ask only the database and the bucket, because the console shows them
 * all the time. Thorough ones try other machines.
 */
export interface Feature<Needs, Own, Maker, Configured = unknown> extends FeatureEntry<Needs, Own, DoctorVisit> {
  endpoints?: readonly Maker[]
  state?: FeatureState
  /** The work that the feature hands to workers. */
  tasks?: readonly AnyWorkerTask[]
  /** Loads the feature's sections of `cairn apply`. */
  configuration?: () => Promise<FeatureConfiguration<Configured>>
  /** Checks for a primary that does not run. They try what its start tries, and change nothing. */
  checksWhenStopped?: (settings: PrimarySettings, root: string) => DoctorChecks
  /** The feature's rows in the overview of protection. */
  guards?: (parts: NoInfer<Needs & Own>, question: ProtectionQuestion) => Promise<GuardRow[]>
  /** What waits for a decision that this principal may make. */
  inbox?: (parts: NoInfer<Needs & Own>, principal: Principal) => Promise<InboxItem[]>
}

export function feature<
  Needs = unknown,
  Own = unknown,
  const Makers extends readonly EndpointMaker[] = [],
  Configured = unknown,
>(
  entry: Feature<Needs, Own, EndpointMaker, Configured> & { endpoints?: Makers },
): Feature<Needs, Own, Makers[number], Configured> {
  return entry
}
