/**
 * Decides which hosted copies of a dependency the clients of a version may get, since several repositories may have other bytes, or other
 * versions, under one name. The copies that are served together with the version count, and all copies if there is no such one.
 */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { AdvisedComponent, AssessedVersion } from './assessment.js'
import { keyOf } from './hosted-copies.js'
import { mayAdmit } from './hosted-ranges.js'

export interface CopyChoiceParts {
  metadata: Pick<Metadata, 'repositories'>
}

/** The versions that a promotion brings along, by `keyOf`. */
export type PromotedVersions = ReadonlyMap<string, readonly string[]>

export class CopyChoice {
  /** The snapshots of local repositories among those that are served together with the version. */
  readonly snapshots: readonly RepositoryRecord[]
  readonly #near: ReadonlySet<string>
  /** Only a promotion has a target. */
  readonly #nearTarget: ReadonlySet<string> | undefined
  readonly #promoted: PromotedVersions

  constructor({ metadata }: CopyChoiceParts, { repository, target }: AssessedVersion, promoted: PromotedVersions) {
    const all = metadata.repositories()
    const servedWith = ({ key }: RepositoryRecord) => [
      key,
      ...all.flatMap(({ members }) => (members.includes(key) ? members : [])),
    ]
    this.#nearTarget = target && new Set(servedWith(target))
    this.#near = new Set([...servedWith(repository), ...(this.#nearTarget ?? [])])
    this.snapshots = all.filter(({ key, type, snapshot }) => snapshot && type === 'local' && this.#near.has(key))
    this.#promoted = promoted
  }

  among(copies: readonly AssessedVersion[], dependency: AdvisedComponent): AssessedVersion[] {
    if (copies.length === 0) return []
    const chosen = this.#afterPromotion(copies, dependency) ?? this.#nearest(copies)
    return chosen.filter(({ repository }) => repository.type === 'local')
  }

  #nearest(copies: readonly AssessedVersion[]): AssessedVersion[] {
    const together = copies.filter(({ repository }) => this.#near.has(repository.key))
    return together.length > 0 ? together : copies.filter(({ repository }) => !repository.snapshot)
  }

  /**
   * The clients of a stage resolve a range there. A newer version in the release replaces the one in the stage, and is assessed by itself.
   * undefined: neither the stage nor the release satisfies the dependency, or it is a pin.
   */
  #afterPromotion(copies: readonly AssessedVersion[], range: AdvisedComponent): AssessedVersion[] | undefined {
    if (range.relation !== 'needs' || !this.#nearTarget) return undefined
    const there = copies.filter(({ repository }) => this.#nearTarget?.has(repository.key))
    const promoted = (this.#promoted.get(keyOf(range)) ?? []).filter((version) => mayAdmit(range, version))
    if (there.length + promoted.length === 0) return undefined
    const isReplaced = ({ shown }: AssessedVersion) =>
      promoted.some((version) => (range.ecosystem.grammar?.compare?.(version, shown.version) ?? 0) > 0)
    return there.filter((copy) => !isReplaced(copy))
  }
}
