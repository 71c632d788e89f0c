/** The dependencies that the operations on releases share. */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { ReleaseAction, ReleaseEntry, StageRecord } from '../../../protocol/contract/records/releases.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { type Format, formatMissingError } from '../../../protocol/format/format.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Release, ReleaseHistory } from './history.js'
import { ReleaseRights } from './rights.js'
import { gapsOfStage } from './stage-gaps.js'
import { StageRepository } from './stage-repository.js'
import { noStage, type Stages } from './stages.js'

export interface ReleaseContextParts {
  metadata: Metadata
  gate: Gate
  stages: Stages
  history: ReleaseHistory
  formats: readonly Format[]
  registry: Pick<Registry, 'recorded' | 'members'>
  /** ISO 8601. */
  now: () => string
}

export class ReleaseContext {
  readonly metadata: Metadata
  readonly gate: Gate
  readonly stages: Stages
  readonly history: ReleaseHistory
  readonly rights: ReleaseRights
  /** ISO 8601. */
  readonly now: () => string
  readonly #parts: ReleaseContextParts

  constructor(parts: ReleaseContextParts) {
    this.#parts = parts
    this.metadata = parts.metadata
    this.gate = parts.gate
    this.stages = parts.stages
    this.history = parts.history
    this.now = parts.now
    this.rights = new ReleaseRights(parts.gate, parts.metadata, parts.stages)
  }

  /** Throws `missing` for a stage that the principal does not see. */
  stage(name: string, principal: Principal): StageRecord {
    const stage = this.stages.get(name)
    if (!this.rights.seesStage(principal, stage)) throw noStage(name)
    return stage
  }

  /** See stage-gaps.ts. The sentences name only repositories that the principal sees. */
  gapsOf(stage: StageRecord, principal: Principal): string[] {
    const { metadata, stages, registry, gate } = this.#parts
    const membersOf = (virtual: RepositoryRecord) => registry.members(virtual).map(({ record }) => record)
    return gapsOfStage({ metadata, stages, membersOf, sees: (record) => gate.sees(principal, record) }, stage)
  }

  open(records: readonly RepositoryRecord[]): StageRepository[] {
    return records.map((record) => {
      const format = this.#parts.formats.find(({ name }) => name === record.format)
      if (!format) throw formatMissingError(record)
      return new StageRepository(record, format, this.#parts.registry)
    })
  }

  /** The repositories that an entry is about, as far as they still exist. */
  openScopes({ scopes }: ReleaseEntry): StageRepository[] {
    return this.open(Object.values(scopes).flatMap((scope) => this.metadata.scope(scope) ?? []))
  }

  /** The repositories of a stage that have the formats of a release. */
  repositoriesFor({ versions }: Pick<Release, 'versions'>, stage: StageRecord): RepositoryRecord[] {
    return this.stages
      .repositoriesOf(stage)
      .filter(({ format }) => versions.some((version) => version.format === format))
  }

  entry(
    id: ReleaseAction,
    release: Pick<Release, 'name' | 'versions'>,
    stage: StageRecord,
    { name: by }: Principal,
  ): ReleaseEntry {
    const scopes = Object.fromEntries(this.repositoriesFor(release, stage).map(({ format, scope }) => [format, scope]))
    return {
      id,
      release: release.name,
      stage: stage.id,
      scopes,
      versions: release.versions.length,
      by,
      at: this.now(),
    }
  }
}
