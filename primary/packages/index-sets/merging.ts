/** The part of upstreams in the index sets of a virtual repository: which packages they add, and which of them are hidden here. */

import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { isAttachment } from '../../../protocol/format/attachment.js'
import { AWAY } from '../../../protocol/format/freshness.js'
import type {
  IndexSetSupport,
  MemberNotes,
  MergeSupport,
  UpstreamIndexSupport,
} from '../../../protocol/format/index-set.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import { isOutage, unlessLate } from '../../../protocol/registry/kinds/checks.js'
import { loneListsOf } from '../../../protocol/registry/kinds/lone-lists.js'
import { unlessSilent } from '../../../protocol/registry/kinds/silence.js'
import { addsNothing } from '../../../protocol/registry/kinds/virtual/merged-sets.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { WebPageError } from '../upstream/web-page.js'
import type { ListText } from './list-text.js'
import { MergedLists, type MergedListsParts, type MergePlan } from './merged-lists.js'
import { type PackageSource, recordedSets } from './packages.js'
import { type RecordedSet, readUpstreamSet } from './upstream-sets.js'

export interface IndexMergingParts {
  record: RepositoryRecord
  /** Remote members, in order of priority. */
  members: readonly SingleRepository[]
  /** The scopes of the local members. */
  localScopes: readonly string[]
  support: IndexSetSupport
  upstream: UpstreamIndexSupport
  merging: MergeSupport
  packages: PackageSource
  merges: (name: string) => boolean
  metadata: Pick<Metadata, 'version' | 'versions' | 'allVersions' | 'file' | 'files'>
  blobs: Pick<Blobs, 'open'>
  onYoung: MergedListsParts['onYoung']
  /** Called with the reason when a member is left out. */
  onFault: (error: RegistryError) => void
}

export interface SetPlan extends MergePlan {
  members: MemberNotes
}

/** The members of which a list could not be read during one build. */
type ListFailures = Map<SingleRepository, RegistryError>

export class IndexMerging {
  readonly #parts: IndexMergingParts
  readonly #lists: MergedLists
  /** Names of the packages that local members know, with the paths of their files if the format asks where they lie. */
  readonly #known = new Map<string, readonly string[]>()
  /** Names of the sets that upstreams have delivered, where a set can hide packages in its siblings. */
  readonly #upstreamSets = new Set<string>()

  constructor(parts: IndexMergingParts, write: (body: AsyncIterable<Uint8Array>) => Promise<StoredBlob>) {
    this.#parts = parts
    const { record, members, merging, merges, packages, support, blobs, metadata, onYoung, onFault } = parts
    this.#lists = new MergedLists({
      scope: record.scope,
      members,
      merging,
      merges,
      mergesUpstreams: record.mergesUpstreams === true,
      blobs,
      write,
      support,
      metadata,
      onYoung,
      onFault,
      frame: (list, entries) => support.frame?.(list, entries) ?? {},
      isOwn: (name, set) => this.#isOwn(name, set),
      hides: (name, set, version) => this.#isOwn(name, set) && (!merges(name) || hasVersion(packages, name, version())),
    })
  }

  get bytes(): number {
    return this.#lists.bytes
  }

  async start(): Promise<void> {
    for await (const name of this.#parts.packages.names()) await this.#learn(name)
    for (const { record } of this.#hidingMembers)
      for await (const { package: set } of recordedSets(this.#parts.metadata, record)) this.#upstreamSets.add(set)
  }

  /** To be called for each set that has changed at an upstream. Returns the sets among `recorded` in which it may hide packages. */
  noteSet(set: string, recorded: Iterable<string>): string[] {
    if (this.#hidingMembers.length === 0) return []
    this.#upstreamSets.add(set)
    return this.#siblingsAmong(recorded, set)
  }

  /** To be called for each package that has changed here. Returns whether that changes what upstreams add. */
  async note(name: string): Promise<boolean> {
    await this.#learn(name)
    return this.#lists.note(name)
  }

  /** Withheld versions count, too, so that a block never leads clients to an upstream's package. */
  async #learn(name: string): Promise<void> {
    const { merging, localScopes, metadata } = this.#parts
    const paths: string[] = []
    for (const scope of merging.isForClientsOf ? localScopes : [])
      for await (const { files } of metadata.versions(scope, name))
        for (const file of files) if (!isAttachment(file)) paths.push(file.path)
    this.#known.set(name, paths)
  }

  /** A name whose files were all removed stays reserved everywhere. */
  #isOwn(name: string, set: string): boolean {
    const paths = this.#known.get(name)
    return paths?.length === 0 || paths?.some((path) => this.#parts.merging.isForClientsOf?.(set, path)) === true
  }

  /**
   * `own`: the lists of local packages in the set. `before`: the notes of the previous generation, if there is one. Returns undefined if
   * neither an upstream nor a local member has the set.
   *
   * An upstream's answer that it has no such set stands while it cannot be asked. One that has never answered is left out together with the
   * members after it, whose packages it might hide. If nothing else is left, the first build waits for it, and throws its error. An upstream
   * that gives its documents but not its lists has not answered yet.
   */
  plan(set: string, own: ReadonlyMap<string, ListText>, before: MemberNotes | undefined): Promise<SetPlan | undefined> {
    const failures: ListFailures = new Map()
    const attempt = async (): Promise<SetPlan | undefined> => {
      const known = failures.size
      return this.#plan(set, own, before, failures).catch((error: unknown) => {
        if (failures.size === known) throw error
        return attempt()
      })
    }
    return attempt()
  }

  /** Whether a member has removed the set that a generation was made from, as it does if new keys refuse the set. */
  async hasLostSource(set: string, notes: MemberNotes): Promise<boolean> {
    const { members, metadata, upstream } = this.#parts
    for (const { record } of members) {
      const isSource = hasAnswered(record.scope, notes) && !notes.absent?.includes(record.scope)
      if (!isSource || (await metadata.version(record.scope, set, ''))) continue
      if ((await loneListsOf(record, upstream, set, (path) => metadata.file(record.scope, path))).length === 0)
        return true
    }
    return false
  }

  async #plan(
    set: string,
    own: ReadonlyMap<string, ListText>,
    before: MemberNotes | undefined,
    failures: ListFailures,
  ): Promise<SetPlan | undefined> {
    const { members, merging, onFault } = this.#parts
    // Clients need the key to read the local packages of other sets.
    const servesLocal =
      [...own.values()].some(({ entries }) => entries > 0) || (set === merging.keySet && this.#known.size > 0)
    const sets: RecordedSet[] = []
    const absent: string[] = []
    const leftOut: string[] = []
    for (const [at, member] of members.entries()) {
      const { scope } = member.record
      const isNeeded = !before && sets.length === 0 && !servesLocal
      try {
        if (failures.has(member)) throw failures.get(member)
        const found = await this.#read(member, set, before, isNeeded)
        // A member that has answered for the previous generation is not dropped: that generation stays until its lists can be read.
        if (found) sets.push(found.hasDelivered && hasAnswered(scope, before) ? found : notingFailures(found, failures))
        else absent.push(scope)
      } catch (error) {
        if (!isOutage(error)) throw error
        // An upstream that cannot be understood does not stop the others. A web page, however, is an outage.
        const isWrong = error.kind === 'upstream' && !(error instanceof WebPageError) && !failures.has(member)
        if (isWrong) onFault(error)
        if (before?.absent?.includes(scope) && !failures.has(member)) absent.push(scope)
        else if (isWrong) leftOut.push(scope)
        else {
          if (isNeeded) throw error
          const rest = members.slice(at)
          const sentence = `The indexes ${set} leave out ${rest.map(({ key }) => key).join(', ')} until the upstream of ${member.key} answers`
          onFault(new RegistryError('unavailable', `${sentence}: ${error.message}`, { cause: error }))
          leftOut.push(...rest.map(({ record }) => record.scope))
          break
        }
      }
    }
    if (sets.length === 0 && own.size === 0) return undefined
    return {
      ...(await this.#lists.plan(own, sets, await this.#siblingsOf(set))),
      members: { absent, ...(leftOut.length > 0 && { leftOut }) },
    }
  }

  /** The members whose sets can hide packages in the sibling sets of later members. */
  get #hidingMembers(): readonly SingleRepository[] {
    const { record, members, merging } = this.#parts
    return merging.areSiblings && !record.mergesUpstreams ? members.slice(0, -1) : []
  }

  #siblingsAmong(sets: Iterable<string>, set: string): string[] {
    return [...sets].filter((other) => other !== set && this.#parts.merging.areSiblings?.(set, other)).sort()
  }

  /** An upstream does not say which sets it has, so only those count that somebody has read. */
  async #siblingsOf(set: string): Promise<RecordedSet[]> {
    const { upstream: support, merging, metadata } = this.#parts
    const siblings: RecordedSet[] = []
    for (const member of this.#hidingMembers)
      for (const other of this.#siblingsAmong(this.#upstreamSets, set)) {
        const isRecorded = (await metadata.version(member.record.scope, other, '')) !== undefined
        const found = isRecorded && (await readUpstreamSet(member, other, { metadata, support, merging }))
        if (found) siblings.push(found)
      }
    return siblings
  }

  async #read(
    member: SingleRepository,
    set: string,
    before: MemberNotes | undefined,
    isNeeded: boolean,
  ): Promise<RecordedSet | undefined> {
    const { upstream: support, merging, metadata, members, record } = this.#parts
    // Once a member has answered, its own record keeps the last generation whose lists were intact.
    const isStrict = member !== members.at(-1) && !record.mergesUpstreams && !hasAnswered(member.record.scope, before)
    const whole = readUpstreamSet(member, set, { metadata, support, merging, isStrict })
    const reading = isNeeded ? whole : unlessSilent(member, set, whole)
    const found = await (addsNothing(before, member) ? unlessLate(reading) : reading)
    if (found === AWAY) throw new RegistryError('unavailable', 'The upstream has not answered yet', { retryAfter: 2 })
    return found
  }
}

function hasAnswered(scope: string, before: MemberNotes | undefined): boolean {
  return before !== undefined && (before.members?.includes(scope) ?? true) && !before.leftOut?.includes(scope)
}

function notingFailures(set: RecordedSet, failures: ListFailures): RecordedSet {
  const open = (path: string) =>
    set.open(path).catch((error: unknown) => {
      if (isOutage(error)) failures.set(set.member, error)
      throw error
    })
  return { ...set, open }
}

async function hasVersion(packages: PackageSource, name: string, version: string): Promise<boolean> {
  return (await packages.versions(name)).some((one) => one.version === version)
}
