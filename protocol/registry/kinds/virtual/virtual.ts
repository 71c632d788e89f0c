/**
 * Several repositories combined into one. Local members that have a package are merged; the first member that has a version or path
 * provides it. If no local member has the package, the first remote member that has it answers, so a public package can never replace
 * a private one. Administrators can choose names for which all members are merged, in their order, and can have the remote members merged
 * with each other for all names. Created for each request, with the members that the principal may read.
 */

import type { RecordedFile } from '../../../contract/records/files.js'
import { ALL_PACKAGES } from '../../../contract/records/listing.js'
import type { FileRecord, Package, VersionRecord } from '../../../contract/records/packages.js'
import { isIndexSet } from '../../../contract/records/packages.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import type { UpstreamFreshness } from '../../../format/freshness.js'
import { AWAY } from '../../../format/freshness.js'
import type { Grammar } from '../../../format/grammar.js'
import type { FileProvider, Repository } from '../../../format/repository.js'
import type { Outline } from '../../../format/sections.js'
import type { Bytes } from '../../../runtime/bytes.js'
import { RegistryError } from '../../../runtime/errors.js'
import type { Arrival } from '../../../stores/arrival.js'
import type { PageRequest } from '../../../stores/metadata/metadata.js'
import { isOutage } from '../checks.js'
import { UNKNOWN } from '../recorded.js'
import { isSilence, unlessSilent } from '../silence.js'
import { atOnce } from './at-once.js'
import { type ClosedUpstream, isOfClosed } from './closed-upstreams.js'
import { guardingNames, isKnownUpstream } from './enclosing.js'
import type { HoldingMembers, LocalHolders } from './local-holders.js'
import { MergedFiles } from './merged-files.js'
import { leftOutWarning, MergedSets, type MergedSetsParts } from './merged-sets.js'
import { mergedOutline } from './outline.js'

type Find<T> = (member: Repository) => Promise<T | undefined>

interface FoundFile<T> {
  member: Repository
  file: T
  /** The names of `FileProvider`, or undefined if the choice of the member depends on more than the local members' records. */
  names: readonly string[] | undefined
}

export interface VirtualParts {
  /** In order of priority. None of them is virtual. */
  members: readonly Repository[]
  /**
   * Local members that the principal may not read completely. Names that they hide are not looked up at an upstream. The readable part of
   * such a member is among `members`.
   */
  hidden: readonly Repository[]
  closed?: readonly ClosedUpstream[] | undefined
  merges: (name: string) => boolean
  /** The virtual repository's own index sets, for formats that have any. They list the packages of all members. */
  indexes?: Repository | undefined
  /** For index sets that contain those of upstreams. */
  merging?: MergedSetsParts | undefined
  grammar?: Grammar | undefined
  /** Knows all local members, and `indexes`. Default: each of them is asked about everything. */
  holders?: LocalHolders | undefined
  /** The same as in `Repository`. */
  readableMembers?: string | undefined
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
  /** The files that this object has returned. */
  #found: WeakMap<object, FoundFile<unknown>> | undefined
  /** The one package that was asked about. false: more than one. */
  #onlyName: string | false | undefined
  #files: MergedFiles | undefined
  isBeyondStamps = false

  constructor(record: RepositoryRecord, parts: VirtualParts) {
    this.key = record.key
    this.record = record
    this.#parts = parts
    const { members, indexes, merging } = parts
    const { local, remote } = byKind(members)
    this.#local = local
    this.#remote = remote
    // Index sets are the same for everybody, and the gate decides who gets them.
    this.#sets =
      indexes &&
      merging &&
      new MergedSets(
        merging,
        indexes,
        remote.map((member) => member.whole ?? member),
      )
  }

  get hasRemoteMember(): boolean {
    return this.#remote.length > 0
  }

  get readableMembers(): string | undefined {
    return this.#parts.readableMembers
  }

  hasReadOnly(name: string): boolean {
    return !this.isBeyondStamps && (this.#onlyName === undefined || this.#onlyName === this.#recordedName(name))
  }

  /** Names only the members that provide the package, so it is equal for principals who differ in other members. */
  stamp(name: string, reference?: string): string | Promise<string> {
    if (this.#parts.merges(name)) return this.#stampOfAll(name, reference)
    const holding = this.#parts.holders?.knownOfName(name)
    if (!holding) return this.#stampOf(name, reference)
    const local = among(this.#local, holding)
    const stamps = local.map((member) => atOnce(member.stamp(name, reference)))
    if (!stamps.every((stamp) => stamp !== undefined)) return this.#stampOf(name, reference)
    const own = join(local, stamps)
    // Remote members must not be asked about a name that a local member has.
    if (this.#remote.length === 0 || own !== '') return own
    return this.#publicStampAtOnce(name, reference) ?? this.#stampOf(name, reference)
  }

  /** The result of `#stampOf` for a name that no local member has anything to do with. undefined: it cannot be told without waiting. */
  #publicStampAtOnce(name: string, reference: string | undefined): string | undefined {
    if (!this.#areFree(this.#namesAround(name)) || this.#leftOut.length > 0) return undefined
    let joined = ''
    for (const member of this.#remote) {
      const stamp = atOnce(member.stamp(name, reference))
      if (stamp === undefined) return undefined
      if (stamp === UNKNOWN && this.#releasedIfPassedOver(member, name) !== undefined) return undefined
      if (stamp === UNKNOWN) continue
      joined += join([member], [stamp])
      if (!this.record.mergesUpstreams) break
    }
    return joined
  }

  async #stampOfAll(name: string, reference: string | undefined): Promise<string> {
    const members = await this.#candidates(await this.#asked(name), name)
    return join(members, await Promise.all(members.map((member) => member.stamp(name, reference))))
  }

  async #stampOf(name: string, reference: string | undefined): Promise<string> {
    const local = await this.#candidates(this.#local, name)
    const own = join(local, await Promise.all(local.map((member) => member.stamp(name, reference))))
    const isOwn = own !== '' || (this.#parts.grammar?.release && (await this.#isOurs(name)))
    if (isOwn || (await this.#isHidden(name))) return own
    const remote = await this.#providing(name, async (member) => {
      const stamp = await member.stamp(name, reference)
      return stamp === UNKNOWN ? undefined : join([member], [stamp])
    })
    return remote.join('')
  }

  /**
   * The results of the remote members that provide a package: the first one that has it, or all of them if they are merged. A member that
   * fails after another has answered is left out, as it would be without merging.
   */
  async #providing<T>(name: string, find: Find<T>): Promise<T[]> {
    const results: T[] = []
    for (const member of this.#remote) {
      if (this.#leftOut.includes(member)) break
      const found = await this.#inAnySection(member, find).catch((error: unknown) => {
        if (results.length === 0 || !isOutage(error)) throw error
      })
      if (found !== undefined) results.push(found)
      if (results.length > 0 && !this.record.mergesUpstreams) break
      if (await this.#hasOtherVersion(member, name)) break
    }
    return results
  }

  /** Where each version is a package of its own, an upstream that has any version of a name hides that name from later ones. */
  async #hasOtherVersion(member: Repository, name: string): Promise<boolean> {
    const released = this.#releasedIfPassedOver(member, name)
    return released !== undefined && (await member.package(released)) !== undefined
  }

  /** What the package is a version of. undefined also if it does not matter, because the member hides nothing from another one. */
  #releasedIfPassedOver(member: Repository, name: string): string | undefined {
    if (this.record.mergesUpstreams || member === this.#remote.at(-1)) return undefined
    return this.#parts.grammar?.release?.(name)?.package
  }

  /** Before a later upstream may answer for a name, this one must lack it in all its sections, also in those that nobody has asked for. */
  async #inAnySection<T>(member: Repository, find: Find<T>): Promise<T | undefined> {
    const found = await find(member)
    const isPassedOver = found === undefined && !this.record.mergesUpstreams && member !== this.#remote.at(-1)
    if (!isPassedOver || !member.readAllSections) return found
    await member.readAllSections()
    return find(member)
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
    this.#onlyName = false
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

  outline(section: string): Promise<Outline> {
    this.#onlyName = false
    return mergedOutline(this.record, this.#parts, section)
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
    this.#onlyName = false
    this.#files ??= new MergedFiles(this.#parts.members)
    return this.#files.page(page)
  }

  async open(file: RecordedFile): Promise<Bytes> {
    const found =
      this.#found?.get(file)?.member ?? (await this.#owner(file.path, (member) => member.file(file.path)))?.member
    const owner = found ?? this.#parts.members[0]
    if (!owner) throw new Error(`no member of ${this.key} holds ${file.path}`)
    return owner.open(file)
  }

  ready(file: RecordedFile): Bytes | undefined {
    return this.#found?.get(file)?.member.ready?.(file)
  }

  providerOf(file: FileRecord): FileProvider | undefined {
    const found = this.#found?.get(file)
    return found?.names && { member: found.member.whole ?? found.member, path: file.path, names: found.names }
  }

  agreesWith({ member, path, names }: FileProvider): boolean {
    const holding = this.#parts.holders?.knownOfPath(path)
    // The repository's own indexes take precedence over all members.
    if (!holding || holding.includes(this.record)) return false
    const [first] = among(this.#local, holding)
    const provider = first ?? this.#remote[0]
    const isSame = provider === member || (provider?.whole === member && provider.restriction?.showsFile(path) === true)
    return isSame && (first !== undefined || this.#areFree(names))
  }

  get members(): readonly Repository[] {
    this.isBeyondStamps = true
    return this.#parts.members
  }

  answering(name: string, isListed?: Find<boolean>): Promise<readonly Repository[]> {
    this.isBeyondStamps = true
    return this.#knowing(name, isListed)
  }

  merged(): Repository {
    this.isBeyondStamps = true
    const members = [...this.#local, ...this.#remote]
    return new VirtualRepository(this.record, { ...this.#parts, members, merges: () => true })
  }

  narrowed(keeps: (member: RepositoryRecord) => boolean): Repository {
    const members = this.#parts.members.filter(({ record }) => keeps(record))
    if (members.length === this.#parts.members.length) return this
    const narrowed = new VirtualRepository(this.record, { ...this.#parts, members })
    narrowed.isBeyondStamps = true
    return narrowed
  }

  held(): Repository {
    this.#onlyName = false
    return new VirtualRepository(this.record, {
      ...this.#parts,
      indexes: this.#parts.indexes?.held(),
      merging: undefined,
      members: this.#parts.members.map((member) => member.held()),
      closed: this.#parts.closed?.map(({ member, earlier }) => ({
        member: member.held(),
        earlier: earlier.map((one) => one.held()),
      })),
    })
  }

  revalidating(): Repository {
    return new VirtualRepository(this.record, {
      ...this.#parts,
      members: this.#parts.members.map((member) => member.revalidating?.() ?? member),
    })
  }

  async #owner<T extends FileRecord | Arrival>(path: string, find: Find<T>): Promise<FoundFile<T> | undefined> {
    const found = await this.#search(path, find)
    if (!found) return undefined
    const file: FileRecord | Arrival = found.file
    if ('digest' in file) this.#noteRead(file.package)
    else this.#onlyName = false
    this.#found ??= new WeakMap()
    this.#found.set(file, found)
    return found
  }

  async #search<T extends FileRecord | Arrival>(path: string, find: Find<T>): Promise<FoundFile<T> | undefined> {
    const { indexes, holders, grammar } = this.#parts
    const isMerged = await this.#sets?.refresh(path)
    const index = await (indexes && find(indexes))
    // An index is brought up to date when it is read.
    if (indexes && index) return { member: indexes, file: index, names: undefined }
    // What an upstream signed names its lists alone.
    if (isMerged) return undefined
    const local = holders ? among(this.#local, await holders.ofPath(path)) : this.#local
    const own = await first(local, async (member) => {
      const found = await find(member)
      // The index of one member lacks the packages of the others.
      return isIndexFile(found) ? undefined : found
    })
    if (own) return { member: own.member, file: own.found, names: own.isContested ? undefined : [] }
    if (this.hasRemoteMember && (await this.#mentionsPrivateName(path))) return undefined
    for (const member of this.#remote) {
      const name = member.packageOf ? member.packageOf(path) : path
      if (name === undefined) continue
      if (await this.#isTaken(name)) return undefined
      const file = await this.#unlessListedLater(member, path, find(member))
      const identity = file && (await member.identify?.(file, path))
      // An earlier upstream that lacks the file today may have it tomorrow.
      const isSettled = member === this.#remote[0] && !isIndexFile(file)
      if (file && (await this.#isTaken(identity?.package ?? name))) return undefined
      if (file) {
        const named = new Set([name, identity?.package ?? name, ...(grammar?.mentioned?.(path) ?? [])])
        const names = [...named].flatMap((one) => (isIndexSet(one) ? [] : this.#namesAround(one)))
        return { member, file, names: isSettled ? names : undefined }
      }
      // The first remote member that has the package provides all of it.
      const isMerged = this.record.mergesUpstreams || this.#parts.merges(name)
      if (!isMerged && (await this.#inAnySection(member, (one) => one.package(name)))) return undefined
      if (!isMerged && (await this.#hasOtherVersion(member, name))) return undefined
    }
    return undefined
  }

  /** A member that fails or hangs is passed over if its indexes say that it lacks the file. */
  async #unlessListedLater<T>(member: Repository, path: string, answer: Promise<T>): Promise<T | undefined> {
    if (!this.#sets || member === this.#remote.at(-1)) return answer
    const soon = await (member.unlessAway?.(answer) ?? answer)
    if (soon !== AWAY) return soon
    // Lists that cannot be read say nothing, and the client gets the member's own answer.
    return (await this.#sets.isListedLater(member.whole ?? member, path).catch(() => false)) ? undefined : answer
  }

  /** Like `#knowing`, but a remote member that has the requested item is not asked separately whether it has the package. */
  async #lookUp<T>(name: string, find: Find<T>): Promise<T | undefined> {
    this.#noteRead(name)
    if (this.#parts.merges(name))
      return (await first(await this.#candidates(await this.#asked(name), name), find))?.found
    const local = await this.#owning(this.#local, name)
    if (local.length > 0) return (await first(local, find))?.found
    if (await this.#isHidden(name)) return undefined
    for (const member of this.#remote) {
      const found = await this.#inAnySection(member, find)
      // The package was published here while the upstream was asked.
      if (await this.#isOurs(name)) return this.#lookUp(name, find)
      if (found !== undefined) return found
      if (!this.record.mergesUpstreams && (await member.package(name))) return undefined
      if (await this.#hasOtherVersion(member, name)) return undefined
    }
    return undefined
  }

  /** The members that provide a package. A name whose versions were all removed stays reserved, so its members still count. */
  async #knowing(name: string, isListed?: Find<boolean>): Promise<Repository[]> {
    this.#noteRead(name)
    if (this.#parts.merges(name)) return this.#known(await this.#asked(name), name, isListed)
    const local = await this.#owning(this.#local, name)
    if (local.length > 0 || (await this.#isHidden(name))) return local
    const remote = await this.#providing(name, async (member) =>
      (await hasPackage(member, name, isListed)) ? member : undefined,
    )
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
    for (const { record } of await this.#owning(hidden, name))
      if ((await this.#owning(among(this.#local, [record]), name)).length === 0) return true
    const outer = this.hasRemoteMember ? guardingNames(name, grammar, merges) : []
    const owners = await Promise.all(outer.map((one) => this.#known([...this.#local, ...hidden], one)))
    if (owners.some((members) => members.length > 0) && !(await isKnownUpstream(this.#remote, grammar, name)))
      return true
    return this.#isOfClosed(name)
  }

  async #isOfClosed(name: string): Promise<boolean> {
    const { closed = [], grammar, merges } = this.#parts
    if (closed.length === 0 || !this.hasRemoteMember || merges(name)) return false
    const released = grammar?.release?.(name)?.package
    return isOfClosed(closed, released === undefined ? [name] : [name, released])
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
    const found = await this.#known(members, name)
    return found.length > 0 || released === undefined ? found : this.#known(members, released)
  }

  async #known(members: readonly Repository[], name: string, isListed?: Find<boolean>): Promise<Repository[]> {
    const candidates = await this.#candidates(members, name)
    const found = await Promise.all(candidates.map((member) => hasPackage(member, name, isListed)))
    return candidates.filter((_, i) => found[i])
  }

  /** Leaves out the local members that have no records of the name. */
  async #candidates(members: readonly Repository[], name: string): Promise<readonly Repository[]> {
    const holding = await this.#parts.holders?.ofName(name)
    return holding ? members.filter(({ record }) => record.type !== 'local' || holding.includes(record)) : members
  }

  /** The names that keep a package from the remote members if a local member has one of them. */
  #namesAround(name: string): string[] {
    const { grammar, merges } = this.#parts
    const released = grammar?.release?.(name)?.package
    return [name, ...(released === undefined ? [] : [released]), ...guardingNames(name, grammar, merges)]
  }

  /** Whether it is known without waiting that no local member, hidden or not, has one of the names. */
  #areFree(names: readonly string[]): boolean {
    if (this.#parts.closed?.length) return false
    return names.every((name) => this.#parts.holders?.knownOfName(name)?.length === 0)
  }

  #noteRead(written: string): void {
    const name = this.#recordedName(written)
    this.#onlyName = this.#onlyName === undefined || this.#onlyName === name ? name : false
  }

  #recordedName(name: string): string {
    return this.#parts.grammar?.name?.(name) ?? name
  }
}

type MembersByKind = Record<'local' | 'remote', readonly Repository[]>

const sorted = new WeakMap<readonly Repository[], MembersByKind>()

/** Many requests share one list of members. */
function byKind(members: readonly Repository[]): MembersByKind {
  const known = sorted.get(members)
  if (known) return known
  const local = members.filter(({ record }) => record.type === 'local')
  const kinds = { local, remote: members.filter(({ record }) => record.type !== 'local') }
  sorted.set(members, kinds)
  return kinds
}

async function hasPackage(member: Repository, name: string, isListed: Find<boolean> | undefined): Promise<boolean> {
  return (await member.package(name)) !== undefined || (isListed !== undefined && (await isListed(member)) === true)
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

/** Leaves out the members that know nothing of the package. */
function join(members: readonly Repository[], stamps: readonly string[]): string {
  let joined = ''
  for (const [i, { record }] of members.entries()) if (stamps[i] !== UNKNOWN) joined += `${record.scope}:${stamps[i]},`
  return joined
}

function among(members: readonly Repository[], holding: HoldingMembers): Repository[] {
  return holding.length === 0 ? [] : members.filter(({ record }) => holding.includes(record))
}
