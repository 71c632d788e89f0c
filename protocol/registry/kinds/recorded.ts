/** Reads the metadata of one scope. Hosted and remote repositories share this. */

import type { RecordedFile } from '../../contract/records/files.js'
import type { FileRecord, Package, VersionRecord } from '../../contract/records/packages.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Grammar } from '../../format/grammar.js'
import type { SingleRepository } from '../../format/repository.js'
import type { Outline } from '../../format/sections.js'
import type { Bytes } from '../../runtime/bytes.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Arrival } from '../../stores/arrival.js'
import type { Blobs } from '../../stores/blobs/store.js'
import type { Metadata, PageRequest } from '../../stores/metadata/metadata.js'
import type { PublishTarget } from '../../stores/publish-target.js'
import type { PublishedLicenceReader } from './file-facts.js'
import { RecordedOutline } from './recorded-outline.js'

/** The stamp of a name without any records. */
export const UNKNOWN = '0'

/** The part of a blob store that reads. */
export type ReadableBlobs = Pick<Blobs, 'open' | 'has' | 'ready'>

export class RecordedRepository implements SingleRepository {
  readonly key: string
  readonly record: RepositoryRecord
  readonly upstream: SingleRepository['upstream']
  readonly screen = undefined
  readonly virtual = undefined
  readonly restriction = undefined
  readonly whole = undefined
  readonly isOutdated = false
  readonly licenceOf: SingleRepository['licenceOf']
  protected readonly metadata: Metadata
  protected readonly blobs: ReadableBlobs
  readonly #nameOf: (name: string) => string
  #outline: RecordedOutline | undefined

  /** `nameOf`: converts a package name to the spelling used in records. */
  constructor(
    record: RepositoryRecord,
    metadata: Metadata,
    blobs: ReadableBlobs,
    nameOf: Grammar['name'] = (name) => name,
    readLicence?: PublishedLicenceReader,
  ) {
    this.licenceOf = readLicence && ((file) => readLicence(this, file))
    this.key = record.key
    this.record = record
    this.metadata = metadata
    this.blobs = blobs
    this.#nameOf = nameOf
  }

  get target(): PublishTarget | undefined {
    return undefined
  }

  get revision(): number {
    return this.metadata.revision(this.record.scope)
  }

  stamp(name: string): string | Promise<string> {
    const last = this.metadata.stamp(this.record.scope, this.#nameOf(name))
    return typeof last === 'number' ? this.#stamped(last) : last.then((number) => this.#stamped(number))
  }

  /** Log numbers are unique only within an epoch. A name without records is `UNKNOWN` in every epoch. */
  #stamped(last: number): string {
    const { epoch } = this.metadata.head
    return epoch === 1 || last === 0 ? String(last) : `${epoch}.${last}`
  }

  package(name: string): Promise<Package | undefined> {
    return this.metadata.package(this.record.scope, this.#nameOf(name))
  }

  packages(page: PageRequest): Promise<Package[]> {
    return this.metadata.packages(this.record.scope, page)
  }

  outline(_section: string): Promise<Outline> {
    this.#outline ??= new RecordedOutline(this.metadata, this.record.scope)
    return this.#outline.current()
  }

  versions(name: string): AsyncIterable<VersionRecord> {
    return this.metadata.versions(this.record.scope, this.#nameOf(name))
  }

  version(name: string, version: string): Promise<VersionRecord | undefined> {
    return this.metadata.version(this.record.scope, this.#nameOf(name), version)
  }

  tags(name: string): Promise<Record<string, string>> {
    return this.metadata.tags(this.record.scope, this.#nameOf(name))
  }

  tag(name: string, tag: string): Promise<string | undefined> {
    return this.metadata.tag(this.record.scope, this.#nameOf(name), tag)
  }

  file(path: string): Promise<FileRecord | undefined> {
    return this.metadata.file(this.record.scope, path)
  }

  fileOrArrival(path: string): Promise<FileRecord | Arrival | undefined> {
    return this.file(path)
  }

  owner(path: string): Promise<Pick<VersionRecord, 'package' | 'version'> | undefined> {
    return this.metadata.file(this.record.scope, path)
  }

  recorded(name: string, version: string): Promise<VersionRecord | undefined> {
    return this.metadata.version(this.record.scope, this.#nameOf(name), version)
  }

  files(page: PageRequest): Promise<FileRecord[]> {
    return this.metadata.files(this.record.scope, page)
  }

  async open(file: RecordedFile): Promise<Bytes> {
    return this.ready(file) ?? this.blobs.open(file, this.record.scope)
  }

  ready(file: RecordedFile): Bytes | undefined {
    return this.blobs.ready?.(file, this.record.scope)
  }

  /** Every change to a file also updates its package. */
  fileStamp(file: FileRecord): string | undefined {
    const last = this.metadata.stamp(this.record.scope, file.package)
    return typeof last === 'number' ? this.#stamped(last) : undefined
  }

  held(): SingleRepository {
    return new RecordedRepository(this.record, this.metadata, onlyHere(this.blobs), this.#nameOf)
  }

  /** The view for requests that no client has sent yet (remote/guessing.ts). */
  guessing({ blobs }: { blobs: ReadableBlobs }): SingleRepository {
    return new RecordedRepository(this.record, this.metadata, blobs, this.#nameOf)
  }
}

/** Limits a blob store to bytes on this machine. */
export function onlyHere(blobs: ReadableBlobs): ReadableBlobs {
  return {
    has: (digest) => blobs.has(digest),
    open: async (file, scope) => {
      if (file.size === 0 || (await blobs.has(file.digest))) return blobs.open(file, scope)
      throw new RegistryError('unavailable', `The bytes of ${'path' in file ? file.path : file.digest} are not here`)
    },
  }
}
