/**
 * The index sets of a virtual repository that contain those of upstreams, as one request sees them. The primary builds them
 * (primary/packages/index-sets/merging.ts). A read of a set's document asks the upstreams if that is due, and waits for the generation that
 * contains their answers.
 */

import type { VersionRecord } from '../../../contract/records/packages.js'
import { AWAY } from '../../../format/freshness.js'
import { type MemberNotes, OUTDATED_INDEX, type UpstreamIndexSupport } from '../../../format/index-set.js'
import type { SingleRepository } from '../../../format/repository.js'
import { sourceScope } from '../../../stores/snapshots/snapshot.js'
import { ignoreMissing, ignoreOutage, isOutage, unlessLate } from '../checks.js'
import { loneListsOf } from '../lone-lists.js'
import { SILENT_MS } from '../silence.js'
import type { ListedFiles } from './listed-files.js'

export interface MergedSetsParts {
  support: UpstreamIndexSupport
  /** Builds a set that nobody has read before, or that leaves out members. Its record is here when this resolves. False: no member has it. */
  build: (set: string) => Promise<boolean>
  /** Waits for the build that is due, if readers of the path do. False: the set may lack recent changes. */
  listed: (path: string) => Promise<boolean>
  /** The records of all sets that have been built. */
  generations: () => AsyncIterable<VersionRecord>
  files: Pick<ListedFiles, 'has'>
}

/** What a client is told about members whose packages an index lacks. */
export function leftOutWarning(members: readonly SingleRepository[]): string {
  return `This index lacks the packages of ${members.map(({ key }) => key).join(', ')}, because an upstream cannot be read`
}

/** A set can be served and built without waiting long for the upstream of a member that adds nothing to it. */
export function addsNothing({ absent = [], leftOut = [] }: MemberNotes = {}, { record }: SingleRepository): boolean {
  return absent.includes(record.scope) || leftOut.includes(record.scope)
}

export class MergedSets {
  readonly #parts: MergedSetsParts
  readonly #indexes: SingleRepository
  readonly #remote: readonly SingleRepository[]
  /** What the set that this request has read lacks. */
  warning: string | undefined

  /** `indexes`: the virtual repository's own records. `remote`: its remote members, in order of priority. */
  constructor(parts: MergedSetsParts, indexes: SingleRepository, remote: readonly SingleRepository[]) {
    this.#parts = parts
    this.#indexes = indexes
    this.#remote = remote
  }

  /** Brings the set up to date if the path is that of one of its documents. False: it is not, or no member has such a set. */
  async refresh(path: string): Promise<boolean> {
    const { build, listed } = this.#parts
    const set = this.#setOfDocument(path)
    if (set === undefined) {
      await this.#buildForList(path).catch(ignoreOutage)
      return false
    }
    const before = await this.#notesOf(set)
    const wasLeftOut = ({ record }: SingleRepository) => before?.leftOut?.includes(record.scope) === true
    const answers = await Promise.all(
      this.#remote.map((member) => {
        const asked = this.#ask(member, set)
        // The build decides how long a member is waited for that has not answered before.
        const soon = (addsNothing(before, member) && member.upstream?.unlessAway(asked)) || unlessLate(asked, SILENT_MS)
        return soon.catch((error: unknown) => {
          if (before || isOutage(error)) return AWAY
          throw error
        })
      }),
    )
    if (!before && !(await build(set))) return false
    // An upstream's new set leads to a build by itself. Its answer that it has none does not, nor does the return of a list that had failed.
    if (this.#remote.some(wasLeftOut) && !answers.includes(AWAY)) await unlessLate(build(set).catch(ignoreOutage))
    const isCurrent = !before || (await listed(path))
    const notes = await this.#notesOf(set)
    // The set listed a former member or an index that is no longer trusted, and has been removed.
    if (before && !notes) return this.refresh(path)
    const { leftOut = [] } = notes ?? {}
    const missing = this.#remote.filter(({ record }) => leftOut.includes(sourceScope(record)))
    this.warning = missing.length > 0 ? leftOutWarning(missing) : isCurrent ? undefined : OUTDATED_INDEX
    return true
  }

  /**
   * Whether the indexes say that a file is not this member's but a later one's. That counts as its upstream's last answer while it cannot be
   * asked. A member that has given neither a list of the set nor the answer that it has no such set is not passed over.
   */
  async isListedLater(member: SingleRepository, path: string): Promise<boolean> {
    const { support, files, generations } = this.#parts
    const { offers } = support
    if (!offers) return false
    const lacking: string[] = []
    for await (const { package: set, meta } of generations()) {
      const isListed = await files.has(member, offers, set, path)
      if (isListed) return false
      if (isListed === false || notesIn(meta).absent?.includes(member.record.scope)) lacking.push(set)
    }
    for (const later of this.#remote.slice(this.#remote.indexOf(member) + 1))
      for (const set of lacking) if (await files.has(later, offers, set, path)) return true
    return false
  }

  /** Whether the indexes list this file of a member although its name is taken, because the own package is for other clients. */
  async isListedBesideOwn(member: SingleRepository, path: string): Promise<boolean> {
    const { support, files, generations } = this.#parts
    const { offers, merging } = support
    if (!offers || !merging?.isForClientsOf) return false
    for await (const { package: set } of generations()) {
      const isListedBy = (one: SingleRepository) => files.has(one, offers, set, path)
      if (merging.isForClientsOf(set, path) && (await isListedBy(this.#indexes)) && (await isListedBy(member)))
        return true
    }
    return false
  }

  /** Without its set, a list that is read before any document would be the upstream's own, which lacks the local packages. */
  async #buildForList(path: string): Promise<void> {
    const { support } = this.#parts
    const set = support.merging?.partOf(path) && support.setOf(path)
    if (set === undefined || (await this.#notesOf(set))) return
    const [document] = support.documents(set)
    if (document !== undefined) await this.refresh(document)
  }

  #setOfDocument(path: string): string | undefined {
    const { support } = this.#parts
    const set = support.setOf(path)
    return set !== undefined && support.documents(set).includes(path) ? set : support.merging?.setOf(path)
  }

  /** undefined: the set has not been built. */
  async #notesOf(set: string): Promise<MemberNotes | undefined> {
    const recorded = await this.#indexes.version(set, '')
    return recorded && notesIn(recorded.meta)
  }

  /** Reads the first document that the upstream has, so it is asked as often as when clients read it directly. False: it has no such set. */
  async #ask(member: SingleRepository, set: string): Promise<boolean> {
    const { support } = this.#parts
    try {
      for (const path of support.documents(set)) if (await member.file(path)) return true
    } catch (error) {
      ignoreMissing(error)
    }
    return (await loneListsOf(member.record, support, set, (path) => member.file(path))).length > 0
  }
}

/** Only the primary's indexer writes the record of a set. */
export function notesIn(meta: string): MemberNotes {
  return JSON.parse(meta) as MemberNotes
}
