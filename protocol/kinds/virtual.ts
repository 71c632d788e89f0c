/**
 * Several repositories combined into one. Local members that have a package are merged; the first member that has a version or path
 * provides it. If no local member has the package, the first remote member that has it answers, so a public package can never replace
 * a private one. Administrators can choose names for which all members are merged, in their order, and can have the remote members merged
 * with each other for all names. Created for each request, with the members that the principal may read.
 */

import type { Bytes } from '../blobs/store.js'
import { RegistryError } from '../errors.js'
import type { Grammar } from '../format/grammar.js'
import { isIndexSet } from '../format/index-set.js'
import type { PageRequest } from '../ports.js'
import type { RecordedFile } from '../records/files.js'
import type { FileRecord, Package, VersionRecord } from '../records/packages.js'
import type { RepositoryRecord } from '../records/repositories.js'
import type { Repository } from '../repository.js'
import type { Arrival } from './arrival.js'
import { atOnce } from './at-once.js'
import { AWAY, isOutage } from './checks.js'
import { guardingNames, isKnownUpstream } from './enclosing.js'
import { FileSources, type FoundFile } from './file-sources.js'
import { ALL_PACKAGES } from './listing.js'
import { leftOutWarning, MergedSets, type MergedSetsParts } from './merged-sets.js'
import type { UpstreamFreshness } from './origin.js'
import { UNKNOWN } from './recorded.js'
import { isSilence, unlessSilent } from './silence.js'

type Find<T> = (member: Repository) => Promise<T | undefined>

export interface VirtualParts {
  /** In order of priority. None of them is virtual. */
  members: readonly Repository[]
  /**
   * Local members that the principal may not read. Their contents are not revealed, and names that they have are not looked up elsewhere.
   */
  hidden: readonly Repository[]
  merges: (name: string) => boolean
  /** The virtual repository's own index sets, for formats that have any. They list the packages of all members. */
  indexes?: Repository | undefined
  /** For index sets that contain those of upstreams. */
  merging?: MergedSetsParts | undefined
  grammar?: Grammar | undefined
}

export class VirtualRepository implements Repository {
  readonly key: string
  readonly record: RepositoryRecord
  readonly target = undefined
  readonly #parts: VirtualParts
  readonly #local: readonly Repository[]
  readonly #remote: readonly Repository[]
  readonly #sets: MergedSets | undefined
  /** The remote members that `packages` has left out. They are not asked about the packages that it has listed either. */
  #leftOut: readonly Repository[] = []
  readonly #sources: FileSources
  isBeyondStamps = false

  constructor(record: RepositoryRecord, parts: VirtualParts) {
    this.key = record.key
    this.record = record
    this.#parts = parts
    const { members, hidden, indexes, merging } = parts
    this.#local = members.filter((member) => member.record.type === 'local')
    this.#remote = members.filter((member) => member.record.type !== 'local')
    this.#sets = indexes && merging && new MergedSets(merging, indexes, this.#remote)
    this.#sources = new FileSources([...(indexes ? [indexes] : []), ...this.#local, ...hidden])
  }

  get hasRemoteMember(): boolean {
    return this.#remote.length > 0
  }

  stamp(name: string, reference?: string): string | Promise<string> {
    if (this.#parts.merges(name)) return this.#stampOfAll(name, reference)
    const stamps = this.#local.map((member) => member.stamp(name, reference))
    // Only remote members can require waiting, and they must not be asked about a name that a local member has.
    if (!stamps.every((stamp) => typeof stamp === 'string')) return this.#stampOf(name, reference, stamps)
    const own = join(this.#local, stamps)
    if (this.#remote.length === 0 || stamps.some((stamp) => stamp !== UNKNOWN)) return own
    return this.#publicStampAtOnce(name, reference, own) ?? this.#stampOf(name, reference, stamps)
  }

  /** The result of `#stampOf` for a name that no local member has anything to do with. undefined: it cannot be told without waiting. */
  #publicStampAtOnce(name: string, reference: string | undefined, own: string): string | undefined {
    const { hidden, grammar, merges } = this.#parts
    const isFree = (one: string) => lack(hidden, one) && lack(this.#local, one)
    const released = grammar?.release?.(name)?.package
    if (!lack(hidden, name) || (released !== undefined && !isFree(released))) return undefined
    if (!guardingNames(name, grammar, merges).every(isFree) || this.#leftOut.length > 0) return undefined
    let joined = own
    for (const member of this.#remote) {
      const stamp = atOnce(member.stamp(name, reference))
      if (stamp === undefined) return undefined
      if (stamp === UNKNOWN) continue
      joined += `,${join([member], [stamp])}`
      if (!this.record.mergesUpstreams) break
    }
    return joined
  }

  async #stampOfAll(name: string, reference: string | undefined): Promise<string> {
    const members = await this.#asked(name)
    return join(members, await Promise.all(members.map((member) => member.stamp(name, reference))))
  }

  async #stampOf(name: string, reference: string | undefined, local: (string | Promise<string>)[]): Promise<string> {
    const stamps = await Promise.all(local)
    const own = join(this.#local, stamps)
    const isOwn =
      stamps.some((stamp) => stamp !== UNKNOWN) || (this.#parts.grammar?.release && (await this.#isOurs(name)))
    if (isOwn || (await this.#isHidden(name))) return own
    const remote = await this.#providing(async (member) => {
      const stamp = await member.stamp(name, reference)
      return stamp === UNKNOWN ? undefined : join([member], [stamp])
    })
    return [own, ...remote].join()
  }

  /**
   * The results of the remote members that provide a package: the first one that has it, or all of them if they are merged. A member that
   * fails after another has answered is left out, as it would be without merging.
   */
  async #providing<T>(find: Find<T>): Promise<T[]> {
    const results: T[] = []
    for (const member of this.#remote) {
      if (this.#leftOut.includes(member)) break
      const found = await find(member).catch((error: unknown) => {
        if (results.length === 0 || !isOutage(error)) throw error
      })
      if (found !== undefined) results.push(found)
      if (results.length > 0 && !this.record.mergesUpstreams) break
    }
    return results
  }

  freshness(name: string, reference?: string): UpstreamFreshness | undefined {
    const warning = this.#leftOut.length > 0 ? leftOutWarning(this.#leftOut) : this.#sets?.warning
    if (warning !== undefined) return { stale: true, warning }
    return this.#remote.map((member) => member.freshness?.(name, reference)).find((one) => one?.stale)
  }

  async package(name: string): Promise<Package | undefined> {
    const members = await this.#knowing(name)
    const found = (await Promise.all(members.map((member) => member.package(name)))).filter((one) => one !== undefined)
    const [first] = found
    if (!first) return undefined
    const times = (of: 'created' | 'modified') => found.map((one) => one[of]).sort()
    return {
      ...first,
      last: Math.max(...found.map((one) => one.last)),
      versions: found.reduce((sum, one) => sum + one.versions, 0),
      created: times('created')[0] ?? first.created,
      modified: times('modified').at(-1) ?? first.modified,
      meta: found.find((one) => one.meta !== '')?.meta ?? '',
    }
  }

  /**
   * A remote member that has never given its list is left out together with those after it, whose packages it might hide. `freshness` then
   * says so. If nothing else is left, the client waits for that member, and gets its error.
   */
  packages(page: PageRequest): Promise<Package[]> {
    return this.#packages(page, (member) => unlessSilent(member, ALL_PACKAGES, member.packages(page)))
  }

  async #packages(page: PageRequest, list: (member: Repository) => Promise<Package[]>): Promise<Package[]> {
    const failures = new Map<Repository, RegistryError>()
    const read = (member: Repository) =>
      list(member).catch((error: unknown) => {
        if (member.record.type === 'local' || !isOutage(error)) throw error
        failures.set(member, error)
        return []
      })
    const [members, before] = [this.#withoutLeftOut, this.#leftOut]
    const pages = await Promise.all(members.map(async (member) => ({ member, entries: await read(member) })))
    const failed = this.#remote.find((member) => failures.has(member))
    if (failed) this.#leftOut = this.#remote.slice(this.#remote.indexOf(failed))
    const listed = pages.flatMap(({ member, entries }) => (this.#leftOut.includes(member) ? [] : [entries]))
    const packages = mergePages(page, listed, (entry) => entry.name)
    if (!failed || packages.length > 0) return packages
    if (!isSilence(failures.get(failed))) throw failures.get(failed)
    this.#leftOut = before
    return this.#packages(page, (member) => member.packages(page))
  }

  get #withoutLeftOut(): readonly Repository[] {
    return this.#parts.members.filter((member) => !this.#leftOut.includes(member))
  }

  async *versions(name: string): AsyncIterable<VersionRecord> {
    const seen = new Set<string>()
    let refusal: RegistryError | undefined
    for (const member of await this.#knowing(name)) {
      try {
        for await (const version of member.versions(name)) {
          if (seen.has(version.version)) continue
          seen.add(version.version)
          yield version
        }
      } catch (error) {
        refusal ??= refusalIn(error)
      }
    }
    if (refusal && seen.size === 0) throw refusal
  }

  version(name: string, version: string): Promise<VersionRecord | undefined> {
    return this.#lookUp(name, (member) => member.version(name, version))
  }

  async tags(name: string): Promise<Record<string, string>> {
    const found = await Promise.all((await this.#knowing(name)).map((member) => member.tags(name)))
    return Object.assign({}, ...found.reverse()) as Record<string, string>
  }

  tag(name: string, tag: string): Promise<string | undefined> {
    return this.#lookUp(name, (member) => member.tag(name, tag))
  }

  async file(path: string): Promise<FileRecord | undefined> {
    return (await this.#owner(path, (member) => member.file(path)))?.file
  }

  async fileOrArrival(path: string): Promise<FileRecord | Arrival | undefined> {
    return (
      await this.#owner(path, (member) => (member.fileOrArrival ? member.fileOrArrival(path) : member.file(path)))
    )?.file
  }

  async files(page: PageRequest): Promise<FileRecord[]> {
    const pages = await Promise.all(this.#parts.members.map((member) => member.files(page)))
    return mergePages(page, pages, (entry) => entry.path)
  }

  async open(file: RecordedFile): Promise<Bytes> {
    const found =
      this.#sources.memberOf(file) ?? (await this.#owner(file.path, (member) => member.file(file.path)))?.member
    const owner = found ?? this.#parts.members[0]
    if (!owner) throw new Error(`no member of ${this.key} holds ${file.path}`)
    return owner.open(file)
  }

  ready(file: RecordedFile): Bytes | undefined {
    return this.#sources.memberOf(file)?.ready?.(file)
  }

  /** Only for a file that this object has returned. */
  fileStamp(file: FileRecord): string | undefined {
    return this.#sources.stampOf(file)
  }

  get members(): readonly Repository[] {
    this.isBeyondStamps = true
    return this.#parts.members
  }

  answering(name: string): Promise<readonly Repository[]> {
    this.isBeyondStamps = true
    return this.#knowing(name)
  }

  merged(): Repository {
    this.isBeyondStamps = true
    const members = [...this.#local, ...this.#remote]
    return new VirtualRepository(this.record, { ...this.#parts, members, merges: () => true })
  }

  held(): Repository {
    return new VirtualRepository(this.record, {
      ...this.#parts,
      indexes: this.#parts.indexes?.held(),
      merging: undefined,
      members: this.#parts.members.map((member) => member.held()),
    })
  }

  revalidating(): Repository {
    return new VirtualRepository(this.record, {
      ...this.#parts,
      members: this.#parts.members.map((member) => member.revalidating?.() ?? member),
    })
  }

  #owner<T extends FileRecord | Arrival>(path: string, find: Find<T>): Promise<FoundFile<T> | undefined> {
    return this.#sources.noting(() => this.#search(path, find))
  }

  async #search<T extends FileRecord | Arrival>(path: string, find: Find<T>): Promise<FoundFile<T> | undefined> {
    const { indexes } = this.#parts
    const isMerged = await this.#sets?.refresh(path)
    const index = await (indexes && find(indexes))
    // An index is brought up to date when it is read.
    if (indexes && index) return { member: indexes, file: index, isSettled: false }
    // What an upstream signed names its lists alone.
    if (isMerged) return undefined
    const own = await first(this.#local, async (member) => {
      const found = await find(member)
      // The index of one member lacks the packages of the others.
      return isIndexFile(found) ? undefined : found
    })
    if (own) return { member: own.member, file: own.found, isSettled: !own.isContested }
    if (this.hasRemoteMember && (await this.#mentionsPrivateName(path))) return undefined
    for (const member of this.#remote) {
      const name = member.packageOf ? member.packageOf(path) : path
      if (name === undefined) continue
      if (await this.#isTaken(name)) return undefined
      const file = await this.#unlessListedLater(member, path, find(member))
      const identity = file && (await member.identify?.(file))
      // An earlier upstream that lacks the file today may have it tomorrow.
      const isSettled = member === this.#remote[0] && !isIndexFile(file)
      if (file) return (await this.#isTaken(identity?.package ?? name)) ? undefined : { member, file, isSettled }
      // The first remote member that has the package provides all of it.
      const isMerged = this.record.mergesUpstreams || this.#parts.merges(name)
      if (!isMerged && (await member.package(name))) return undefined
    }
    return undefined
  }

  /** A member that fails or hangs is passed over if its indexes say that it lacks the file. */
  async #unlessListedLater<T>(member: Repository, path: string, answer: Promise<T>): Promise<T | undefined> {
    if (!this.#sets || member === this.#remote.at(-1)) return answer
    const soon = await (member.unlessAway?.(answer) ?? answer)
    if (soon !== AWAY) return soon
    // Lists that cannot be read say nothing, and the client gets the member's own answer.
    return (await this.#sets.isListedLater(member, path).catch(() => false)) ? undefined : answer
  }

  /** Like `#knowing`, but a remote member that has the requested item is not asked separately whether it has the package. */
  async #lookUp<T>(name: string, find: Find<T>): Promise<T | undefined> {
    if (this.#parts.merges(name)) return (await first(await this.#asked(name), find))?.found
    const local = await this.#owning(this.#local, name)
    if (local.length > 0) return (await first(local, find))?.found
    if (await this.#isHidden(name)) return undefined
    for (const member of this.#remote) {
      const found = await find(member)
      // The package was published here while the upstream was asked.
      if (await this.#isOurs(name)) return this.#lookUp(name, find)
      if (found !== undefined) return found
      if (!this.record.mergesUpstreams && (await member.package(name))) return undefined
    }
    return undefined
  }

  /** The members that provide a package. A name whose versions were all removed stays reserved, so its members still count. */
  async #knowing(name: string): Promise<Repository[]> {
    if (this.#parts.merges(name)) return known(await this.#asked(name), name)
    const local = await this.#owning(this.#local, name)
    if (local.length > 0 || (await this.#isHidden(name))) return local
    const remote = await this.#providing(async (member) => (await member.package(name)) && member)
    // The package was published here while the upstream was asked.
    const published = remote.length > 0 ? await this.#owning(this.#local, name) : []
    return published.length > 0 ? published : remote
  }

  /** The members to ask about a name whose versions are merged. */
  async #asked(name: string): Promise<readonly Repository[]> {
    return (await this.#isHidden(name)) ? this.#local : this.#withoutLeftOut
  }

  /** Whether a local member has the name, so that remote members are not asked. */
  async #isOurs(name: string): Promise<boolean> {
    return !this.#parts.merges(name) && (await this.#owning(this.#local, name)).length > 0
  }

  /** Whether remote members are not asked although no readable member has the name: a hidden one has it, or it lies within a local name. */
  async #isHidden(name: string): Promise<boolean> {
    const { hidden, grammar, merges } = this.#parts
    if ((await this.#owning(hidden, name)).length > 0) return true
    const outer = this.hasRemoteMember ? guardingNames(name, grammar, merges) : []
    const owners = await Promise.all(outer.map((one) => known([...this.#local, ...hidden], one)))
    return owners.some((members) => members.length > 0) && !(await isKnownUpstream(this.#remote, grammar, name))
  }

  async #mentionsPrivateName(path: string): Promise<boolean> {
    const { grammar } = this.#parts
    for (const name of grammar?.mentioned?.(path) ?? [])
      if ((await this.#isTaken(name)) && !(await isKnownUpstream(this.#remote, grammar, name, path))) return true
    return false
  }

  async #isTaken(name: string): Promise<boolean> {
    return !isIndexSet(name) && ((await this.#isOurs(name)) || (await this.#isHidden(name)))
  }

  /** The local members that have the package, or another version of what it is a version of. */
  async #owning(members: readonly Repository[], name: string): Promise<Repository[]> {
    const released = this.#parts.grammar?.release?.(name)?.package
    const found = await known(members, name)
    return found.length > 0 || released === undefined ? found : known(members, released)
  }
}

/** The first member that has a name provides its entry. */
function mergePages<T>({ limit }: PageRequest, pages: readonly T[][], name: (entry: T) => string): T[] {
  const merged = new Map<string, T>()
  for (const entries of pages) for (const entry of entries) if (!merged.has(name(entry))) merged.set(name(entry), entry)
  return [...merged.entries()]
    .sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
    .slice(0, limit)
    .map(([, entry]) => entry)
}

/**
 * Returns the first result. If one member refuses the request, another may still have a result, which is then contested. If none has, throws
 * the first refusal.
 */
async function first<T>(
  members: readonly Repository[],
  find: Find<T>,
): Promise<{ member: Repository; found: T; isContested: boolean } | undefined> {
  let refusal: RegistryError | undefined
  for (const member of members) {
    try {
      const found = await find(member)
      if (found !== undefined) return { member, found, isContested: refusal !== undefined }
    } catch (error) {
      refusal ??= refusalIn(error)
    }
  }
  if (refusal) throw refusal
  return undefined
}

/** Rethrows errors that are not refusals. */
function refusalIn(error: unknown): RegistryError {
  if (error instanceof RegistryError && error.kind === 'forbidden') return error
  throw error
}

function isIndexFile(found: unknown): boolean {
  return typeof found === 'object' && found !== null && 'package' in found && isIndexSet(String(found.package))
}

function join(members: readonly Repository[], stamps: readonly string[]): string {
  return members.map((member, i) => `${member.record.scope}:${stamps[i]}`).join(',')
}

/** Whether it is known without waiting that none of the members has the name. */
function lack(members: readonly Repository[], name: string): boolean {
  return members.every((member) => atOnce(member.stamp(name)) === UNKNOWN)
}

async function known(members: readonly Repository[], name: string): Promise<Repository[]> {
  const found = await Promise.all(members.map((member) => member.package(name)))
  return members.filter((_, i) => found[i] !== undefined)
}
