/**
 * Gives formats the members of a virtual repository (`Repository.virtual`), and notes what one request has read of them. A reply may be
 * repeated for others only if it depends on one package, or on one file whose provider follows from records alone.
 */
import type { RecordedFile } from '../../../contract/records/files.js'
import type { FileRecord } from '../../../contract/records/packages.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import type { FileProvider, Repository, SingleRepository, VirtualMembers } from '../../../format/repository.js'
import type { Arrival } from '../../../stores/arrival.js'
import type { FoundFile } from './file-search.js'
import { among, type Find, type MemberChoice, type VirtualParts } from './member-choice.js'

export class MemberReads implements VirtualMembers {
  readonly repository: Repository
  readonly #choice: MemberChoice
  readonly #open: (parts: VirtualParts) => MemberReads
  /** The files that the repository has returned. */
  #found: WeakMap<object, FoundFile<unknown>> | undefined
  /** The one package that was asked about. false: more than one. */
  #onlyName: string | false | undefined
  isBeyondStamps = false

  /** `open` makes another view of the same virtual repository. */
  constructor(repository: Repository, choice: MemberChoice, open: (parts: VirtualParts) => MemberReads) {
    this.repository = repository
    this.#choice = choice
    this.#open = open
  }

  get members(): readonly SingleRepository[] {
    this.isBeyondStamps = true
    return this.#choice.parts.members
  }

  get hasRemoteMember(): boolean {
    return this.#choice.remote.length > 0
  }

  get readableMembers(): string | undefined {
    return this.#choice.parts.readableMembers
  }

  answering(name: string, isListed?: Find<boolean>): Promise<readonly SingleRepository[]> {
    this.isBeyondStamps = true
    return this.#choice.knowing(name, isListed)
  }

  merged(): Repository {
    this.isBeyondStamps = true
    const members = [...this.#choice.local, ...this.#choice.remote]
    return this.#open({ ...this.#choice.parts, members, merges: () => true }).repository
  }

  narrowed(keeps: (member: RepositoryRecord) => boolean): Repository {
    const members = this.#choice.parts.members.filter(({ record }) => keeps(record))
    if (members.length === this.#choice.parts.members.length) return this.repository
    const narrowed = this.#open({ ...this.#choice.parts, members })
    narrowed.isBeyondStamps = true
    return narrowed.repository
  }

  providerOf(file: FileRecord): FileProvider | undefined {
    const found = this.#found?.get(file)
    return found?.names && { member: found.member.whole ?? found.member, path: file.path, names: found.names }
  }

  agreesWith({ member, path, names }: FileProvider): boolean {
    const holding = this.#choice.parts.holders?.knownOfPath(path)
    // The repository's own indexes take precedence over all members.
    if (!holding || holding.includes(this.#choice.record)) return false
    const [first] = among(this.#choice.local, holding)
    const provider = first ?? this.#choice.remote[0]
    const isSame = provider === member || (provider?.whole === member && provider.restriction?.showsFile(path) === true)
    return isSame && (first !== undefined || this.#choice.areFree(names))
  }

  hasReadOnly(name: string): boolean {
    return !this.isBeyondStamps && (this.#onlyName === undefined || this.#onlyName === this.#recordedName(name))
  }

  /** The member that has provided a file to this request. */
  holderOf(file: RecordedFile): SingleRepository | undefined {
    return this.#found?.get(file)?.member
  }

  noteFile(found: FoundFile<FileRecord | Arrival>): void {
    if ('digest' in found.file) this.noteRead(found.file.package)
    else this.noteList()
    this.#found ??= new WeakMap()
    this.#found.set(found.file, found)
  }

  /** Notes a read that concerns more than one package. */
  noteList(): void {
    this.#onlyName = false
  }

  noteRead(written: string): void {
    const name = this.#recordedName(written)
    this.#onlyName = this.#onlyName === undefined || this.#onlyName === name ? name : false
  }

  #recordedName(name: string): string {
    return this.#choice.parts.grammar?.name?.(name) ?? name
  }
}
