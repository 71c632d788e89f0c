/**
 * A repository's packages as far as a principal may see them. A version is visible if the principal may see one of its files, and a package
 * if one of its versions is.
 */

import type { PackageFile } from '../../contract/records/files.js'
import type { FileRecord, Package, VersionRecord } from '../../contract/records/packages.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import type { VersionRefusal } from '../../format/reason.js'
import { type MemberRestriction, membersOf, type Repository, type SingleRepository } from '../../format/repository.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Gate } from '../access/gate.js'
import { type DescribedPackage, describePackage } from './entry.js'
import type { LargePackages } from './large-packages.js'
import { newestOf } from './newest.js'
import { withOffers } from './offers.js'
import {
  inFull,
  isVersion,
  type ReadPackage,
  readPackage,
  type ShownPackage,
  type ShownVersion,
  shownVersion,
  withNewestInFull,
} from './reader.js'
import { answeringFor, judgedVersions, mayRefusePackage, type RefusedParts } from './refused.js'

export interface ViewParts {
  gate: Gate
  formats: readonly Format[]
  /** Opens a repository as the principal sees it. */
  open: (record: RepositoryRecord, principal: Principal) => Repository
  /** Finds packages that only indexes of upstreams list, and versions that rules refuse. Default: they are not shown. */
  catalogue?: RefusedParts & {
    largePackages: LargePackages<ShownPackage>
    refusedVersions: LargePackages<Pick<ReadPackage, 'versions'>>
  }
}

export interface KnownPackage extends ShownPackage {
  /** The versions that package rules refuse. If there are no others, the newest one is among them. */
  refused: readonly ShownVersion[]
}

export class CatalogueView {
  readonly format: Format | undefined
  readonly repository: Repository
  readonly #gate: Gate
  readonly #principal: Principal
  readonly #catalogue: ViewParts['catalogue']
  /** The members of which the principal may read only some paths, by scope. */
  readonly #restrictions = new Map<string, MemberRestriction>()

  constructor({ gate, formats, catalogue }: Omit<ViewParts, 'open'>, repository: Repository, principal: Principal) {
    this.format = formats.find(({ name }) => name === repository.record.format)
    this.repository = repository
    this.#gate = gate
    this.#principal = principal
    this.#catalogue = catalogue
    for (const { record, restriction } of repository.virtual?.members ?? [])
      if (restriction) this.#restrictions.set(record.scope, restriction)
  }

  static of(parts: ViewParts, record: RepositoryRecord, principal: Principal): CatalogueView {
    return new CatalogueView(parts, parts.open(record, principal), principal)
  }

  /** Over what this machine has, so that no origin is asked. */
  static ofStored(parts: ViewParts, record: RepositoryRecord, principal: Principal): CatalogueView {
    return new CatalogueView(parts, parts.open(record, principal).held(), principal)
  }

  /** Whether the principal may see every package with all its files. */
  get isWhole(): boolean {
    return this.#restrictions.size === 0 && this.maySee('') === true
  }

  /** Equal for all principals who may see the same files of the repository. */
  get rights(): string {
    const { record, virtual } = this.repository
    const { members = [], readableMembers } = virtual ?? {}
    const rules = (['read', 'audit'] as const).map((action) => this.#gate.outline(this.#principal, action, record))
    return JSON.stringify([record.scope, members.map((member) => member.record.scope), readableMembers, rules])
  }

  /** Prefixes of the paths that the principal may see; none is a prefix of another. */
  get allowedPrefixes(): string[] {
    return this.#gate.allowedPrefixes(this.#principal, this.repository.record)
  }

  /** Whether the principal may see everything in a package; undefined: that depends on the file. */
  maySee(name: string): boolean | undefined {
    const sees = this.#gate.maySeeMetadataBelow(this.#principal, this.repository.record, this.#pathOf(name))
    if (!sees || this.#restrictions.size === 0) return sees
    return [...this.#restrictions.values()].some((one) => one.showsPackage(name) === undefined) ? undefined : true
  }

  /** Whether a member of a virtual repository hides a package from the principal. Another member may still show one of that name. */
  isHiddenIn(scope: string, name: string): boolean {
    return this.#restrictions.get(scope)?.showsPackage(name) === false
  }

  get principal(): Principal {
    return this.#principal
  }

  maySeeMetadata(path: string): boolean {
    return this.#gate.maySeeMetadata(this.#principal, this.repository.record, path)
  }

  /** undefined: there is no such package that the principal may see. */
  async package(name: string): Promise<ShownPackage | undefined> {
    const sees = this.maySee(name)
    if (sees === false) return undefined
    const large = sees ? this.#catalogue?.largePackages : undefined
    const read = () => this.#shown(name, sees)
    return large ? large.get(this.repository, name, read, this.#hasTrees) : read()
  }

  get #hasTrees(): boolean {
    return this.format?.parts?.composition?.treeOf !== undefined
  }

  async #shown(name: string, sees: true | undefined): Promise<ShownPackage | undefined> {
    const read = await this.#read(name)
    if (!read) return undefined
    const seen = sees ? read.versions : read.versions.filter(({ record }) => this.#sees(record))
    const versions = await withNewestInFull(this.format, this.repository, seen)
    const newest = newestOf(versions, this.format?.grammar)
    const shown = sees ? read : { entry: entryOf(read.entry, versions), unknownTags: [] }
    return newest && { ...shown, versions, newest }
  }

  /** Like `package`, with the versions that package rules refuse. */
  async knownPackage(name: string): Promise<KnownPackage | undefined> {
    const found = await this.package(name)
    if (!found) return this.refusedPackage(name)
    const judged = await this.#refused(name)
    if (judged.length === 0) return { ...found, refused: [] }
    const usable = new Set(found.versions.map(({ record }) => record.version))
    const refused = judged.filter(({ record }) => !usable.has(record.version))
    // For clients, the tag for the newest version names one that may be used.
    const moved = new Set(found.versions.flatMap(({ tags }) => tags))
    const own = (tags: readonly string[]) => tags.filter((tag) => !moved.has(tag))
    return { ...found, refused: refused.map((one) => ({ ...one, tags: own(one.tags) })) }
  }

  /** A package of which no version may be used. To be asked for if there is no `package`. */
  async refusedPackage(name: string): Promise<KnownPackage | undefined> {
    const refused = await this.#refused(name)
    const newest = newestOf(refused, this.format?.grammar)
    const nothing = { name, last: 0, versions: 0, created: '', modified: '', meta: '' }
    return newest && { entry: entryOf(nothing, refused), versions: [], unknownTags: [], newest, refused }
  }

  /** A version that package rules refuse, by any of its names. */
  async refusedVersion(name: string, version: string): Promise<ShownVersion | undefined> {
    return this.#named(await this.#refused(name), version)
  }

  async #refused(name: string): Promise<ShownVersion[]> {
    const sees = this.maySee(name)
    const catalogue = this.#catalogue
    if (!catalogue || sees === false) return []
    const refused: ShownVersion[] = []
    for (const member of await answeringFor(this, name)) {
      if (!mayRefusePackage(member, name)) continue
      const read = async () => ({
        versions: (await judgedVersions(catalogue, this.format, member, name))?.refused ?? [],
      })
      const isKept = this.#hasTrees && !member.restriction
      refused.push(
        ...((await (isKept ? catalogue.refusedVersions.get(member, name, read, true) : read()))?.versions ?? []),
      )
    }
    return sees ? refused : refused.filter(({ record }) => this.#sees(record))
  }

  /** With the versions that the indexes of an upstream list. */
  async #read(name: string): Promise<ReadPackage | undefined> {
    const { repository, format } = this
    const read = await readPackage(format, repository, name)
    if (!format?.upstream?.indexSets?.offers) return read
    // A version that a local member has is not mixed with an upstream's version of the same number.
    const taken = new Set(
      repository.record.type === 'virtual' ? read?.versions.map(({ record }) => record.version) : [],
    )
    const offered: VersionRecord[] = []
    for (const member of await this.answering(name))
      for (const one of await this.offeredBy(member, name)) {
        // Rules are about versions as they are recorded, so those that nobody has requested are judged alike.
        if (taken.has(one.version) || member.screen?.judge(one)) continue
        taken.add(one.version)
        offered.push(one)
      }
    return withOffers(format, name, read, offered)
  }

  /** The local or remote repositories that provide a package, also if only the indexes of their upstreams list it. */
  async answering(name: string): Promise<readonly SingleRepository[]> {
    const isListed = async (member: SingleRepository) => (await this.offeredBy(member, name)).length > 0
    return this.repository.virtual?.answering(name, isListed) ?? membersOf(this.repository)
  }

  /** The versions that the indexes of a member's upstream list, as far as the principal may read that member. */
  async offeredBy(member: SingleRepository, name: string): Promise<VersionRecord[]> {
    const { record, restriction } = member
    if (record.type !== 'remote' || !this.format?.upstream?.indexSets?.offers) return []
    if (member.screen?.reserves(name)) return []
    const offered = (await this.#catalogue?.offers.versions(record.scope, name)) ?? []
    const versions = offered.map((one, first): VersionRecord => ({ ...one, package: name, first }))
    return restriction ? versions.flatMap((one) => restriction.shownVersion(one) ?? []) : versions
  }

  /** `version`: as recorded, as people write it, or a tag. Throws `forbidden` for a version that rules hide. */
  async version(name: string, version: string): Promise<ShownVersion | undefined> {
    const sees = this.maySee(name)
    if (sees === false) return undefined
    const versions = (await this.package(name))?.versions ?? []
    const found = this.#named(versions, version)
    if (found) return inFull(this.repository, found)
    // A remote repository may find the version at its origin, and rules may say why there is none.
    const tagged = await this.repository.tag(name, version)
    const record = await this.repository.version(name, tagged ?? version)
    if (!record || !isVersion(this.format, record) || !(sees || this.#sees(record))) return undefined
    const whole = versions.find(({ hasPart }) => record.files.some(({ path }) => hasPart?.(path)))
    const needs = needsOfPart(record, (await whole?.needs()) ?? [])
    return shownVersion(this.format, record, tagged === undefined ? [] : [version], needs)
  }

  /** The versions that a version consists of, such as the images for single platforms. `files`: all that belong to it. */
  async partsOf(whole: ShownVersion, files: readonly (PackageFile | FileRecord)[]): Promise<ShownVersion[]> {
    const held = this.repository.held()
    const { package: name, version } = whole.record
    const isPart = (file: PackageFile | FileRecord): file is FileRecord =>
      'version' in file && file.package === name && file.version !== version
    const parts = files.filter(isPart).map((file) => held.version(name, file.version).catch(ignoreRefusal))
    const records = (await Promise.all(parts)).filter((record) => record !== undefined)
    const needs = records.length === 0 ? [] : await whole.needs()
    return records.map((record) => shownVersion(this.format, record, [], needsOfPart(record, needs)))
  }

  #named<T extends ShownVersion>(versions: readonly T[], version: string): T | undefined {
    return (
      versions.find(({ record }) => record.version === version) ??
      versions.find(({ tags }) => tags.includes(version)) ??
      versions.findLast(({ label }) => this.#isSame(label, version))
    )
  }

  #isSame(label: string, version: string): boolean {
    return label === version || this.format?.grammar?.compare?.(label, version) === 0
  }

  #sees({ files, package: name }: VersionRecord): boolean {
    return files.length === 0
      ? this.maySeeMetadata(this.#pathOf(name))
      : files.some(({ path }) => this.maySeeMetadata(path))
  }

  #pathOf(name: string): string {
    const path = this.format?.grammar?.path
    return (path ? path(name) : name) ?? ''
  }
}

/** A part needs those files of the whole version whose digests its entry names. */
export function needsOfPart({ meta }: VersionRecord, ofWhole: readonly string[]): string[] {
  return ofWhole.filter((path) => meta.includes(path.slice(path.lastIndexOf('/') + 1)))
}

/** What lists say about a package as the principal sees it. `refusal`: no version may be used, and this is why not the newest one. */
export async function describeKnown(
  view: CatalogueView,
  name: string,
): Promise<(DescribedPackage & { refusal?: VersionRefusal | undefined }) | undefined> {
  const shown = await view.package(name).catch(ignoreRefusal)
  if (shown) return describePackage(shown, view.format)
  const refused = await view.refusedPackage(name).catch(ignoreRefusal)
  const described = refused && describePackage({ ...refused, versions: refused.refused }, view.format)
  return described && { ...described, refusal: refused?.newest.refusal }
}

/** What is known about a package from some of its versions alone. */
function entryOf(entry: Package, versions: readonly ShownVersion[]): Package {
  const times = versions.map(({ record }) => record.publishedAt).sort()
  const [created = '', modified = ''] = [times[0], times.at(-1)]
  return { ...entry, last: 0, versions: versions.length, created, modified, meta: '' }
}

/** For `catch`: packages that the principal may not see, or that are not on this machine, count as absent. */
export function ignoreRefusal(error: unknown): undefined {
  if (!(error instanceof RegistryError)) throw error
}
