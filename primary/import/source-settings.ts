/**
 * Notices settings that have changed at the source. A setting that an administrator has chosen differently, in the plan or here, is no
 * difference until the source changes it again.
 */
import { isDeepStrictEqual } from 'node:util'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { ImportParts } from './parts.js'
import type { PlannedRepository } from './plan.js'
import type { SourceRepository, SourceSettings } from './source.js'

type SettingsParts = Pick<ImportParts, 'pool' | 'metadata'>

/** The fields have the names that they have in a plan. */
export type FollowedSettings = ReturnType<typeof followed>

function followed(type: SourceRepository['type'], settings: SourceSettings = {}) {
  return {
    description: settings.description?.slice(0, 4096) ?? '',
    public: settings.public ?? false,
    redeploy: type === 'local' && settings.redeploy === true,
    immutable_tags: (type === 'local' && settings.immutableTags) || [],
    quota_bytes: settings.quota || undefined,
    upstream_url: type === 'remote' ? settings.upstream?.replace(/\/?$/, '/') : undefined,
    members: settings.members ?? [],
    publish_to: settings.publishTo,
    merged_names: settings.mergedNames ?? [],
    reserved_names: settings.reservedNames ?? [],
  }
}

const FIELDS = Object.keys(followed('local')) as (keyof FollowedSettings)[]

/** The settings of the source's repositories when they were planned, or when the repositories here last agreed with them. */
export class AgreedSettings {
  readonly #parts: SettingsParts
  readonly #name: string
  readonly #agreed: Map<string, FollowedSettings>
  readonly #planned: Map<string, PlannedRepository>

  private constructor(parts: SettingsParts, name: string, planned: readonly PlannedRepository[], stored: string) {
    this.#parts = parts
    this.#name = name
    this.#planned = new Map(planned.map((one) => [one.from, one]))
    this.#agreed = new Map(JSON.parse(stored) as [string, FollowedSettings][])
  }

  /** `planned`: the entries of the applied plan. */
  static async of(parts: SettingsParts, name: string, planned: readonly PlannedRepository[]): Promise<AgreedSettings> {
    const { rows } = await parts.pool.query<{ source_settings: string | null }>(
      'select source_settings from import where name = $1',
      [name],
    )
    return new AgreedSettings(parts, name, planned, rows[0]?.source_settings ?? '[]')
  }

  /** Returns the source's new values that the repository here lacks. All others count as agreed from now on. */
  compare({ name, type, settings }: SourceRepository): Partial<FollowedSettings> {
    const now = followed(type, settings)
    const before = this.#agreed.get(name) ?? now
    const planned = this.#planned.get(name)
    const record = planned && !planned.skip ? this.#parts.metadata.repository(planned.key) : undefined
    const changed = FIELDS.filter(
      (field) => record && !isDeepStrictEqual(before[field], now[field]) && !this.#has(record, now, field),
    )
    const changedIn = (all: FollowedSettings) => Object.fromEntries(changed.map((field) => [field, all[field]]))
    this.#agreed.set(name, { ...now, ...changedIn(before) })
    return changedIn(now)
  }

  /** The agreed members of a virtual repository, by their names at the source. */
  membersOf(name: string): string[] {
    return this.#agreed.get(name)?.members ?? []
  }

  /** A repository that the source no longer shows is closed here, which is a difference if it returns as a public one. */
  noteVanished(name: string): void {
    const agreed = this.#agreed.get(name)
    if (agreed) agreed.public = false
  }

  async save(): Promise<void> {
    const text = JSON.stringify([...this.#agreed])
    await this.#parts.pool.query('update import set source_settings = $2 where name = $1', [this.#name, text])
  }

  #has(record: RepositoryRecord, now: FollowedSettings, field: keyof FollowedSettings): boolean {
    if (field === 'reserved_names') return now[field].every((name) => record.rules?.reservedNames.includes(name))
    if (field === 'merged_names') return now[field].every((name) => record.rules?.mergedNames.includes(name))
    if (field === 'publish_to')
      return record.publishTo === (now[field] && (this.#planned.get(now[field])?.key ?? now[field]))
    if (field !== 'members')
      return isDeepStrictEqual(followed(record.type, { ...record, format: {} })[field], now[field])
    // A nested member that takes the publishes is also a direct one here.
    const members = now.members
      .concat(now.publish_to ?? [])
      .map((name) => this.#planned.get(name))
      .filter((member) => !member?.skip)
    return isDeepStrictEqual(record.members, [...new Set(members.map((member) => member?.key))])
  }
}
