/**
 * An upstream's listing of one package, as stored in a blob and read by the primary and the nodes. It is text, so that entries can be cut
 * out without parsing them:
 *
 *     {"created":…,"modified":…,"meta":…,"tags":{…}}
 *     ["1.0.0","2026-01-01T00:00:00.000Z",[{"path":…,"promised":{…}}]] TAB {…the version's entry…}
 *     …
 *
 * A version that the upstream does not date has a fourth member, {"seenAt":…,"dateLookup":…}, which nodes of earlier versions pass over.
 */

import { pace } from '../../runtime/reading/pace.js'
import type { UpstreamFile } from './files.js'
import type { Package, UpstreamDates, VersionRecord } from './packages.js'

/**
 * The name under which the names of all packages are recorded, as tags, if the upstream lists them in one document. It ends with a slash, so
 * no package has it.
 */
export const ALL_PACKAGES = 'all/'

export interface OfferedVersion extends UpstreamDates {
  version: string
  files: UpstreamFile[]
  /** JSON text on one line. */
  meta: string
}

export interface PackageListing {
  /** ISO 8601. `modified` is '' if the upstream does not supply it; then the time when the listing was recorded is used. */
  created: string
  modified: string
  /** Same as `Package.meta`. */
  meta: string
  tags: Record<string, string>
  /** Ordered by publication. */
  versions: OfferedVersion[]
}

/** The read operations of a listing, whether it is in memory or is read from the blob store (remote/stored-listing.ts). */
export interface ReadableListing {
  readonly tags: Record<string, string>
  /** Number of versions. */
  readonly size: number
  /** `at`: when the listing was recorded. */
  package(last: number, at: string): Package
  owner(path: string): { version: string; file: UpstreamFile } | undefined
  version(version: string): VersionRecord | undefined | Promise<VersionRecord | undefined>
  all(): Iterable<VersionRecord> | AsyncIterable<VersionRecord>
}

/** In characters: the entries of a listing that are read without a pause. */
const UNPAUSED = 256 * 1024

/** Equal listings produce equal text. */
export function encodeListing({ versions, ...about }: PackageListing): string {
  return encodeAbout(about) + versions.map(encodeOffer).join('')
}

export function encodeAbout({ created, modified, meta, tags }: Omit<PackageListing, 'versions'>): string {
  return `${JSON.stringify({ created, modified, meta, tags })}\n`
}

export function encodeOffer({ version, publishedAt, seenAt, dateLookup, files, meta }: OfferedVersion): string {
  const offered = files.map(({ path, promised, publishedAt, isUnlisted }) => ({
    path,
    promised,
    publishedAt,
    isUnlisted,
  }))
  const undated = seenAt === undefined && dateLookup === undefined ? [] : [{ seenAt, dateLookup }]
  return `${JSON.stringify([version, publishedAt, offered, ...undated])}\t${meta}\n`
}

/** Parses the part of a line before the version's entry. */
export function readOffer(text: string): Omit<OfferedVersion, 'meta'> {
  type Line = [string, string, Omit<UpstreamFile, 'offered'>[], Omit<UpstreamDates, 'publishedAt'>?]
  const [version, publishedAt, files, undated] = JSON.parse(text) as Line
  return { version, publishedAt, files: files.map((file): UpstreamFile => ({ ...file, offered: true })), ...undated }
}

export function packageOf(
  name: string,
  { created, modified, meta }: Omit<PackageListing, 'versions'>,
  versions: number,
  last: number,
  at: string,
): Package {
  return { name, versions, created, modified: modified || at, meta, last }
}

export class Listing implements ReadableListing {
  readonly tags: Record<string, string>
  readonly #versions = new Map<string, VersionRecord>()
  readonly versions: ReadonlyMap<string, VersionRecord> = this.#versions
  readonly #name: string
  readonly #head: Omit<PackageListing, 'versions'>
  readonly #owners = new Map<string, { version: string; file: UpstreamFile }>()

  constructor(name: string, text: string) {
    const end = text.indexOf('\n')
    this.#name = name
    this.#head = JSON.parse(text.slice(0, end)) as Omit<PackageListing, 'versions'>
    this.tags = this.#head.tags
    for (let at = end + 1; at < text.length;) at = this.#add(text, at)
  }

  /** Like the constructor, but lets other requests pass. */
  static async read(name: string, text: string): Promise<Listing> {
    const start = text.indexOf('\n') + 1
    const listing = new Listing(name, text.slice(0, start))
    for (let at = start; at < text.length; at = listing.#add(text, at)) if (pace.isDue) await pace.rest()
    return listing
  }

  /** Adds the version in the line at this offset, and returns the offset of the next line. */
  #add(text: string, at: number): number {
    const next = text.indexOf('\n', at)
    const tab = text.indexOf('\t', at)
    const offer = readOffer(text.slice(at, tab))
    const version = { package: this.#name, ...offer, meta: text.slice(tab + 1, next), first: this.size }
    this.#versions.set(offer.version, version)
    for (const file of offer.files) this.#owners.set(file.path, { version: offer.version, file })
    return next + 1
  }

  get size(): number {
    return this.versions.size
  }

  package(last: number, at: string): Package {
    return packageOf(this.#name, this.#head, this.size, last, at)
  }

  owner(path: string): { version: string; file: UpstreamFile } | undefined {
    return this.#owners.get(path)
  }

  version(version: string): VersionRecord | undefined {
    return this.versions.get(version)
  }

  /** Readers parse the entries, which may have megabytes together, so they pause between large ones. */
  async *all(): AsyncGenerator<VersionRecord, void, undefined> {
    let characters = 0
    for (const version of this.versions.values()) {
      characters += version.meta.length
      if (characters > UNPAUSED && pace.isDue) await pace.rest()
      yield version
    }
  }
}
