/** Repositories as a principal sees them: through their rules, and a virtual one through what may be read of its members. */

import type { Digest, ScopedPath } from '../../contract/records/files.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord, RepositoryRules } from '../../contract/records/repositories.js'
import type { SafeguardsRecord } from '../../contract/records/safeguards.js'
import { siteOf } from '../../format/download-site.js'
import { type Format, formatMissingError } from '../../format/format.js'
import type { Grammar } from '../../format/grammar.js'
import type { UpstreamIndexSupport } from '../../format/index-set.js'
import type { ReasonSource } from '../../format/reason.js'
import type { Repository, RepositoryMember, SingleRepository } from '../../format/repository.js'
import type { UpstreamProtocol } from '../../format/upstream.js'
import { RegistryError } from '../../runtime/errors.js'
import { Memo } from '../../runtime/memo.js'
import { sha256 } from '../../runtime/sha256.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { isSnapshot } from '../../stores/snapshots/snapshot.js'
import { deniedVersions } from '../access/denied-files.js'
import type { Gate } from '../access/gate.js'
import { ALL_PATHS, type PathRights, withDenies } from '../access/path-rights.js'
import { inOrder, type PathSet } from '../access/path-set.js'
import { staleDataError } from '../access/refusal.js'
import type { KnownAdvisories } from '../advisories/known.js'
import { OutdatedRepository } from '../kinds/outdated.js'
import { type PackageLayout, packageLayout, RestrictedRepository } from '../kinds/screened/restricted.js'
import { type ScreenParts, screen } from '../kinds/screened/screen.js'
import { closedAmong } from '../kinds/virtual/closed-upstreams.js'
import { ListedFiles } from '../kinds/virtual/listed-files.js'
import { LocalHolders } from '../kinds/virtual/local-holders.js'
import type { VirtualParts } from '../kinds/virtual/member-choice.js'
import { VirtualRepository } from '../kinds/virtual/virtual.js'
import { joinReasons } from '../rules/derived.js'
import { frozenReasons } from '../rules/frozen-reasons.js'
import { hasReviews, reviewReasons } from '../rules/review.js'
import { RuleSet } from '../rules/rule-set.js'
import { safeguardReasons, safeguardsFor } from '../rules/safeguards.js'
import { withUndated } from '../rules/undated.js'
import { BlocksOfRegistry } from './other-blocks.js'

export interface ViewOptions {
  metadata: Pick<
    Metadata,
    | 'repository'
    | 'repositories'
    | 'scope'
    | 'file'
    | 'version'
    | 'allVersions'
    | 'access'
    | 'snapshots'
    | 'configured'
    | 'clock'
    | 'package'
  > &
    ScreenParts['metadata']
  formats: readonly Format[]
  /** Opens a hosted or remote repository. */
  open: (record: RepositoryRecord) => SingleRepository
  /** Whether the format comes from a module that is not loaded. Default: all formats are known. */
  lacksFormat?: (record: RepositoryRecord) => boolean
  grammar: (record: RepositoryRecord) => Grammar | undefined
  /** How the versions in the repository consist of parts. Default: they have none. */
  parts?: (record: RepositoryRecord) => Format['parts']
  nowMs: () => number
  /**
   * Why versions in a repository that is not virtual may not be used, besides rules. It gives the same sources until the configuration
   * changes. Default: for no other reason.
   */
  reasons?: (record: RepositoryRecord) => readonly ReasonSource[]
  /** Default: none are known. */
  advisories?: KnownAdvisories
  access: Gate
  /** Whether the format has indexes over whole repositories. */
  hasIndexSets: (record: RepositoryRecord) => boolean
  /** How the indexes of upstreams are read that become part of those of a virtual repository. */
  mergedIndexes: (record: RepositoryRecord) => UpstreamIndexSupport | undefined
  /** The same as in `MergedSetsParts`. */
  buildIndexes?: (record: RepositoryRecord, set: string) => Promise<boolean>
  /** The same as in `MergedSetsParts`. */
  listed: (record: RepositoryRecord, path: string) => Promise<boolean>
  /** At a node: does it hold the repository. Default: it holds all. */
  holds?: (record: RepositoryRecord) => boolean
  /** Where a digest is recorded, visible files only. */
  holders?: (digest: Digest, scope?: string) => Promise<ScopedPath[]>
}

interface Opened {
  record: RepositoryRecord
  repository: SingleRepository
  /** Wrappers, by the digests of the reasons. The one that was used last comes last. */
  screened: Map<string, ScreenedView>
}

interface ScreenedView {
  repository: SingleRepository
  reasons: ReasonSource
}

/** What all requests to a virtual repository share until the configuration changes. */
interface SharedVirtual {
  configured: number
  holders: LocalHolders
  /** The result of `#lettersOf` for each principal, while no member is stale. */
  letters: WeakMap<Principal, string>
  /** What principals with the same letters share. */
  byLetters: Memo<SharedMembers>
}

interface SharedMembers {
  parts: VirtualParts
  /** The result of `forRepeats`. */
  repeating: Repository
}

/** Number of wrappers that one repository keeps. Those for outdated safeguards count too. */
const VIEWS = 64

export class RepositoryViews {
  readonly #options: ViewOptions
  readonly #opened = new Map<string, Opened>()
  #openedAtLook = 0
  /** The key is the record, because several repositories can share one object of inherited rules. */
  readonly #ruleSets = new WeakMap<RepositoryRecord, RuleSet>()
  readonly #frozen = new WeakMap<RepositoryRecord, ReasonSource[]>()
  readonly #safeguarded = new WeakMap<RepositoryRecord, { safeguards: SafeguardsRecord; sources: ReasonSource[] }>()
  /** The results of `members` without further reasons. They hold until the configuration changes. */
  readonly #members = new WeakMap<RepositoryRecord, { configured: number; members: readonly RepositoryMember[] }>()
  readonly #virtuals = new WeakMap<RepositoryRecord, SharedVirtual>()
  readonly #listedFiles: ListedFiles
  readonly #upstreams: ReadonlyMap<string, UpstreamProtocol | undefined>
  #blocks: BlocksOfRegistry | undefined

  constructor(options: ViewOptions) {
    this.#options = options
    this.#upstreams = new Map(options.formats.map(({ name, upstream }) => [name, upstream]))
    this.#listedFiles = new ListedFiles(options.metadata)
  }

  /**
   * Throws `unavailable` without the format, since rules and rights could then not be applied. Local versions whose files are all
   * in `denied` are left out.
   */
  repository(record: RepositoryRecord, principal: Principal, denied: readonly PathSet[] = []): Repository {
    if (this.#options.lacksFormat?.(record)) throw formatMissingError(record)
    const local = denied.length > 0 ? [deniedVersions(denied, this.#options.grammar(record))] : []
    const all = this.members(record, local)
    if (record.type !== 'virtual' && all[0]) return all[0].repository
    this.#refuseHalfKnown(record, all)
    const letters = this.#lettersOf(record, principal)
    // The refusal of a stale member says how old it is now.
    const isOwn = local.length > 0 || letters.includes('s')
    const parts = isOwn
      ? this.#partsOf(record, principal, all, letters)
      : this.#sharedMembers(record, principal, letters).parts
    return new VirtualRepository(record, parts)
  }

  /** A hosted or remote repository behind its rules. Throws like `repository`. */
  screened(record: RepositoryRecord): SingleRepository {
    if (this.#options.lacksFormat?.(record)) throw formatMissingError(record)
    return this.members(record)[0]?.repository ?? this.#screened(record)
  }

  /** A local member with the rules and denies of a virtual repository around it, so that it has the versions that clients see there. */
  member(virtual: RepositoryRecord, record: RepositoryRecord, principal: Principal): Repository {
    const denied = [virtual, record].flatMap((one) => this.#options.access.deniedPaths(principal, 'read', one))
    const local = denied.length > 0 ? [deniedVersions(denied, this.#options.grammar(record))] : []
    const found = this.members(virtual, local).find((member) => member.record.scope === record.scope)
    return found?.repository ?? this.repository(record, principal, denied)
  }

  /** Tells the packages that the principal may read in a member of a repository, or in the repository itself; undefined: none. */
  readableNames(
    record: RepositoryRecord,
    member: RepositoryRecord,
    principal: Principal,
  ): ((name: string) => boolean) | undefined {
    const { access } = this.#options
    if (access.stale(member) || access.allowedPrefixes(principal, member, ['read']).length === 0) return undefined
    const rights = this.#rightsIn(member, principal, this.#deniedIn(record, principal))
    const { folderOf } = this.#layoutOf(record)
    return (name) => !rights || rights.allows(folderOf(name))
  }

  /** A virtual repository that many requests share, only to tell whether a reply can be repeated. */
  forRepeats(record: RepositoryRecord, principal: Principal): Repository {
    return this.#sharedMembers(record, principal, this.#lettersOf(record, principal)).repeating
  }

  #sharedMembers(record: RepositoryRecord, principal: Principal, letters: string): SharedMembers {
    const { byLetters } = this.#shared(record)
    const known = byLetters.get(letters)
    if (known) return known
    const all = this.members(record)
    this.#refuseHalfKnown(record, all)
    const parts = this.#partsOf(record, principal, all, letters)
    const shared = { parts, repeating: new VirtualRepository(record, parts) }
    byLetters.set(letters, shared)
    return shared
  }

  #partsOf(
    record: RepositoryRecord,
    principal: Principal,
    all: readonly RepositoryMember[],
    readableMembers: string,
  ): VirtualParts {
    const members: SingleRepository[] = []
    const hidden: SingleRepository[] = []
    const remote: { member: SingleRepository; isReadable: boolean }[] = []
    const isByPath = readableMembers.length > all.length
    const denied = isByPath ? this.#deniedIn(record, principal) : []
    for (const [place, { record: member, repository }] of all.entries()) {
      const letter = readableMembers[place]
      const rights = isByPath && this.#rightsIn(member, principal, denied)
      const readable = rights ? new RestrictedRepository(repository, rights, this.#layoutOf(record)) : repository
      if (letter !== 'n') members.push(letter === 's' ? this.#outdated(readable) : readable)
      if (member.type === 'local' && (letter === 'n' || rights)) hidden.push(repository)
      if (member.type !== 'local')
        remote.push({ member: letter === 'n' ? repository : readable, isReadable: letter !== 'n' })
    }
    const indexes = this.#options.hasIndexSets(record) ? this.recorded(record) : undefined
    const grammar = this.#options.grammar(record)
    const merges = (name: string) => this.merges(record, name)
    const { buildIndexes } = this.#options
    const support = all.some(({ record: { type } }) => type === 'remote') && this.#options.mergedIndexes(record)
    const build = async (set: string) => !record.snapshot && (await buildIndexes?.(record, set)) === true
    const listed = (path: string) => this.#options.listed(record, path)
    const generations = () => this.#options.metadata.allVersions(record.scope)
    const merging =
      support && buildIndexes ? { support, build, listed, generations, files: this.#listedFiles } : undefined
    const { holders } = this.#shared(record)
    return {
      members,
      hidden,
      closed: closedAmong(record, remote),
      merges,
      grammar,
      indexes,
      merging,
      holders,
      readableMembers,
    }
  }

  /** A repository for clients that change it. They see its held versions, to which they may add files, and the parts of refused ones. */
  writable(record: RepositoryRecord, principal: Principal): Repository {
    const seen = this.repository(record, principal)
    return record.type === 'local' ? this.#screened(record, [], { isForWriter: true }) : seen
  }

  /** What is recorded for a repository itself, without its rules. */
  recorded(record: RepositoryRecord): SingleRepository {
    return this.#open(record).repository
  }

  /**
   * The repository itself, or the members of a virtual one and of those in it, in order, whoever asks. `local`: further reasons to refuse
   * versions in the local ones.
   */
  members(record: RepositoryRecord, local: readonly ReasonSource[] = []): readonly RepositoryMember[] {
    const { configured } = this.#options.metadata
    const known = local.length === 0 ? this.#members.get(record) : undefined
    if (known?.configured === configured) return known.members
    const members = this.#leaves(record, [], new Set()).map(({ record: leaf, above }) => ({
      record: leaf,
      repository: this.#screened(leaf, leaf.type === 'local' ? [...local, ...above] : above),
    }))
    if (local.length === 0) this.#members.set(record, { configured, members })
    return members
  }

  /** Whether a virtual repository shows the versions of all members for this name. */
  merges(record: RepositoryRecord, name: string): boolean {
    const released = this.#options.grammar(record)?.release?.(name)?.package ?? name
    return this.#rulesOf(record).some((rules) => rules.merges(released))
  }

  hasUpstream(record: RepositoryRecord): boolean {
    return this.members(record).some((member) => member.record.type === 'remote')
  }

  /** Whether a node may hold all members of a repository. Default of `holds`: this machine. */
  holdsMembers(record: RepositoryRecord, holds = this.#options.holds): boolean {
    return !holds || record.type !== 'virtual' || this.members(record).every((member) => holds(member.record))
  }

  /** The members that this node may not hold, and whose packages would take the place of those of a later member that it holds. */
  unheldEarlierMembers(record: RepositoryRecord): RepositoryRecord[] {
    const { holds } = this.#options
    if (!holds || this.holdsMembers(record)) return []
    const members = this.members(record).map((member) => member.record)
    const precedesHeld = ({ type }: RepositoryRecord, place: number) =>
      members.slice(place + 1).some((later) => later.type === type && holds(later))
    return members.filter((member, place) => !holds(member) && precedesHeld(member, place))
  }

  /**
   * Whether a node may get the bytes of a scope: not when rules block every record of them there. Their age is no reason. The files of a
   * virtual repository are indexes that name the packages of all members, so the node must hold them all.
   */
  async passes(scope: string, digest: Digest, holds?: ViewOptions['holds']): Promise<boolean> {
    const { metadata, holders } = this.#options
    const record = metadata.scope(scope)
    // Reading the rows of a snapshot must not depend on these rows.
    if (record?.snapshot?.rows.digest === digest) return true
    if (record?.type === 'virtual') return this.holdsMembers(record, holds)
    const screen = record && this.#screened(record).screen
    if (!screen || !holders) return true
    const paths = (await holders(digest, scope)).filter((holder) => holder.scope === scope).map(({ path }) => path)
    for (const { path } of (await metadata.snapshots.of(scope)?.files(digest)) ?? []) paths.push(path)
    for (const path of paths) {
      const file = await metadata.file(scope, path)
      if (file && !(await screen.blocks(file))) return true
    }
    return paths.length === 0
  }

  /** The paths that are denied in a repository, or that a deny covers in one of its members. */
  #deniedIn(record: RepositoryRecord, principal: Principal): PathSet[] {
    const { access } = this.#options
    const inMembers = this.members(record).flatMap((one) => access.forbiddenPaths(principal, 'read', one.record))
    return inOrder([...access.deniedPaths(principal, 'read', record), ...inMembers])
  }

  /**
   * undefined: the same holds for all paths of the member. A remote member gets the denies of all others, because a public package must not
   * take the place of a denied one.
   */
  #rightsIn(member: RepositoryRecord, principal: Principal, denied: readonly PathSet[]): PathRights | undefined {
    const own = this.#options.access.pathRights(principal, member)
    return member.type === 'remote' && denied.length > 0 ? withDenies(own ?? ALL_PATHS, denied) : own
  }

  #layoutOf(record: RepositoryRecord): PackageLayout {
    return packageLayout(this.#options.grammar(record), this.#options.parts?.(record))
  }

  /**
   * A letter for each member of a virtual repository: the principal may read something in it (y), may not (n), or could if it were not stale
   * (s). If rights depend on the path, their digest follows.
   */
  #lettersOf(record: RepositoryRecord, principal: Principal): string {
    const { access } = this.#options
    const members = this.members(record)
    const known = members.some((member) => access.stale(member.record)) ? undefined : this.#shared(record).letters
    const remembered = known?.get(principal)
    if (remembered !== undefined) return remembered
    let letters = ''
    let digests = access.pathRights(principal, record)?.digest ?? ''
    for (const { record: member } of members) {
      const { allowed, stale } = access.decide(principal, 'read', member)
      const rights = allowed ? undefined : access.pathRights(principal, member)
      if (rights) digests += ` ${letters.length}:${rights.digest}`
      if (rights?.prefixes.length) letters += access.stale(member) ? 's' : 'y'
      else letters += allowed ? 'y' : stale ? 's' : 'n'
    }
    if (digests !== '') letters += ` ${sha256(digests)}`
    if (!letters.includes('s')) known?.set(principal, letters)
    return letters
  }

  #outdated(member: SingleRepository): SingleRepository {
    return new OutdatedRepository(member, staleDataError(this.#options.access.stale(member.record) ?? ''))
  }

  #shared(record: RepositoryRecord): SharedVirtual {
    const { metadata, grammar, hasIndexSets } = this.#options
    const known = this.#virtuals.get(record)
    if (known?.configured === metadata.configured) return known
    const members = this.members(record).map((member) => member.record)
    const holding = [...(hasIndexSets(record) ? [record] : []), ...members.filter(({ type }) => type === 'local')]
    // Most changes of the configuration leave the members alone.
    const holders = known?.holders.isFor(holding)
      ? known.holders
      : new LocalHolders(metadata, holding, grammar(record)?.name)
    const byLetters = new Memo<SharedMembers>(1000 + 32 * members.length)
    const shared = { configured: metadata.configured, holders, letters: new WeakMap<Principal, string>(), byLetters }
    this.#virtuals.set(record, shared)
    return shared
  }

  /** A node that does not know the names of every local member might ask an upstream for a private one. */
  #refuseHalfKnown(record: RepositoryRecord, members: readonly RepositoryMember[]): void {
    const { holds } = this.#options
    if (!holds || !members.some((member) => member.record.type === 'remote')) return
    const unknown = members.find((member) => member.record.type === 'local' && !holds(member.record))
    if (!unknown) return
    throw new RegistryError('unavailable', `This node does not hold all members of ${record.key}; ask another one`, {
      code: 'members_not_held',
      retryAfter: 60,
    })
  }

  /** `above`: the rules of the virtual repositories on the path to the record. */
  #leaves(
    record: RepositoryRecord,
    above: ReasonSource[],
    seen: Set<string>,
  ): { record: RepositoryRecord; above: ReasonSource[] }[] {
    if (record.type !== 'virtual') return [{ record, above }]
    const rules = [...above, ...this.#ownReasons(record)]
    return record.members.flatMap((key) => {
      const member = this.#options.metadata.repository(key)
      if (!member || seen.has(key)) return []
      seen.add(key)
      return this.#leaves(member, rules, seen)
    })
  }

  /** For a record that is not virtual. Where every version may be used, there is no wrapper. */
  #screened(
    record: RepositoryRecord,
    above: readonly ReasonSource[] = [],
    { isForWriter = false } = {},
  ): SingleRepository {
    const { metadata, grammar, parts, nowMs, reasons } = this.#options
    const { repository, screened } = this.#open(record)
    const sources = [...above, ...this.#ownReasons(record), ...(reasons?.(record) ?? []), ...this.#safeguardsOf(record)]
    const { advisories } = this.#options
    const advisor = advisories?.advisor(record) ?? advisories?.repackagedMalware(record)
    // Malware is the first thing to say about a version.
    if (advisor) sources.unshift(advisor)
    const site = siteOf(record, this.#upstreamOf(record))
    const elsewhere = site && this.#otherBlocks()
    if (elsewhere?.reasons) sources.push(elsewhere.reasons)
    if (sources.length === 0) return repository
    if (!isForWriter && hasReviews(record)) sources.push(reviewReasons(record.key))
    const allowsUndated = record.type === 'remote' && metadata.access('safeguards', 'registry')?.undated === 'allow'
    const joined = allowsUndated ? withUndated(joinReasons(sources), 'allow') : joinReasons(sources)
    const digests = isForWriter ? `${joined.digest} for writers` : joined.digest
    const known = screened.get(digests)
    screened.delete(digests)
    if (known) {
      screened.set(digests, known)
      return known.repository
    }
    // Each update of the advisories leaves wrappers behind, with all the verdicts that they remember.
    for (const [key, view] of screened)
      if (screened.size >= VIEWS || !key.startsWith(view.reasons.digest)) screened.delete(key)
    const rules = { reasons: joined, grammar: grammar(record) ?? {}, nowMs }
    const mirror = site && { site, elsewhere: elsewhere?.reasons && elsewhere }
    const made = screen(repository, { ...rules, metadata, parts: parts?.(record), isForWriter, mirror })
    screened.set(digests, { repository: made, reasons: joined })
    return made
  }

  #upstreamOf(record: RepositoryRecord): UpstreamProtocol | undefined {
    return record.type === 'remote' ? this.#upstreams.get(record.format) : undefined
  }

  #otherBlocks(): BlocksOfRegistry {
    if (this.#blocks?.configured !== this.#options.metadata.configured)
      this.#blocks = new BlocksOfRegistry({
        ...this.#options,
        upstreamOf: (record) => this.#upstreamOf(record),
        members: (record) => this.members(record),
      })
    return this.#blocks
  }

  #open(record: RepositoryRecord): Opened {
    const known = this.#opened.get(record.scope)
    if (known?.record === record) return known
    this.#forgetRemoved()
    const opened = {
      record,
      repository: this.#options.open(record),
      screened: new Map<string, ScreenedView>(),
    }
    this.#opened.set(record.scope, opened)
    return opened
  }

  /** Looks only when the table has doubled, so that opening a repository stays cheap among thousands. */
  #forgetRemoved(): void {
    if (this.#opened.size < 2 * this.#openedAtLook) return
    for (const scope of this.#opened.keys()) if (!this.#options.metadata.scope(scope)) this.#opened.delete(scope)
    this.#openedAtLook = this.#opened.size
  }

  #safeguardsOf(record: RepositoryRecord): ReasonSource[] {
    const { metadata, grammar, lacksFormat } = this.#options
    const safeguards = record.type === 'remote' ? metadata.access('safeguards', 'registry') : undefined
    if (!safeguards || lacksFormat?.(record)) return []
    const known = this.#safeguarded.get(record)
    if (known?.safeguards === safeguards) return known.sources
    const current = safeguardsFor(record, metadata)
    const source = current && safeguardReasons(current, record, grammar(record))
    this.#safeguarded.set(record, { safeguards, sources: source ? [source] : [] })
    return source ? [source] : []
  }

  /** The rules of a repository, and for a snapshot what was refused when it was taken. */
  #ownReasons(record: RepositoryRecord): ReasonSource[] {
    const { lacksFormat, grammar } = this.#options
    if (!isSnapshot(record) || lacksFormat?.(record)) return this.#rulesOf(record)
    const frozen = this.#frozen.get(record) ?? frozenReasons(record, grammar(record))
    this.#frozen.set(record, frozen)
    return [...frozen, ...this.#rulesOf(record)]
  }

  #rulesOf(record: RepositoryRecord): RuleSet[] {
    const { rules } = record
    if (!rules) return []
    const { lacksFormat, grammar } = this.#options
    const made =
      this.#ruleSets.get(record) ??
      new RuleSet(record.key, lacksFormat?.(record) ? withoutComparisons(rules) : rules, grammar(record))
    this.#ruleSets.set(record, made)
    return [made]
  }
}

/** A machine without the format cannot order versions. It still passes bytes on to nodes, which apply all rules to their clients. */
function withoutComparisons(rules: RepositoryRules): RepositoryRules {
  const blocked = rules.blocked.filter(({ versions = '' }) => !/[<>]/.test(versions))
  return { ...rules, blocked, cooldownExceptions: [] }
}
