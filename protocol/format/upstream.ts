/** How a remote repository reads other registries of its ecosystem. The format says what to request and how to read it; it never asks itself. */

import type { PromisedHashes } from '../contract/records/files.js'
import type { OfferedVersion, PackageListing } from '../contract/records/listing.js'
import type { Manifest, VersionKey } from '../contract/records/packages.js'
import type { RepositoryRecord } from '../contract/records/repositories.js'
import type { Bytes } from '../runtime/bytes.js'
import type { ArrivedUpstreamFile } from './arrived-file.js'
import type { DownloadSite } from './download-site.js'
import type { VersionFacts } from './facts.js'
import type { UpstreamIndexSupport } from './index-set.js'
import type { PackageIdentity } from './package-identity.js'
import type { SectionSupport } from './sections.js'
import type { UpstreamProbe } from './upstream-probe.js'

/** How to read registries of an ecosystem as upstreams. */
export interface UpstreamProtocol {
  /**
   * The folder below an upstream's address that contains everything. It is added where the administrator left it out. Default:
   * `Format.root`.
   */
  readonly root?: string
  /**
   * For ecosystems that list the versions of each package. Without it, every path is requested as it is and counts as a package of its
   * own.
   */
  listing?: {
    /**
     * The address that `ask` gets instead of the upstream's own, for ecosystems in which a document of the upstream tells where the others
     * are. `name`: the package that will be asked for. `maxAgeSeconds`: the repository's time to live, for addresses that change with each
     * release. Throws `upstream` or `invalid`.
     */
    locate?(upstream: Pick<DocumentSource, 'base' | 'read'>, name?: string, maxAgeSeconds?: number): Promise<URL>
    /** The request for the upstream's document about a package. The path may be an absolute URL. */
    ask(name: string, upstream: URL): DocumentRequest | undefined
    /**
     * The document to read if that of `ask` does not exist, such as a page about all packages. `maxAgeSeconds`: the repository's time to live.
     * It has no effect with `askMore`. Throws `upstream` or `invalid`. Default: the upstream lacks the package.
     */
    askInstead?(
      name: string,
      upstream: Pick<DocumentSource, 'base' | 'read'>,
      maxAgeSeconds?: number,
    ): Promise<DocumentRequest | undefined>
    /**
     * Further documents with versions of the package. Any document may then be absent, and `parse` reads each. The first `meta` that is not
     * empty counts, also if no document has versions any more. Default: none.
     */
    askMore?(name: string, upstream: URL): DocumentRequest[]
    /**
     * For a requested document that is about many packages: what it says about this one, cut from a summary that `read` keeps of it. `parse`
     * gets that instead, so the document is not fetched for each package. undefined, and the default: the document is requested.
     */
    excerpt?(
      name: string,
      document: URL,
      upstream: Pick<DocumentSource, 'base' | 'read'>,
      maxAgeSeconds?: number,
    ): Promise<Uint8Array | undefined>
    /** With `askMore`: whether a listing with this `meta` lacks what `parse` records today, so that unchanged documents are read again. */
    isOutdated?(meta: string): boolean
    /** With `askMore`: whether a document of at most that age shows that the upstream lacks the package, so that none is requested. */
    lacks?(upstream: Pick<DocumentSource, 'base' | 'read'>, name: string, maxAgeSeconds?: number): Promise<boolean>
    /**
     * Throws `upstream` or `invalid` for a malformed document. If the upstream does not tell when a version was published, its
     * `publishedAt` is empty, and its files tell the date (kinds/dates.ts). `urls`: addresses of files by path, as given in the
     * document. `recorded` spares the requests for versions that an earlier call has described. It is absent at the first call for a
     * package, and with `askMore` or `parts`.
     */
    parse(
      name: string,
      document: Uint8Array,
      upstream: DocumentSource,
      recorded?: FindRecordedEntry,
    ): MaybePromise<UpstreamListing>
    /**
     * Like `parse`, for documents that are too large for memory. `read` streams the document from its beginning and can be called
     * repeatedly. Without this function, such documents are refused.
     */
    parseLarge?(name: string, read: () => AsyncIterable<Uint8Array>): Promise<LargeUpstreamListing>
    /**
     * For upstreams with one document for all packages: the part of each package, by name. `ask` is then called once for all packages, and
     * `parse` gets the part.
     */
    parts?(document: Uint8Array): Iterable<DocumentPart> | AsyncIterable<DocumentPart>
    /** For upstreams with one huge document for each section. `ask` and `parse` are then never called. */
    readonly sections?: SectionSupport
    /** The package that a file with this path would belong to. */
    packageOf(path: string): string | undefined
    /**
     * For ecosystems whose listings name neither dates nor files: the files that clients ask for first. Last-Modified of the first one is
     * the date of the version.
     */
    datedBy?(version: VersionKey): readonly string[]
    /** Whether publishers may write the listing's dates themselves. A later Last-Modified of a file then counts instead. Default: no. */
    readonly hasDeclaredDates?: boolean
    /** Whether the only file of a version may give way to another, which then gets its own age and review. Default: no. */
    readonly hasMovableTags?: boolean
    /** Whether an upstream may withdraw a package including all files held here (`UpstreamListing.withdrawn`). Default: never. */
    readonly withdraws?: boolean
    /**
     * The version of a file that no listing names, so that the file is requested without looking it up. Default: there are no such files.
     */
    unlisted?(path: string): string | undefined
    /** The version of a file that the listing lacks, but that the upstream may still have, as for an earlier commit. Default: it has none. */
    superseded?(path: string): string | undefined
    /**
     * For ecosystems in which some upstreams list no single package: the version that a file belongs to by its name, and the path that it has
     * there. Default: without a listing there are no files.
     */
    withoutListing?(path: string): { version: string; url: string } | undefined
  }
  /**
   * For ecosystems where each reference of a package is requested separately. A version that is found is published here and then read like
   * any other; a listing, if there is one, only supplies tags.
   */
  lookup?: ReferenceProtocol
  /**
   * For ecosystems in which a further document tells where an immutable file is. It is called before each request for the file. undefined:
   * there is no such file. Throws `upstream` or `invalid`. Default: the listing or the path tells the address.
   */
  locateFile?(path: string, upstream: FileLocator): Promise<LocatedFile | undefined>
  /**
   * Further places of a file, which are tried in turn if its listed address fails. Throws a `RegistryError` that says why the file cannot be
   * had. Default: there are none.
   */
  locateElsewhere?(path: string, upstream: FileLocator): AsyncIterable<LocatedFile>
  /** For upstreams without a listing: what the settings of a remote repository say about its site. Default: every file is fixed. */
  site?(repository: RepositoryRecord): DownloadSite
  /** The words for the sites that the format knows, each of which may have clients of its own. */
  readonly presets?: readonly string[]
  /** The version that has this address at any host, so that a mirror of that host refuses it if it is blocked. Default: only its path tells. */
  versionAt?(url: URL): VersionKey | undefined
  /** Whether the usual upstreams tell no date that their own server assigned, neither in an index nor for a file. Default: they do. */
  readonly isUndated?: boolean
  /** Where administrators find the address of the registry that their clients use so far. */
  readonly whereToFind?: string
  /** How `cairn up` asks this machine's client for that address. Default: it creates no remote repository of the format. */
  readonly askClient?: UpstreamQuestion
  /** What the check of an upstream reads. Default: nothing, and the check says that it cannot tell. */
  readonly probe?: UpstreamProbe
  /**
   * The name of a document with which this ecosystem's users end an upstream's address. The address itself is the folder of it. An address may
   * also end in another name with the same extension, or have a query. Requests for this document then go to that address.
   */
  readonly entry?: string
  /**
   * Whether registries of this ecosystem require tokens, issued by a server of their choice in exchange for the repository's credentials.
   * Default: no.
   */
  readonly tokens?: boolean
  /**
   * Where an upstream that refuses a password elsewhere answers it with a bearer token, as plain text. The path is relative to `root`.
   * Default: the password is sent with each request.
   */
  readonly login?: string
  /**
   * For ecosystems whose upstreams may give a package any path: reads from the beginning of a file which package it is. undefined: it does
   * not say. Rules rely on this, and names in paths only keep an upstream from being asked. Default: the listing knows all paths.
   */
  identify?(body: AsyncIterable<Uint8Array>, path?: string): Promise<PackageIdentity | undefined>
  /**
   * For ecosystems whose listings name no licence: reads the facts for blocks and validators from the package itself. undefined: the file only
   * accompanies a package. Throws `invalid` or `too_large`. Default: the listing tells them.
   */
  factsIn?(file: ArrivedUpstreamFile): Promise<VersionFacts | undefined>
  /**
   * Whether a file may be an archive that a forge packs on request, perhaps with other bytes each time. The first bytes are never evicted.
   * At another host than the upstream's, its Last-Modified does not count, and a refusal is reported to the client. Default: none is.
   */
  mayBeGenerated?(path: string): boolean
  /**
   * For ecosystems whose indexes have no checksums of files: throws `invalid` if a file that has arrived is damaged, so that it is not
   * recorded. `unconfirmedType`: the content type of the reply, unless a checksum has confirmed the bytes. Default: only its size and
   * checksums tell.
   */
  checkFile?(path: string, body: AsyncIterable<Uint8Array>, unconfirmedType?: string): Promise<void>
  /** Whether the bytes under a path may change at the upstream. Default: never. */
  mutable?(path: string): boolean
  /** Whether a mutable file only describes a listed version, so that a snapshot fetches it on its first use. Default: none does. */
  describesVersion?(path: string): boolean
  /**
   * Whether upstreams rebuild files under the same name, and clients accept whatever the index describes. A held file is then fetched again
   * when the index names other sums. Default: files never change, and such a file is refused.
   */
  readonly replacesFiles?: boolean
  /** Whether a package's versions are commonly spread over several upstreams, so that new virtual repositories merge them. Default: no. */
  readonly isSpread?: boolean
  /** The upstream's indexes over all packages, for ecosystems that have any. */
  readonly indexSets?: UpstreamIndexSupport
  /** Another document that dates a file, for upstreams that send no Last-Modified. Default: there is none. */
  dateBeside?(path: string): DatingDocument | undefined
  /** Where the upstream publishes a file's hash as text, for replies without a hash in their headers. Default: nowhere. */
  sumBeside?(path: string): { path: string; hash: keyof PromisedHashes } | undefined
}

/** A command that prints the address of the registry which a client is set to use. */
export interface UpstreamQuestion {
  command: string
  args: readonly string[]
  /** Finds the address in the output. */
  address: RegExp
}

export interface FileLocator extends Pick<DocumentSource, 'base' | 'read'> {
  /**
   * Requests a small document, also at another host, and by POST if the query has a body. `url` in the result is that after all
   * redirects. undefined: it does not exist. `mostBytes` is 256 KiB by default.
   */
  get(
    url: string,
    query?: { headers: Record<string, string>; body?: Uint8Array },
    mostBytes?: number,
  ): Promise<(Pick<DocumentSource, 'url' | 'headers'> & { body: Buffer }) | undefined>
  /** The `urls` of the package's listing, without those that follow from their paths. */
  listedUrls?(): Promise<Readonly<Record<string, string>>>
  /** A file that this repository has recorded. `isFixed`: it keeps its bytes, whatever the upstream does. */
  recorded?(path: string): Promise<{ digest: string; isFixed: boolean; open(): Promise<Bytes> } | undefined>
}

export interface LocatedFile {
  /** An absolute URL. */
  url: string
  promised?: PromisedHashes
  size?: number
  /** Headers that the upstream has issued for `url`, with names in lowercase. They follow no redirect to another host. */
  credentials?: Record<string, string>
  /** A file that the format makes from the upstream's documents. `url` is then asked only for a date. */
  content?: string | Uint8Array
  /**
   * Makes the bytes that are recorded from the download, once that has matched `promised`. undefined: the download is recorded as it is.
   * `held`: the file that it replaces. Throws a `RegistryError` that says why the file cannot be served.
   */
  convert?(download: Bytes, held: Bytes | undefined): Promise<AsyncIterable<Uint8Array> | undefined>
  /** Makes the download if `url` is absent, refused or a web page, and no earlier file is held. undefined: the answer of `url` counts. */
  instead?(): Promise<Required<Pick<LocatedFile, 'content' | 'convert'>> | undefined>
}

export interface DatingDocument {
  path: string
  /** ISO 8601; undefined: the document has no date for the file. Throws `invalid` and `upstream`. */
  read(document: Uint8Array): string | undefined
  /** The publisher chooses the date, so it can show that a version is young, but never that it is old. */
  isDeclared?: boolean
}

/** A request for an upstream's document. The path is relative to the upstream's URL, percent-encoded, without a leading slash. */
export interface DocumentRequest {
  path: string
  headers?: Record<string, string>
  /** Upstreams without such documents may answer with any 4xx status. */
  optional?: boolean
}

/** How to read one reference at a time. A reference is a version or a tag. A version does not change, unless its path is `mutable`. */
export interface ReferenceProtocol {
  /** Documents that may describe the reference, in order of preference. The first one that exists is used. `tagged`: its version so far. */
  ask(name: string, reference: string, tagged?: Manifest): DocumentRequest[]
  /** undefined: the document is not what an optional request expected. Throws `upstream` or `invalid` for a malformed document. */
  parse(
    asked: { name: string; reference: string },
    document: Uint8Array,
    upstream: LookupSource,
  ): MaybePromise<LookupResult | undefined>
  /**
   * The version named in a document's headers. With this function, a tag is refreshed with a HEAD request, which does not count against
   * quotas, and the document is fetched only if the version has changed.
   */
  versionIn?(headers: ReadonlyMap<string, string>): string | undefined
  /** The reference whose document has this path. */
  referenceOf(path: string): { name: string; reference: string } | undefined
  /** The version that a file belongs to, for files that no lookup returns. */
  fileOf(path: string): ({ package: string } & OwningVersion) | undefined
  /**
   * For upstreams that have nothing under the paths that are recorded here: where a version has a part that `fileOf` names. Other parts are
   * never requested, and the documents of versions are never evicted. Default: each file is at its own path.
   */
  sourceOf?(part: string, version: Manifest): FileSource | undefined
}

export interface FileSource {
  /** Relative to the upstream's URL, and not encoded. */
  path: string
  size: number
  /** The id that the bytes must have as a blob of Git. */
  gitId: string | undefined
}

export interface LookupSource extends DocumentSource {
  readonly repository: Pick<RepositoryRecord, 'key' | 'settings'>
  isRecorded(path: string): Promise<boolean>
  /** The pages of another document. Only the query of each link to the next one counts, since mirrors leave their own upstream's host there. */
  pages(path: string): AsyncIterable<Uint8Array>
}

/** A version with one file. */
export interface LookupResult {
  version: string
  path: string
  /** Both may be left out if the file is recorded. */
  bytes?: Uint8Array
  meta?: string
  /** The tag that currently names the version. */
  tag?: string
}

export interface UpstreamListing extends PackageListing {
  urls?: ReadonlyMap<string, string>
  /**
   * The upstream withdrew the package for a reason that concerns everybody: nothing of it is offered, and files held here are not served.
   */
  withdrawn?: boolean
  /**
   * The listing may change while the first document stays the same, as when that names further pages in its body. The next check then
   * reads the document without a condition. This has no effect with `parts`.
   */
  isUnconditional?: boolean
}

/** Returns the `meta` of a version in the listing that was recorded last; undefined: it lacks the version, or is from another upstream. */
export type FindRecordedEntry = (version: string) => Promise<string | undefined>

/** `versions` can be read once. Afterwards `urls` has the addresses of all their files. */
export interface LargeUpstreamListing extends Omit<PackageListing, 'versions'> {
  versions: AsyncIterable<OfferedVersion>
  urls: ReadonlyMap<string, string>
}

type DocumentPart = readonly [name: string, part: Uint8Array]
type MaybePromise<T> = T | Promise<T>

export type SummarizeDocument = (document: Uint8Array) => Promise<Uint8Array>

/** The upstream that a document came from. */
export interface DocumentSource {
  /** The upstream's URL, with a trailing slash. */
  readonly base: string
  /** The document's own URL after all redirects. */
  readonly url: string
  /**
   * Reads another small document of this upstream; undefined: it does not exist, or access is refused. A cached copy younger than
   * `maxAgeSeconds` is good enough. With `summarize`, the document may be large, and only its summary is cached and returned.
   */
  read(path: string, maxAgeSeconds: number, summarize?: SummarizeDocument): Promise<Uint8Array | undefined>
  /** Headers of the reply that contained the document; names in lowercase. */
  readonly headers: ReadonlyMap<string, string>
  /** The pages that follow the document (Link with rel="next", RFC 8288). */
  rest(): AsyncIterable<Uint8Array>
  /**
   * A part of the document that it refers to, at the same host. All parts together have the size limit of one document, and there may be
   * about 200 of them. Throws `upstream` if the part does not exist.
   */
  part(url: string): Promise<Uint8Array>
  /**
   * For ecosystems with a further document for each version: whether the listing needs the whole entry of the version with this file,
   * although no client has asked for it. Default: it does.
   */
  needsEntry?(path: string): Promise<boolean>
}

export interface OwningVersion {
  version: string
  /** Hashes that the bytes must have. */
  promised: PromisedHashes | undefined
  /** ISO 8601: the date that the upstream's index gives for the file. */
  publishedAt?: string | undefined
  /** ISO 8601: a date from the index that counts unless the file's Last-Modified is later. */
  notBefore?: string | undefined
}
