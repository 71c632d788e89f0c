/**
 * A listing that is too large for memory. Only an index is kept in memory: the versions with their dates and files. The versions' entries
 * are read from the blob store.
 */

import type { UpstreamFile } from '../../../contract/records/files.js'
import {
  type OfferedVersion,
  type PackageListing,
  packageOf,
  type ReadableListing,
  readOffer,
} from '../../../contract/records/listing.js'
import type { Package, VersionRecord } from '../../../contract/records/packages.js'
import type { Bytes } from '../../../runtime/bytes.js'
import { collect } from '../../../runtime/chunks.js'

type ListingHead = Omit<PackageListing, 'versions'>

interface ListingLine extends Omit<OfferedVersion, 'meta'> {
  /** Position among the versions. */
  first: number
  /** Offsets of the version's entry. */
  start: number
  end: number
}

export interface ListingIndex {
  name: string
  about: ListingHead
  lines: ReadonlyMap<string, ListingLine>
  owners: ReadonlyMap<string, { version: string; file: UpstreamFile }>
  /** Approximate memory use. */
  bytes: number
}

const [TAB, NEWLINE] = [0x09, 0x0a]

export async function indexOfListing(name: string, text: Bytes): Promise<ListingIndex> {
  const lines = new Map<string, ListingLine>()
  const owners = new Map<string, { version: string; file: UpstreamFile }>()
  let about: ListingHead = { created: '', modified: '', meta: '', tags: {} }
  let start = 0
  let bytes = 0
  for await (const line of linesOf(text.read())) {
    const length = start === 0 ? line.length : line.indexOf(TAB)
    if (start === 0) about = JSON.parse(line.toString('utf8')) as ListingHead
    else {
      const offer = readOffer(line.toString('utf8', 0, length))
      const place = { first: lines.size, start: start + length + 1, end: start + line.length }
      lines.set(offer.version, { ...offer, ...place })
      for (const file of offer.files) owners.set(file.path, { version: offer.version, file })
    }
    start += line.length + 1
    bytes += 1024 + 2 * length
  }
  return { name, about, lines, owners, bytes }
}

export class StoredListing implements ReadableListing {
  readonly #index: ListingIndex
  readonly #open: () => Promise<Bytes>

  constructor(index: ListingIndex, open: () => Promise<Bytes>) {
    this.#index = index
    this.#open = open
  }

  get tags(): Record<string, string> {
    return this.#index.about.tags
  }

  get size(): number {
    return this.#index.lines.size
  }

  package(last: number, at: string): Package {
    return packageOf(this.#index.name, this.#index.about, this.size, last, at)
  }

  owner(path: string): { version: string; file: UpstreamFile } | undefined {
    return this.#index.owners.get(path)
  }

  async version(version: string): Promise<VersionRecord | undefined> {
    const line = this.#index.lines.get(version)
    return line && this.#version(line, await collect((await this.#open()).read({ start: line.start, end: line.end })))
  }

  async *all(): AsyncGenerator<VersionRecord, void, undefined> {
    const lines = this.#index.lines.values()
    let isFirst = true
    for await (const text of linesOf((await this.#open()).read())) {
      const line = isFirst ? undefined : lines.next().value
      isFirst = false
      if (line) yield this.#version(line, text.subarray(text.indexOf(TAB) + 1))
    }
  }

  #version({ start: _, end: __, ...offer }: ListingLine, entry: Buffer): VersionRecord {
    return { package: this.#index.name, meta: entry.toString('utf8'), ...offer }
  }
}

/** Each line is valid only until the next one is requested. */
async function* linesOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer, void, undefined> {
  let begun: Buffer[] = []
  for await (const chunk of body) {
    const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength)
    let from = 0
    for (let at = bytes.indexOf(NEWLINE); at >= 0; at = bytes.indexOf(NEWLINE, from)) {
      const end = bytes.subarray(from, at)
      yield begun.length === 0 ? end : Buffer.concat([...begun, end])
      begun = []
      from = at + 1
    }
    if (from < bytes.length) begun.push(Buffer.from(bytes.subarray(from)))
  }
}
