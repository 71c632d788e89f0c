/**
 * An upstream that is a web server with plain files (`UpstreamProtocol.site`). No listing says which of its files may change, so the
 * settings of each repository do.
 */
import type { StoredBlob } from '../contract/records/files.js'
import type { RepositoryRecord } from '../contract/records/repositories.js'
import type { Bytes } from '../runtime/bytes.js'
import type { UpstreamProbe } from './upstream-probe.js'

/**
 * - `fixed`: the first bytes are kept.
 * - `generated`: fixed, but the upstream may pack it with other bytes each time, so it is never evicted.
 * - `moving`: it follows the upstream. While its new bytes are withheld, clients get the last allowed ones.
 * - `index`: it moves, and only names other files. It needs no review, and if all of its states are too young, clients get the oldest.
 * - `page`: an index that may be HTML.
 * - `pointer`: an index from which the format removes what is withheld, so it has no age.
 */
export type SitePathKind = 'fixed' | 'generated' | 'moving' | 'index' | 'page' | 'pointer'

/** Its paths are those of records, which may stand for a folder or include a query. */
export interface DownloadSite {
  kindOf(path: string): SitePathKind
  /** The path that clients ask for, and that rules name. */
  askedPath(path: string): string
  /** The path under which the site also has the bytes with this `meta`, as a release has the files that `latest` leads to. */
  originalPath(meta: string): string | undefined
  /** undefined: the upstream must not be asked for the path. */
  requestFor(path: string): SiteRequest | undefined
  /** Returns the `meta` of a file that has arrived. Throws `upstream` if the site's own checksums contradict it, so that it is not recorded. */
  inspect(file: ArrivedSiteFile, upstream: SiteReader): Promise<string>
  readonly probe: UpstreamProbe | undefined
  readonly presetName: string | undefined
  /** Whether the repository has a preset, patterns or hosts. Otherwise every file is fixed, and has no original path. */
  readonly isDescribed: boolean
  /** Where paths begin with a host: the folders at the upstreams that they lead to. Otherwise there are none. */
  readonly addresses: readonly string[]
}

/** Reads documents of the site, as `FileLocator` does. `stream` is for one of any size, and gives no bytes if the site has none. */
export interface SiteReader {
  get(url: string, query: undefined, mostBytes: number): Promise<{ body: Buffer } | undefined>
  read(
    url: string,
    maxAgeSeconds: number,
    summarize: (document: Uint8Array) => Promise<Uint8Array>,
  ): Promise<Uint8Array | undefined>
  stream(url: string): AsyncIterable<Uint8Array>
}

export interface SiteRequest {
  url: URL
  headers: Record<string, string>
}

export interface ArrivedSiteFile extends StoredBlob {
  path: string
  /** The URL after all redirects. It may contain a secret. */
  url: URL
  /** The targets of these redirects, in their order. */
  redirects: readonly URL[]
  /** Names in lowercase. */
  headers: ReadonlyMap<string, string>
  /** The `meta` of the other bytes that the file replaces. */
  replacedMeta: string | undefined
  open(): Promise<Bytes>
}

export function siteOf(
  record: RepositoryRecord,
  upstream: { site?(record: RepositoryRecord): DownloadSite } | undefined,
): DownloadSite | undefined {
  return record.type === 'remote' ? upstream?.site?.(record) : undefined
}

/** Whether a file only names other files. */
export function isIndexKind(kind: SitePathKind | undefined): boolean {
  return kind === 'index' || kind === 'page' || kind === 'pointer'
}
