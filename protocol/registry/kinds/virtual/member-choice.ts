/**
 * Chooses the members of a virtual repository that answer for a name. Local members that have the package are merged. If none has it, the
 * first remote member that has it answers, so a public package can never replace a private one. Administrators can choose names for which
 * all members are merged, in their order, and can have the remote members merged with each other for all names.
 */
import { isIndexSet } from '../../../contract/records/packages.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import type { Grammar } from '../../../format/grammar.js'
import type { SingleRepository } from '../../../format/repository.js'
import { RegistryError } from '../../../runtime/errors.js'
import { isOutage } from '../checks.js'
import { type ClosedUpstream, isOfClosed } from './closed-upstreams.js'
import { guardingNames, isKnownUpstream } from './enclosing.js'
import type { HoldingMembers, LocalHolders } from './local-holders.js'
import type { MergedSetsParts } from './merged-sets.js'

export type Find<T> = (member: SingleRepository) => Promise<T | undefined>

export interface VirtualParts {
  /** In order of priority. None of them is virtual. */
  members: readonly SingleRepository[]
  /**
   * Local members that the principal may not read completely. Names that they hide are not looked up at an upstream. The readable part of
   * such a member is among `members`.
   */
  hidden: readonly SingleRepository[]
  closed?: readonly ClosedUpstream[] | undefined
  merges: (name: string) => boolean
  /** The virtual repository's own index sets, for formats that have any. They list the packages of all members. */
  indexes?: SingleRepository | undefined
  /** For index sets that contain those of upstreams. */
  merging?: MergedSetsParts | undefined
  grammar?: Grammar | undefined
  /** Knows all local members, and `indexes`. Default: each of them is asked about everything. */
  holders?: LocalHolders | undefined
  /** The same as in `VirtualMembers`. */
  readableMembers?: string | undefined
}

export class MemberChoice {
  readonly record: RepositoryRecord
  readonly parts: VirtualParts
  readonly local: readonly SingleRepository[]
  readonly remote: readonly SingleRepository[]
  /** The remote members that a list of all packages has left out. They are not asked about the packages that it has listed either. */
  leftOut: readonly SingleRepository[] = []

  constructor(record: RepositoryRecord, parts: VirtualParts) {
    const { local, remote } = byKind(parts.members)
    this.record = record
    this.parts = parts
    this.local = local
    this.remote = remote
  }

  /** The members that provide a package. A name whose versions were all removed stays reserved, so its members still count. */
  async knowing(name: string, isListed?: Find<boolean>): Promise<SingleRepository[]> {
    if (this.parts.merges(name)) return this.#known(await this.asked(name), name, isListed)
    const local = await this.#owning(this.local, name)
    if (local.length > 0 || (await this.isHidden(name))) return local
    const remote = await this.providing(name, async (member) =>
      (await hasPackage(member, name, isListed)) ? member : undefined,
    )
    // The package was published here while the upstream was asked.
    const published = remote.length > 0 ? await this.#owning(this.local, name) : []
    return published.length > 0 ? published : remote
  }

  /** Like `knowing`, but a remote member that has the requested item is not asked separately whether it has the package. */
  async lookUp<T>(name: string, find: Find<T>): Promise<T | undefined> {
    if (this.parts.merges(name)) return (await first(await this.candidates(await this.asked(name), name), find))?.found
    const local = await this.#owning(this.local, name)
    if (local.length > 0) return (await first(local, find))?.found
    if (await this.isHidden(name)) return undefined
    for (const member of this.remote) {
      const found = await this.inAnySection(member, find)
      // The package was published here while the upstream was asked.
      if (await this.isOurs(name)) return this.lookUp(name, find)
      if (found !== undefined) return found
      if (!this.record.mergesUpstreams && (await member.package(name))) return undefined
      if (await this.hasOtherVersion(member, name)) return undefined
    }
    return undefined
  }

  /**
   * The results of the remote members that provide a package: the first one that has it, or all of them if they are merged. A member that
   * fails after another has answered is left out, as it would be without merging.
   */
  async providing<T>(name: string, find: Find<T>): Promise<T[]> {
    const results: T[] = []
    for (const member of this.remote) {
      if (this.leftOut.includes(member)) break
      const found = await this.inAnySection(member, find).catch((error: unknown) => {
        if (results.length === 0 || !isOutage(error)) throw error
      })
      if (found !== undefined) results.push(found)
      if (results.length > 0 && !this.record.mergesUpstreams) break
      if (await this.hasOtherVersion(member, name)) break
    }
    return results
  }

  /** Where each version is a package of its own, an upstream that has any version of a name hides that name from later ones. */
  async hasOtherVersion(member: SingleRepository, name: string): Promise<boolean> {
    const released = this.releasedIfPassedOver(member, name)
    return released !== undefined && (await member.package(released)) !== undefined
  }

  /** What the package is a version of. undefined also if it does not matter, because the member hides nothing from another one. */
  releasedIfPassedOver(member: SingleRepository, name: string): string | undefined {
    if (this.record.mergesUpstreams || member === this.remote.at(-1)) return undefined
    return this.parts.grammar?.release?.(name)?.package
  }

  /** Before a later upstream may answer for a name, this one must lack it in all its sections, also in those that nobody has asked for. */
  async inAnySection<T>(member: SingleRepository, find: Find<T>): Promise<T | undefined> {
    const found = await find(member)
    const isPassedOver = found === undefined && !this.record.mergesUpstreams && member !== this.remote.at(-1)
    if (!isPassedOver || !member.upstream?.readAllSections) return found
    await member.upstream.readAllSections()
    return find(member)
  }

  get withoutLeftOut(): readonly SingleRepository[] {
    return this.parts.members.filter((member) => !this.leftOut.includes(member))
  }

  /** The members to ask about a name whose versions are merged. */
  async asked(name: string): Promise<readonly SingleRepository[]> {
    return (await this.isHidden(name)) ? this.local : this.withoutLeftOut
  }

  /** Whether a local member has the name, so that remote members are not asked. */
  async isOurs(name: string): Promise<boolean> {
    return !this.parts.merges(name) && (await this.#owning(this.local, name)).length > 0
  }

  /** Whether remote members are not asked although no readable member has the name: a hidden one has it, or it lies within a local name. */
  async isHidden(name: string): Promise<boolean> {
    const { hidden, grammar, merges } = this.parts
    for (const { record } of await this.#owning(hidden, name))
      if ((await this.#owning(among(this.local, [record]), name)).length === 0) return true
    const outer = this.remote.length > 0 ? guardingNames(name, grammar, merges) : []
    const owners = await Promise.all(outer.map((one) => this.#known([...this.local, ...hidden], one)))
    if (owners.some((members) => members.length > 0) && !(await isKnownUpstream(this.remote, grammar, name)))
      return true
    return this.#isOfClosed(name)
  }

  /** Whether a local member, readable or not, keeps the name from the remote members. */
  async isTaken(name: string): Promise<boolean> {
    return !isIndexSet(name) && ((await this.isOurs(name)) || (await this.isHidden(name)))
  }

  /** Leaves out the local members that have no records of the name. */
  async candidates(members: readonly SingleRepository[], name: string): Promise<readonly SingleRepository[]> {
    const holding = await this.parts.holders?.ofName(name)
    return holding ? members.filter(({ record }) => record.type !== 'local' || holding.includes(record)) : members
  }

  /** The names that keep a package from the remote members if a local member has one of them. */
  namesAround(name: string): string[] {
    const { grammar, merges } = this.parts
    const released = grammar?.release?.(name)?.package
    return [name, ...(released === undefined ? [] : [released]), ...guardingNames(name, grammar, merges)]
  }

  /** Whether it is known without waiting that no local member, hidden or not, has one of the names. */
  areFree(names: readonly string[]): boolean {
    if (this.parts.closed?.length) return false
    return names.every((name) => this.parts.holders?.knownOfName(name)?.length === 0)
  }

  async #isOfClosed(name: string): Promise<boolean> {
    const { closed = [], grammar, merges } = this.parts
    if (closed.length === 0 || this.remote.length === 0 || merges(name)) return false
    const released = grammar?.release?.(name)?.package
    return isOfClosed(closed, released === undefined ? [name] : [name, released])
  }

  /** The local members that have the package, or another version of what it is a version of. */
  async #owning(members: readonly SingleRepository[], name: string): Promise<SingleRepository[]> {
    const released = this.parts.grammar?.release?.(name)?.package
    const found = await this.#known(members, name)
    return found.length > 0 || released === undefined ? found : this.#known(members, released)
  }

  async #known(
    members: readonly SingleRepository[],
    name: string,
    isListed?: Find<boolean>,
  ): Promise<SingleRepository[]> {
    const candidates = await this.candidates(members, name)
    const found = await Promise.all(candidates.map((member) => hasPackage(member, name, isListed)))
    return candidates.filter((_, i) => found[i])
  }
}

type MembersByKind = Record<'local' | 'remote', readonly SingleRepository[]>

const sorted = new WeakMap<readonly SingleRepository[], MembersByKind>()

/** Many requests share one list of members. */
function byKind(members: readonly SingleRepository[]): MembersByKind {
  const known = sorted.get(members)
  if (known) return known
  const local = members.filter(({ record }) => record.type === 'local')
  const kinds = { local, remote: members.filter(({ record }) => record.type !== 'local') }
  sorted.set(members, kinds)
  return kinds
}

async function hasPackage(
  member: SingleRepository,
  name: string,
  isListed: Find<boolean> | undefined,
): Promise<boolean> {
  return (await member.package(name)) !== undefined || (isListed !== undefined && (await isListed(member)) === true)
}

/**
 * Returns the first result. If one member refuses the request, another may still have a result, which is then contested. If none has, throws
 * the first refusal.
 */
export async function first<T>(
  members: readonly SingleRepository[],
  find: Find<T>,
): Promise<{ member: SingleRepository; found: T; isContested: boolean } | undefined> {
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
export function refusalIn(error: unknown): RegistryError {
  if (error instanceof RegistryError && error.kind === 'forbidden') return error
  throw error
}

export function among(members: readonly SingleRepository[], holding: HoldingMembers): SingleRepository[] {
  return holding.length === 0 ? [] : members.filter(({ record }) => holding.includes(record))
}
