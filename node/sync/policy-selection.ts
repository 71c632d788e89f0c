/** Which files of one repository a sync policy wants, and how new each one is. What versions and platforms are comes from the format. */

import { type FileRecord, isIndexSet } from '../../protocol/contract/records/packages.js'
import { isSelective, type SyncPolicy } from '../../protocol/contract/wire/sync-policy.js'
import type { Format } from '../../protocol/format/format.js'
import { wantedPlatform } from '../../protocol/format/platform.js'
import { newestFirst } from '../../protocol/registry/catalogue/newest.js'
import { lru } from '../../protocol/runtime/lru.js'
import { type ComposedPackage, chooseComposed, type NeededRecords, recordKey } from './composed-versions.js'
import { wants } from './sync-policies.js'

/** The files of a package are nearly always listed one after the other. */
const REMEMBERED_PACKAGES = 16

export class PolicySelection {
  readonly policy: SyncPolicy
  /** The policy chooses among versions that consist of parts, so a file cannot be judged without the rest of its package. */
  readonly needsPackage: boolean
  /** `note` must see all files before `timeOf` is right. */
  readonly countsVersions: boolean
  readonly #metadata: ComposedPackage['metadata']
  readonly #scope: string
  readonly #format: Format | undefined
  /** For each package, its newest versions so far. */
  readonly #newest = new Map<string, { label: string; ms: number }[]>()
  readonly #composed = lru<NeededRecords>(REMEMBERED_PACKAGES)
  /** For the packages that have any, the number of chosen versions that lack a part. */
  readonly #incomplete = new Map<string, number>()

  constructor(policy: SyncPolicy, metadata: ComposedPackage['metadata'], scope: string, format: Format | undefined) {
    this.policy = policy
    this.#metadata = metadata
    this.#scope = scope
    this.#format = format
    const isComposed = format?.parts?.composition !== undefined
    this.needsPackage = isComposed && isSelective(policy)
    this.countsVersions = !isComposed && policy.newest !== undefined
  }

  /** Number of chosen versions that lack a part, among the packages that `timeOf` has seen. */
  get incomplete(): number {
    return [...this.#incomplete.values()].reduce((sum, versions) => sum + versions, 0)
  }

  /** Counts the file's version among those of its package. */
  note(file: FileRecord): void {
    if (!this.countsVersions || !this.#isOfVersion(file) || !this.#matches(file)) return
    const known = this.#newest.get(file.package) ?? []
    if (known.some(({ label }) => label === file.version)) return
    const all = [...known, { label: file.version, ms: publishedMs(file) }].sort((a, b) => a.ms - b.ms)
    this.#newest.set(file.package, newestFirst(all, this.#format?.grammar).slice(0, this.policy.newest).reverse())
  }

  /** Judges a file that `note` has seen. Not for selections that need the package. */
  takes(file: FileRecord): boolean {
    if (!this.#matches(file)) return false
    if (!this.countsVersions || !this.#isOfVersion(file)) return true
    return this.#newest.get(file.package)?.some(({ label }) => label === file.version) === true
  }

  /** In milliseconds since 1970; undefined: the policy does not want the file. A layer is as new as the newest image that has it. */
  async timeOf(file: FileRecord): Promise<number | undefined> {
    if (!this.needsPackage && !this.takes(file)) return undefined
    const format = this.#format
    if (!format?.parts?.composition) return publishedMs(file)
    const name = format.parts.packageOf(file.package)
    const needed = this.#composed.get(name) ?? (await this.#choose(format, name))
    const ms = needed.get(recordKey(file.package !== name, file.version))
    return this.needsPackage ? ms : (ms ?? publishedMs(file))
  }

  /** Makes `timeOf` read the package again. */
  forget(name: string): void {
    this.#composed.delete(name)
  }

  async #choose(format: Format, name: string): Promise<NeededRecords> {
    const composed = { metadata: this.#metadata, scope: this.#scope, format, name }
    const { needed, incomplete } = await chooseComposed(composed, this.policy)
    this.#composed.set(name, needed)
    if (incomplete > 0) this.#incomplete.set(name, incomplete)
    else this.#incomplete.delete(name)
    return needed
  }

  #matches({ path }: FileRecord): boolean {
    const { platforms = [] } = this.policy
    const suits = (platform: string): boolean => this.#format?.suits?.(path, wantedPlatform(platform)) ?? true
    return wants(this.policy, path) && (platforms.length === 0 || platforms.some(suits))
  }

  /** Clients need indexes and lists whichever versions they install. */
  #isOfVersion(file: FileRecord): boolean {
    return file.version !== '' && !isIndexSet(file.package) && this.#format?.isVersion?.(file) !== false
  }
}

function publishedMs({ addedAt, publishedAt }: FileRecord): number {
  return Date.parse(addedAt ?? publishedAt) || 0
}
