/** What Cairn knows about one kind of download site. Paths are those below the upstream's address, or at the host where paths name hosts. */
import type { SitePathKind } from '../../../protocol/format/download-site.js'
import type { UpstreamProbe } from '../../../protocol/format/upstream-probe.js'

export interface SitePreset {
  /** The first pattern that matches decides. Other files are fixed. */
  kinds?: readonly [RegExp, SitePathKind][]
  /** The parameters of queries that are passed on. */
  parameters?: readonly string[]
  /** The documents in which the site publishes the checksum of a file. Default: those that most sites use. */
  checksums?(path: string): readonly ChecksumSource[]
  /** The checksum that the site sends with a file. */
  checksumIn?(headers: ReadonlyMap<string, string>): PublishedSum | undefined
  /** The endings of the small files that must agree with a moving one. Default: the usual checksums and signatures. */
  companions?: readonly string[]
  /** Leaves the withheld releases out of an index. undefined: the path has no such index, or its text was not understood. */
  filter?(path: string): IndexFilter | undefined
  /** The lasting path of a file that the site also offers under a moving one. */
  lastingPath?(path: string): string | undefined
  /** Matches the end of a file's address at any server with this layout. That end is its path here. */
  layout?: RegExp
  /** Paths begin with a host. Returns the addresses that belong to the upstream's. */
  addresses?(upstream: URL): URL[]
  /** The paths that the upstream is asked for, since its credentials may open much more. Default: all. */
  offers?: RegExp
  /** The value of Accept without which the path gives something else than its file. */
  accept?(path: string): string | undefined
  /** Reads the address of that file out of what the path gives without that value. */
  originalIn?(description: string): string | undefined
  probe?: UpstreamProbe
}

export interface ChecksumSource {
  /** Relative to the folder of the file. */
  document: string
  /** The document never changes, and names many files, so it is remembered. Returns the sums by the paths below the document's folder. */
  parse?(text: string): Record<string, string>
  /** The path under which `parse` or a line of the document names the file. */
  name: string
}

export interface PublishedSum {
  algorithm: 'sha512' | 'sha256' | 'sha1' | 'md5'
  hex: string
}

/** `isAllowed`: whether rules let clients have the files below these paths, which were published then. The paths are relative to the index. */
export type IndexFilter = (
  text: string,
  isAllowed: (paths: readonly string[], publishedAt: string | undefined) => boolean,
) => string | undefined

export function fileNameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}

/** `documents`: names in the file's folder, in which `*` stands for the file's own. */
export function inFolder(...documents: string[]): NonNullable<SitePreset['checksums']> {
  return (path) => {
    const name = fileNameOf(path)
    return documents.map((document) => ({ document: document.replace('*', () => name), name }))
  }
}

export function probeOf(path: string, pattern: RegExp): UpstreamProbe {
  return { entry: { paths: [path], pattern, isRequired: () => true } }
}
