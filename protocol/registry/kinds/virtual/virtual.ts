/**
 * Several repositories combined into one. member-choice.ts decides which members answer for a name; among them, the first that has a
 * version or a path provides it. An object is created for each request, with the members that the principal may read.
 */
import type { RecordedFile } from '../../../contract/records/files.js'
import type { FileRecord, Package, VersionRecord } from '../../../contract/records/packages.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import type { UpstreamFreshness } from '../../../format/freshness.js'
import type { Repository, SingleRepository } from '../../../format/repository.js'
import type { Outline } from '../../../format/sections.js'
import type { Bytes } from '../../../runtime/bytes.js'
import type { RegistryError } from '../../../runtime/errors.js'
import type { Arrival } from '../../../stores/arrival.js'
import type { PageRequest } from '../../../stores/metadata/metadata.js'
import { keepFormerMembers } from '../former-members.js'
import { searchFile } from './file-search.js'
import { type Find, MemberChoice, refusalIn, type VirtualParts } from './member-choice.js'
import { MemberReads } from './member-reads.js'
import { MergedFiles } from './merged-files.js'
import { mergedPackages } from './merged-packages.js'
import { leftOutWarning, MergedSets } from './merged-sets.js'
import { mergedOutline } from './outline.js'
import { mergedStamp } from './stamps.js'

export class VirtualRepository implements Repository {
  static {
    keepFormerMembers(VirtualRepository, 'virtual')
  }

  readonly key: string
  readonly record: RepositoryRecord
  readonly target = undefined
  readonly screen = undefined
  readonly upstream: Repository['upstream']
  readonly virtual: MemberReads
  readonly #parts: VirtualParts
  readonly #choice: MemberChoice
  readonly #sets: MergedSets | undefined
  #files: MergedFiles | undefined

  constructor(record: RepositoryRecord, parts: VirtualParts) {
    this.key = record.key
    this.record = record
    this.#parts = parts
    this.#choice = new MemberChoice(record, parts)
    this.virtual = new MemberReads(this, this.#choice, (other) => new VirtualRepository(record, other).virtual)
    const [{ indexes, merging }, { remote }] = [parts, this.#choice]
    // Index sets are the same for everybody, and the gate decides who gets them.
    const whole = (member: SingleRepository) => member.whole ?? member
    this.#sets = indexes && merging && new MergedSets(merging, indexes, remote.map(whole))
    if (remote.length > 0 || this.#sets)
      this.upstream = {
        freshness: (name, reference) => this.freshness(name, reference),
        revalidating: () => this.revalidating(),
      }
  }

  stamp(name: string, reference?: string): string | Promise<string> {
    return mergedStamp(this.#choice, name, reference)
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

  packages(page: PageRequest): Promise<Package[]> {
    this.virtual.noteList()
    return mergedPackages(this.#choice, page)
  }

  outline(section: string): Promise<Outline> {
    this.virtual.noteList()
    return mergedOutline(this.record, this.#parts, section)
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

  file(path: string): Promise<FileRecord | undefined> {
    return this.#find(path, (member) => member.file(path))
  }

  fileOrArrival(path: string): Promise<FileRecord | Arrival | undefined> {
    return this.#find(path, (member) => member.fileOrArrival(path))
  }

  async files(page: PageRequest): Promise<FileRecord[]> {
    this.virtual.noteList()
    this.#files ??= new MergedFiles(this.#parts.members)
    return this.#files.page(page)
  }

  async open(file: RecordedFile): Promise<Bytes> {
    const recorded = this.virtual.holderOf(file) ? file : await this.file(file.path)
    const holder = (recorded && this.virtual.holderOf(recorded)) ?? this.#parts.members[0]
    if (!holder) throw new Error(`no member of ${this.key} holds ${file.path}`)
    return holder.open(file)
  }

  /** Only format modules ask a virtual repository for this. */
  ready(file: RecordedFile): Bytes | undefined {
    return this.virtual.holderOf(file)?.ready(file)
  }

  held(): Repository {
    this.virtual.noteList()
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

  /** This and `freshness` are public for format modules, which also found them where no member is remote. */
  revalidating(): Repository {
    const members = this.#parts.members.map((member) => member.upstream?.revalidating() ?? member)
    return new VirtualRepository(this.record, { ...this.#parts, members })
  }

  freshness(name: string, reference?: string): UpstreamFreshness | undefined {
    const { leftOut, remote } = this.#choice
    const warning = leftOut.length > 0 ? leftOutWarning(leftOut) : this.#sets?.warning
    if (warning !== undefined) return { stale: true, warning }
    return remote.map((member) => member.upstream?.freshness(name, reference)).find((one) => one?.stale)
  }

  #knowing(name: string): Promise<SingleRepository[]> {
    this.virtual.noteRead(name)
    return this.#choice.knowing(name)
  }

  #lookUp<T>(name: string, find: Find<T>): Promise<T | undefined> {
    this.virtual.noteRead(name)
    return this.#choice.lookUp(name, find)
  }

  async #find<T extends FileRecord | Arrival>(path: string, find: Find<T>): Promise<T | undefined> {
    const found = await searchFile(this.#choice, this.#sets, path, find)
    if (found) this.virtual.noteFile(found)
    return found?.file
  }
}
