/**
 * Clients choose a package among all the lists that they read, such as those of every component of a suite. A name that an upstream has in
 * one list must therefore hide the packages of later upstreams in the others, too. This file finds those rival lists, and their names.
 *
 * A distribution has dozens of long lists, for architectures that nobody here may use. Such a list is read only once a client has used it,
 * or if a rival is for the same architecture.
 */

import type { ListAudience, MergeSupport } from '../../../protocol/format/index-set.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import { entriesOfList } from '../../../protocol/registry/kinds/list-entries.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { ListText } from './list-text.js'
import { detached, isShort, isUsed, readableForm, type UpstreamList } from './upstream-lists.js'

export interface RivalNames {
  member: SingleRepository
  /** Identifies the list that the names were read from. */
  from: string
  names: ReadonlySet<string>
}

export interface RivalListsParts {
  merging: MergeSupport
  /** Remote members, in order of priority. */
  members: readonly SingleRepository[]
}

export class RivalLists {
  readonly #parts: RivalListsParts
  /** The names in each list, by the member's scope and the list's path. */
  readonly #known = new Map<string, RivalNames>()

  constructor(parts: RivalListsParts) {
    this.#parts = parts
  }

  get nameCount(): number {
    return [...this.#known.values()].reduce((count, { names }) => count + names.size, 0)
  }

  isBefore(member: SingleRepository, other: SingleRepository): boolean {
    const { members } = this.#parts
    return members.indexOf(member) < members.indexOf(other)
  }

  /** The lists among `all` that earlier upstreams have at other paths, and whose names count in `later`. */
  before(later: UpstreamList, all: readonly UpstreamList[]): UpstreamList[] {
    const { group, architecture } = this.#audienceOf(later.list)
    return all.filter((one) => {
      if (one.list === later.list || !this.isBefore(one.set.member, later.set.member)) return false
      const other = this.#audienceOf(one.list)
      const isReadTogether = other.architecture === undefined || other.architecture === architecture
      return other.group === group && (isReadTogether || isShort(one) || isUsed(one))
    })
  }

  /** Whether a list must be examined before its first use, because its first reader may also read local packages or those of `rivals`. */
  isContested(later: UpstreamList, rivals: readonly UpstreamList[], own: ReadonlyMap<string, ListText>): boolean {
    const { group, architecture } = this.#audienceOf(later.list)
    const served = rivals.flatMap(({ list }) => this.#audienceOf(list).architecture ?? [])
    const isServed = architecture === undefined || served.length === 0 || served.includes(architecture)
    if (rivals.length > 0 && (isServed || isShort(later))) return true
    return [...own].some(([list, { entries, ownEntries }]) => {
      const other = this.#audienceOf(list)
      const isReadTogether =
        other.group === group && (architecture === undefined || other.architecture === architecture)
      return isReadTogether && (ownEntries > 0 || (entries > 0 && isShort(later)))
    })
  }

  /** undefined: the upstream does not deliver the list, as happens with partial mirrors. */
  async namesIn(rival: UpstreamList): Promise<RivalNames | undefined> {
    const { set, list } = rival
    const { member } = set
    const { entries: shape } = this.#parts.merging
    const path = await readableForm(rival)
    if (path === undefined) return undefined
    const [key, from] = [`${member.record.scope} ${list}`, `${member.record.scope} ${set.lists.get(path)?.digest}`]
    const known = this.#known.get(key)
    if (known?.from === from) return known
    const names = new Set<string>()
    for await (const entries of entriesOfList(path, await set.open(path), shape)) {
      if (pace.isDue) await pace.rest()
      for (const entry of entries) names.add(detached(shape.nameOf(entry)))
    }
    const found = { member, from, names }
    this.#known.set(key, found)
    return found
  }

  #audienceOf(list: string): ListAudience {
    return this.#parts.merging.audienceOf?.(list) ?? { group: list }
  }
}
