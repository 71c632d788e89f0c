/** A repository of a stage, as one request reads it. What a package says about its records is read once. */

import type { VersionKey, VersionRecord } from '../../../protocol/contract/records/packages.js'
import { keyText } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { RecordRelations } from '../../../protocol/format/promotion.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import { judgeOf } from '../../../protocol/registry/catalogue/refused.js'
import { usableVersions } from '../../../protocol/registry/kinds/usable.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'

/** A record, and the tags that go with it to another repository. */
export interface TaggedRecord {
  record: VersionRecord
  tags: readonly string[]
}

export class StageRepository {
  readonly record: RepositoryRecord
  readonly format: Format
  /** The repository without its rules. */
  readonly recorded: SingleRepository
  readonly #screened: SingleRepository | undefined
  readonly #relations = new Map<string, Promise<(version: string) => RecordRelations> | undefined>()
  readonly #tags = new Map<string, Promise<Record<string, string>>>()

  constructor(record: RepositoryRecord, format: Format, registry: Pick<Registry, 'recorded' | 'members'>) {
    this.record = record
    this.format = format
    this.recorded = registry.recorded(record)
    this.#screened = registry.members(record)[0]?.repository
  }

  version({ package: name, version }: VersionKey): Promise<VersionRecord | undefined> {
    return this.recorded.version(name, version)
  }

  /** Returns the records that exist. Concurrent reads share one query. */
  async existing(keys: readonly VersionKey[]): Promise<VersionRecord[]> {
    return (await Promise.all(keys.map((key) => this.version(key)))).filter((record) => record !== undefined)
  }

  versions(name: string): Promise<VersionRecord[]> {
    return usableVersions(this.recorded, name)
  }

  tags(name: string): Promise<Record<string, string>> {
    const tags = this.#tags.get(name) ?? this.recorded.tags(name)
    this.#tags.set(name, tags)
    return tags
  }

  async tagsOf({ package: name, version }: VersionKey): Promise<string[]> {
    return Object.entries(await this.tags(name)).flatMap(([tag, named]) => (named === version ? [tag] : []))
  }

  /** Why the repository would refuse the version to clients, for example because it is blocked or quarantined. */
  refusalOf(version: VersionRecord): string | undefined {
    return this.#screened?.screen?.judge(version)?.reason
  }

  /** Like `refusalOf`, for a record that is stored here. It may also be refused as a part of another one, such as a blocked index. */
  async whyWithheld(version: VersionRecord): Promise<string | undefined> {
    return (await judgeOf(this.#screened, version.package))(version)?.reason
  }

  async relationsOf({ package: name, version }: VersionKey): Promise<RecordRelations> {
    if (!this.#relations.has(name)) this.#relations.set(name, this.format.promotion?.relations?.(this.recorded, name))
    return (await this.#relations.get(name))?.(version) ?? {}
  }

  /** Returns the keys and their transitive closure under the given kinds of relations. Some of the keys may name no record. */
  async closure(keys: readonly VersionKey[], kinds: readonly (keyof RecordRelations)[]): Promise<VersionKey[]> {
    const found = new Map(keys.map((key) => [keyText(key), key]))
    // Their packages are read side by side, so that they share queries.
    await Promise.all(keys.map((key) => this.relationsOf(key)))
    // The loop also visits keys that are added on the way.
    for (const key of found.values()) {
      const relations = await this.relationsOf(key)
      for (const next of kinds.flatMap((kind) => relations[kind] ?? []))
        if (!found.has(keyText(next))) found.set(keyText(next), next)
    }
    return [...found.values()]
  }
}
