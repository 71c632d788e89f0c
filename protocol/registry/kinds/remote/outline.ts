/** Reads the recorded sections of an upstream (stored-section.ts): as outlines, and as one listing for each package. It asks no origin. */
import { LRUCache } from 'lru-cache'
import type { Digest, StoredBlob } from '../../../contract/records/files.js'
import {
  ALL_PACKAGES,
  encodeListing,
  Listing,
  type OfferedVersion,
  type ReadableListing,
} from '../../../contract/records/listing.js'
import { type FileRecord, isIndexSet, type VersionRecord } from '../../../contract/records/packages.js'
import type { Outline } from '../../../format/sections.js'
import type { Bytes } from '../../../runtime/bytes.js'
import { collect } from '../../../runtime/chunks.js'
import { Memo } from '../../../runtime/memo.js'
import { sha256 } from '../../../runtime/sha256.js'
import type { Metadata } from '../../../stores/metadata/metadata.js'
import { ignoreOutage } from '../checks.js'
import type { ReadableBlobs } from '../recorded.js'
import { unlistedFiles, withUnlisted } from '../unlisted.js'
import type { RemoteParts } from './remote-parts.js'
import { type LinkedShelf, ShelvesAhead } from './shelves-ahead.js'
import {
  readSectionDirectory,
  recordedSections,
  SHELVES,
  type ShelvedPackage,
  shelfName,
  unpackText,
} from './stored-section.js'
import { UploadDatesOfRepository } from './upload-dates.js'

type PlacedPackage = ShelvedPackage & { shelf: LinkedShelf }
type SectionPackages = ReadonlyMap<string, PlacedPackage> & Pick<Outline, 'about'>
type SectionRows = ReadonlyMap<string, { blob: StoredBlob; at: string } | undefined>

/** What all repositories of a machine share, by the digests of the blobs. */
class SectionCaches {
  /** Limited by the number of packages. */
  readonly directories = new LRUCache<string, SectionPackages>({
    maxSize: 300_000,
    sizeCalculation: ({ size }) => size + 1,
  })
  /** Limited in bytes. Readers of a whole section go through one shelf after the other. */
  readonly shelves = new LRUCache<string, Buffer>({
    maxSize: 4 * 1024 * 1024,
    sizeCalculation: ({ length }) => length + 1,
  })
}

/** In bytes: the memory for the record of a file. */
const FILE_BYTES = 600

/**
 * Guesses read the caches of clients, but fill only their own. A client that found a guessed shelf in memory would never open its blob, which
 * would then be missing when the node is cut off.
 */
const cachesOf = new WeakMap<Metadata, { clients: SectionCaches; guesses: SectionCaches }>()

export class RemoteSections {
  readonly #scope: string
  readonly #metadata: Metadata
  readonly #blobs: ReadableBlobs
  readonly #parts: RemoteParts
  readonly #directories: SharedReads<SectionPackages>
  readonly #shelves: SharedReads<Buffer>
  readonly #ahead: ShelvesAhead | undefined
  readonly #uploadDates: UploadDatesOfRepository
  #rows: { stamp: string; of: SectionRows } | undefined
  /** The directory of each section whose shelves were last reported as read. */
  readonly #followed = new Map<string, string | undefined>()
  readonly #unlisted = new Memo<{ stamp: string; files: FileRecord[] }>(({ files }) => FILE_BYTES * (files.length + 1))
  /** Identifies the fetched packages that no section has, as of the stamp. */
  #dropped: { stamp: string; digest: string } | undefined

  constructor(scope: string, metadata: Metadata, blobs: ReadableBlobs, parts: RemoteParts) {
    const caches = cachesOf.get(metadata) ?? { clients: new SectionCaches(), guesses: new SectionCaches() }
    cachesOf.set(metadata, caches)
    const own = parts.isForGuesses ? caches.guesses : caches.clients
    this.#directories = new SharedReads(own.directories, caches.clients.directories)
    this.#shelves = new SharedReads(own.shelves, caches.clients.shelves)
    this.#ahead = parts.isForGuesses ? undefined : new ShelvesAhead(blobs, scope)
    this.#uploadDates = new UploadDatesOfRepository(metadata, scope)
    this.#scope = scope
    this.#metadata = metadata
    this.#blobs = blobs
    this.#parts = parts
  }

  /** `fetched`: the packages of which a file was fetched. Their names stay with this upstream when it no longer lists them. */
  async outline(section: string, fetched: Outline): Promise<Outline> {
    const rows = await this.#currentRows()
    this.#follow(section, rows.get(section)?.blob)
    const own = await this.#packages(section, rows)
    // The other sections only tell which names belong to this upstream, so a node that is cut off does without them.
    const all = await Promise.all([...rows.keys()].map((one) => this.#packages(one, rows).catch(ignoreOutage)))
    const isListed = (name: string) => all.some((packages) => packages?.has(name))
    const listed = [...rows.values()].map((row, at) => all[at] && row?.blob.digest).join()
    const stamp = `${listed} ${fetched.stamp}`
    if (this.#dropped?.stamp !== stamp)
      this.#dropped = { stamp, digest: sha256([...fetched.names()].filter((name) => !isListed(name)).join()) }
    const offered: Outline = {
      stamp: sha256(`${listed} ${this.#dropped.digest}`),
      about: own.about,
      names: () => own.keys(),
      claims: (name) => isListed(name) || fetched.claims(name),
      package: (name) => {
        const offer = own.get(name)
        return offer && { stamp: offer.digest, offer, versions: () => this.#versions(offer) }
      },
    }
    return this.#uploadDates.applyTo(offered, fetched)
  }

  /** Throws `unavailable` at a node that is cut off and cannot tell the names in every section. */
  async requireDirectories(): Promise<void> {
    const rows = await this.#currentRows()
    await Promise.all([...rows.keys()].map((section) => this.#packages(section, rows)))
  }

  /** undefined: no section has the package. */
  async stamp(name: string): Promise<string | undefined> {
    const places = await this.#placesOf(name)
    return places.length === 0 ? undefined : digestOf(places)
  }

  async listing(name: string): Promise<{ listing: ReadableListing; at: string } | undefined> {
    const places = await this.#placesOf(name)
    const last = await this.#metadata.stamp(this.#scope, name)
    if (places.length === 0 && (last === 0 || isIndexSet(name))) return undefined
    const at =
      [...(await this.#currentRows()).values()]
        .map((row) => row?.at ?? '')
        .sort()
        .at(-1) ?? ''
    const listing = await this.#joined(name, places, [], at)
    if (last === 0) return { listing, at }
    const stamp = `${this.#metadata.head.epoch}.${last} ${digestOf(places)}`
    const known = this.#unlisted.get(name)
    const files = known?.stamp === stamp ? known.files : await unlistedFiles(this.#metadata, this.#scope, name, listing)
    this.#unlisted.set(name, { stamp, files })
    return { listing: files.length === 0 ? listing : await this.#joined(name, places, files, at), at }
  }

  async #joined(
    name: string,
    places: readonly PlacedPackage[],
    unlisted: readonly FileRecord[],
    at: string,
  ): Promise<ReadableListing> {
    const text = async () =>
      joinedListing((await Promise.all(places.map((one) => this.#versions(one)))).flat(), unlisted, at)
    const records = JSON.stringify(unlisted)
    // The cache needs only an upper bound for the size. Joining adds two dates, and an offer is not twice as long as a file's record.
    const size = places.reduce((sum, one) => sum + one.size, 100 + 2 * records.length)
    const bytes: Bytes = {
      size,
      source: 'cache',
      async *read(range) {
        yield Buffer.from(await text()).subarray(range?.start, range?.end)
      },
    }
    const blob = { digest: sha256(digestOf(places) + records) as Digest, size, root: '', hashes: {} }
    return this.#parts.listings.read(name, blob, async () => bytes)
  }

  async #placesOf(name: string): Promise<PlacedPackage[]> {
    const rows = await this.#currentRows()
    const all = await Promise.all([...rows.keys()].map((section) => this.#packages(section, rows)))
    return all.flatMap((packages) => packages.get(name) ?? [])
  }

  /** Every change of a section also changes `ALL_PACKAGES`. */
  async #currentRows(): Promise<SectionRows> {
    const [metadata, scope, before] = [this.#metadata, this.#scope, this.#rows]
    const stamp = `${metadata.head.epoch}.${await metadata.stamp(scope, ALL_PACKAGES)}`
    if (before?.stamp === stamp) return before.of
    const read = async (section: string) => [section, await metadata.listing(scope, section)] as const
    const of = new Map(await Promise.all((await recordedSections(metadata, scope)).map(read)))
    for (const [section, row] of before?.of ?? [])
      if (row && row.blob.digest !== of.get(section)?.blob.digest) this.#directories.forget(row.blob.digest)
    this.#rows = { stamp, of }
    return of
  }

  async #packages(section: string, rows: SectionRows): Promise<SectionPackages> {
    const { blob } = rows.get(section) ?? {}
    if (!blob) return new Map()
    this.#parts.onListingRead?.(this.#scope, section)
    return this.#directories.get(blob.digest, async () => {
      const directory = await readSectionDirectory(await this.#blobs.open(blob, this.#scope))
      const placed = new Map<string, PlacedPackage>()
      let previous: LinkedShelf | undefined
      for (const { blob, packages } of Object.values(directory.shelves)) {
        const shelf: LinkedShelf = { blob }
        if (previous) previous.next = shelf
        previous = shelf
        for (const one of packages) placed.set(one.name, Object.assign(one, { shelf }))
      }
      return Object.assign(placed, { about: directory.about })
    })
  }

  /** Makes a node fetch the shelves that change, so that it can go on judging and serving the section when it is cut off. */
  #follow(section: string, directory: StoredBlob | undefined): void {
    if (this.#followed.get(section) === directory?.digest) return
    this.#followed.set(section, directory?.digest)
    for (let shelf = 0; shelf < SHELVES; shelf++) this.#parts.onListingRead?.(this.#scope, shelfName(section, shelf))
  }

  async #versions({ name, shelf, start, end }: PlacedPackage): Promise<VersionRecord[]> {
    const read = async () => {
      this.#ahead?.note(shelf)
      return collect((await this.#blobs.open(shelf.blob, this.#scope)).read())
    }
    const packed = await this.#shelves.get(shelf.blob.digest, read)
    return [...(await Listing.read(name, await unpackText(packed.subarray(start, end)))).versions.values()]
  }
}

/** Fills a cache of the machine. Running reads are shared only within one repository, since another may be limited to this machine. */
class SharedReads<T extends object> {
  readonly #cache: LRUCache<string, T>
  readonly #readOnly: Pick<LRUCache<string, T>, 'peek'>
  readonly #running = new Map<string, Promise<T>>()

  constructor(cache: LRUCache<string, T>, readOnly: LRUCache<string, T>) {
    this.#cache = cache
    this.#readOnly = readOnly
  }

  forget(digest: string): void {
    this.#cache.delete(digest)
  }

  async get(digest: string, read: () => Promise<T>): Promise<T> {
    const known = this.#cache.get(digest) ?? this.#readOnly.peek(digest) ?? this.#running.get(digest)
    if (known) return known
    const reading = read().finally(() => this.#running.delete(digest))
    this.#running.set(digest, reading)
    this.#cache.set(digest, await reading)
    return reading
  }
}

function digestOf(places: readonly PlacedPackage[]): string {
  return sha256(places.map(({ digest }) => digest).join())
}

/** A version is as old as its oldest file in any section, and each file keeps its own date. */
function joinedListing(parts: VersionRecord[], unlisted: readonly FileRecord[], at: string): string {
  const joined = new Map<string, OfferedVersion>()
  for (const part of parts.sort((a, b) => a.publishedAt.localeCompare(b.publishedAt))) {
    const files = part.files.filter((file) => 'offered' in file)
    const known = joined.get(part.version)
    if (!known) joined.set(part.version, { ...part, files })
    else {
      known.publishedAt ||= part.publishedAt
      known.files = [...known.files, ...files]
      known.meta = `${known.meta.slice(0, -1)},${part.meta.slice(1)}`
    }
  }
  const created = parts.find(({ publishedAt }) => publishedAt !== '')?.publishedAt ?? at
  const modified = parts.at(-1)?.publishedAt ?? ''
  return encodeListing({
    created,
    modified,
    meta: '',
    tags: {},
    versions: withUnlisted([...joined.values()], unlisted),
  })
}
