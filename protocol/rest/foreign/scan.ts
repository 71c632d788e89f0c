/**
 * The repositories and files that one request may see. Every list of this folder is read through here, so the gate and the rules decide
 * each entry, and the budget counts it. Only records are read: no upstream is asked.
 */

import type { FileRecord } from '../../contract/records/packages.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { type Format, formatMissingError } from '../../format/format.js'
import type { Repository } from '../../format/repository.js'
import { hiddenRepositoryError, refuseStale } from '../../registry/access/refusal.js'
import { readVisible } from '../../registry/access/visible-files.js'
import { type FolderEntry, readFolder } from '../../registry/serving/folder.js'
import { type OtherNames, otherNamesOf } from '../../registry/serving/other-names.js'
import { RegistryError } from '../../runtime/errors.js'
import { prefixesToSearch, withoutNestedPrefixes } from '../../runtime/prefixes.js'
import type { PageRequest } from '../../stores/metadata/metadata.js'
import type { ReadOptions } from '../api/read-options.js'
import type { FileQuestion } from '../api/search.js'
import type { SearchBudget } from './budget.js'

export type ScanParts = Pick<ReadOptions, 'metadata' | 'gate' | 'formats' | 'open' | 'members' | 'findFiles'>

/** With more places from the store's indexes, reading the whole repository is about as fast as looking each one up. */
const MOST_PLACES = 5000
const FIRST_READ = 200

export class FileScan {
  readonly parts: ScanParts
  readonly principal: Principal
  readonly budget: SearchBudget
  #otherNames: OtherNames | undefined

  constructor(parts: ScanParts, principal: Principal, budget: SearchBudget) {
    this.parts = parts
    this.principal = principal
    this.budget = budget
  }

  /** `name`: a key or a former name. A hidden repository is refused like one that never existed. */
  named(name: string): ScannedRepository {
    const { gate } = this.parts
    const record = this.#called(name)
    if (!record || !gate.sees(this.principal, record))
      throw hiddenRepositoryError(gate, this.principal, name.slice(0, 255))
    return new ScannedRepository(this, record, name)
  }

  /**
   * The repositories of a search that names none, in the order of their keys, and under the names that the old registry had for them.
   * Virtual repositories and snapshots would only repeat the files of others.
   */
  all(isWanted: (record: RepositoryRecord) => boolean = () => true): ScannedRepository[] {
    const { metadata, gate } = this.parts
    return metadata
      .repositories()
      .filter(
        (record) =>
          record.type !== 'virtual' && !record.snapshot && gate.sees(this.principal, record) && isWanted(record),
      )
      .map((record) => {
        const former = record.formerNames?.find((name) => this.#called(name)?.key === record.key)
        return new ScannedRepository(this, record, former ?? record.key)
      })
  }

  /** The repository that a download under this name leads to. */
  #called(name: string): RepositoryRecord | undefined {
    const { metadata } = this.parts
    const record = metadata.repository(name)
    if (record) return record
    this.#otherNames ??= otherNamesOf(metadata.repositories())
    return this.#otherNames?.names.get(name)?.[0]
  }
}

export class ScannedRepository {
  readonly record: RepositoryRecord
  /** What replies call the repository. */
  readonly name: string
  readonly format: Format
  readonly #scan: FileScan
  readonly #held: Repository

  /** Throws `unavailable` if this machine cannot list the repository. */
  constructor(scan: FileScan, record: RepositoryRecord, name: string) {
    const { gate, formats, open } = scan.parts
    const format = formats.find((one) => one.name === record.format)
    if (!format) throw formatMissingError(record)
    refuseStale(gate, record)
    this.record = record
    this.name = name
    this.format = format
    this.#scan = scan
    this.#held = open(record, scan.principal).held()
  }

  /** The files whose paths begin with one of the prefixes, in byte order. */
  async *files(prefixes: readonly string[], after?: string): AsyncGenerator<FileRecord> {
    const allowed = this.#allowedPrefixes()
    const allowedPrefixes = withoutNestedPrefixes(prefixes).flatMap((one) => prefixesToSearch(allowed, one, after))
    for await (const listed of readVisible({ files: this.#read }, { after, allowedPrefixes }, this.#maySee, FIRST_READ))
      for (const one of listed) {
        const file = await this.#served(one)
        if (file) yield file
      }
  }

  async file(path: string): Promise<FileRecord | undefined> {
    const [file] = this.#maySee(path) ? await this.#read({ prefix: path, limit: 1 }) : []
    return file?.path === path ? this.#served(file) : undefined
  }

  /** `folder`: '' or a path with a trailing slash. */
  async *children(folder: string): AsyncGenerator<FolderEntry> {
    const request = { folder, limit: 1000, allowedPrefixes: this.#allowedPrefixes() }
    let after: string | undefined
    do {
      const { entries, next } = await readFolder({ files: this.#read }, { ...request, after }, this.#maySee)
      for (const entry of entries) if (!entry.file || (await this.#served(entry.file))) yield entry
      after = next ?? undefined
    } while (after !== undefined)
  }

  /** Prefixes for `files` that cover all files with such a package name or checksum. They come from the store's indexes where possible. */
  async prefixesFor({ name, checksum }: Partial<FileQuestion['terms']>): Promise<string[]> {
    const repositories = this.#members()
    if ((name ?? checksum) === undefined || repositories.some(({ snapshot }) => snapshot)) return ['']
    await this.#scan.budget.spend(1)
    const terms = { name, checksum, version: undefined, path: undefined }
    const places = await this.#scan.parts.findFiles?.({ repositories, after: undefined, terms, limit: MOST_PLACES })
    return places && places.length < MOST_PLACES ? places.map(({ path }) => path) : ['']
  }

  /** The entry of the file's version, which holds its properties. Versions of upstreams may have none. */
  async entryOf(file: FileRecord): Promise<string> {
    if (this.record.type === 'remote') return ''
    return (await this.#unlessWithheld(this.#held.version(file.package, file.version)))?.meta ?? ''
  }

  /** All files of the version that a file belongs to, in byte order. */
  async filesBeside(file: FileRecord): Promise<FileRecord[]> {
    if (this.format.isPlain) return [file]
    const version = await this.#unlessWithheld(this.#held.version(file.package, file.version))
    // An upstream's listing may not name the files, which then share a folder that is named after the version.
    const folder = file.path.slice(0, file.path.lastIndexOf('/') + 1)
    const isOwnFolder = folder.endsWith(`/${file.version}/`)
    const prefixes = [isOwnFolder ? folder : file.path, ...(version?.files ?? []).map(({ path }) => path)]
    const files: FileRecord[] = []
    for await (const one of this.files(prefixes))
      if (one.package === file.package && one.version === file.version) files.push(one)
    return files
  }

  /** The repository that records a file: this one, or one of its members. */
  async holderOf({ path, number }: FileRecord): Promise<RepositoryRecord> {
    for (const member of this.#members()) {
      const recorded = await this.#scan.parts.metadata.file(member.scope, path)
      if (recorded && recorded.number === number) return member
    }
    return this.record
  }

  async tags(name: string): Promise<Record<string, string>> {
    return (await this.#unlessWithheld(this.#held.tags(name))) ?? {}
  }

  readonly #read = async (page: PageRequest): Promise<FileRecord[]> => {
    const files = await this.#held.files(page)
    await this.#scan.budget.spend(Math.max(1, files.length))
    return files
  }

  readonly #maySee = (path: string): boolean =>
    this.#scan.parts.gate.maySeeMetadata(this.#scan.principal, this.record, path)

  #allowedPrefixes(): string[] {
    return this.#scan.parts.gate.allowedPrefixes(this.#scan.principal, this.record)
  }

  #members(): RepositoryRecord[] {
    return this.#scan.parts.members(this.record).map(({ record }) => record)
  }

  /** A virtual repository also lists what it does not serve, such as an upstream's versions of a private name, or a member's own index. */
  async #served(file: FileRecord): Promise<FileRecord | undefined> {
    if (this.record.type !== 'virtual' || !(this.#held.virtual?.hasRemoteMember || this.format.indexSets)) return file
    await this.#scan.budget.spend()
    return this.#unlessWithheld(this.#held.file(file.path), file)
  }

  /** `withoutUpstream`: the result if only an upstream could tell. */
  async #unlessWithheld<T>(answer: Promise<T>, withoutUpstream?: T): Promise<T | undefined> {
    try {
      return await answer
    } catch (error) {
      if (error instanceof RegistryError && error.kind === 'forbidden') return undefined
      const hasUpstream = this.record.type === 'remote' || this.#held.virtual?.hasRemoteMember
      if (error instanceof RegistryError && error.code === 'unavailable' && hasUpstream) return withoutUpstream
      throw error
    }
  }
}
