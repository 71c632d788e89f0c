/**
 * For ecosystems whose clients read an index of all packages for one section of a repository, such as a platform. An upstream's index of a
 * section may have hundreds of megabytes, so it is never in memory, and the format renders its own from an outline, piece by piece.
 * The name of a section ends with a slash, and the files of a package lie in a folder with its name.
 */
import type { OfferedVersion } from '../contract/records/listing.js'
import type { VersionRecord } from '../contract/records/packages.js'

/** The packages of a section, after rules and the priorities of members. Only `OutlinedPackage.versions` reads anything. */
export interface Outline {
  /** Changes whenever an answer below changes. It is valid only in this process. */
  readonly stamp: string
  /** What the index of an upstream says about its section, from `SectionReader.entries`. A virtual repository has none. */
  readonly about?: string | undefined
  /** Each name for which `package` may have a result, once. */
  names(): Iterable<string>
  /** Whether the repository knows the name, if only in another section or by removed versions. */
  claims(name: string): boolean
  package(name: string): OutlinedPackage | undefined
}

export interface OutlinedPackage {
  /** Identifies the result of `versions`, on every machine. */
  readonly stamp: string
  /** Set if the versions are exactly those that an upstream offers. */
  readonly offer?: { readonly digest: string; readonly newestMs: number }
  /** The files about whose time of upload the upstream has been asked. */
  readonly datedPaths?: { has(path: string): boolean }
  /** The usable versions. They may have files of other sections. Where members are merged, a version may come once from each. */
  versions(): Promise<VersionRecord[]>
}

export interface SectionSupport {
  /** The section that all clients read. It is fetched when somebody asks about a package without naming a section. */
  readonly common: string
  /**
   * Every section that an upstream can have. A virtual repository reads them all before it lets a later upstream answer for a name. Default:
   * those that clients have asked for.
   */
  readonly all?: readonly string[]
  /** The section whose index would name the file. */
  sectionOf(path: string): string | undefined
  /** The paths at which an upstream may have the index, in order of preference. Their endings tell the compression. */
  documents(section: string): readonly string[]
  reader(): Promise<SectionReader>
}

export interface SectionReader {
  /**
   * Cuts the index into entries. `onFolder` gets the URL of the files' folder, if the index names one, and `onAbout` a short text for
   * `Outline.about`. Throws `invalid` and `too_large`.
   */
  entries(
    index: AsyncIterable<Uint8Array>,
    onFolder: (url: string) => void,
    onAbout?: (about: string) => void,
  ): AsyncIterable<readonly Buffer[]>
  /** Must be much quicker than parsing the entry. undefined: the entry is left out. */
  nameOf(entry: Buffer): string | undefined
  /**
   * Reads all entries of one package. Each version's `meta` is a JSON object with at least one member; those of several sections are
   * joined, so each dated file has its own `publishedAt`. `digest`: the SHA-256 of the format's own document about these versions.
   * Throws `invalid`.
   */
  read(section: string, entries: readonly Buffer[]): Promise<{ versions: OfferedVersion[]; digest: string }>
}
