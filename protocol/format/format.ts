/**
 * A format is a value: a name, routes, and a few optional functions. It is built in (formats/), or comes from a module that
 * CAIRN_FORMATS names. Paths are relative to the repository, are percent-decoded once, and contain no '.', '..', empty or NUL segment
 * (http/path.ts rejects those before any route is tried). Patterns of routes begin with '/'; paths of files and lists do not.
 */

import type { Step } from '../contract/records/changes.js'
import type { HashName, RecordedFile } from '../contract/records/files.js'
import type { FileRecord, Manifest, Package, VersionKey } from '../contract/records/packages.js'
import type { Principal } from '../contract/records/principal.js'
import type { RepositoryRecord } from '../contract/records/repositories.js'
import type { Reply } from '../http/reply.js'
import type { HttpRequest } from '../http/request.js'
import { RegistryError } from '../runtime/errors.js'
import type { SigningKeyType } from '../runtime/openpgp/key-material.js'
import type { AdvisorySupport } from './advisories.js'
import type { BareFileSupport } from './bare-file.js'
import type { ClientEnvironment, ClientTarget } from './client-environment.js'
import type { ClientGuide, GuideTarget } from './client-guide.js'
import type { ClientSetup } from './client-setup.js'
import type { Composition } from './composition.js'
import type { DependencyReader } from './dependencies.js'
import type { VersionFacts } from './facts.js'
import type { Grammar } from './grammar.js'
import type { LastFileTimes, MergeSupport, VersionFolder } from './growth.js'
import type { ImageSupport } from './images.js'
import type { ImportSupport } from './imported-file.js'
import type { IndexSetSupport } from './index-set.js'
import type { InstalledArchive, InstalledFile, InstalledProgram } from './installed.js'
import type { Inventory } from './inventory.js'
import type { ExportLayout } from './layout.js'
import type { LockSupport } from './lock-file.js'
import type { NextRequestReader } from './next-requests.js'
import type { NexusNaming } from './nexus-naming.js'
import type { ClientRepository, PackageClient } from './package-client.js'
import type { WantedPlatform } from './platform.js'
import type { PromotionSupport } from './promotion.js'
import type { ProvenanceSupport } from './provenance.js'
import type { PackageUrlRules } from './purl.js'
import type { PackageRecords, Repository } from './repository.js'
import type { KeepRecord, RetainablePackage } from './retainable.js'
import type { RootRoute } from './root-route.js'
import type { FormatRoute } from './route.js'
import type { SignatureSupport } from './signatures.js'
import type { UpstreamProtocol } from './upstream.js'

/** A setting that a format offers, by default for its local repositories. Settings without a chosen value are absent from the repository's record. */
export interface FormatSetting {
  /** One sentence, for the OpenAPI document. */
  description: string
  /** The allowed texts, a pattern for them, or a range of whole numbers. */
  values: readonly string[] | RegExp | { from: number; to: number }
  /** Remote and virtual repositories have the setting, too. */
  isForAllTypes?: true
  /** Only remote repositories have the setting. */
  isForRemote?: true
  /** What is wrong with a value that `values` allows, in words that follow the setting's name. undefined: nothing. */
  problem?(value: string): string | undefined
}

export interface Format {
  readonly name: string
  /** The name as the console writes it, with its capitals and spaces, such as PyPI. Default: the format's name. */
  readonly title?: string
  /** Other words that people type for it, such as `python`. Commands, files and REST understand them and the title; addresses do not. */
  readonly synonyms?: readonly string[]
  /** Up to three letters on a dark colour, by which people find it in lists. */
  readonly sign?: { letters: string; colour: string }
  /**
   * Tried in order. A GET that matches no route requests a file of the repository. Rights and leases go by a route's `subject`, which
   * should be the name of the package.
   */
  readonly routes: readonly FormatRoute[]
  /** Its name in other registries, if that is another. It is understood wherever a format is named (own-name.ts). */
  readonly alias?: string
  /** How the calls of Nexus name it and its packages. Default: by its alias, and by their names and versions. */
  readonly nexus?: NexusNaming
  /**
   * The name was free in earlier releases, so its earlier uses come first: a module of that name replaces this format, and /{name}/… leads
   * to the repository at the root of every host unless it names a repository. Every new built-in format sets this.
   */
  readonly yieldsName?: true
  /**
   * Translates a path at which other registries have a file or a route into the one that it has here; returns any other path as it is.
   * Routes, rights and rules see only the result. `method` is GET for HEAD, too, and by default.
   */
  ownPath?(path: string, repository: RepositoryRecord, method?: string): string
  /**
   * Upstreams have files with a backslash or a control character in their names, which Cairn refuses in paths. A read of such a path reaches
   * the routes with U+FFFD for each of these characters, and a handler finds the real name in `request.path`. Default: it is refused.
   */
  readonly readsOddNames?: true
  /** A path segment that this ecosystem's clients require at the root: /{root}/{key}/… means /repository/{key}/{root}/…. */
  readonly root?: string
  /** The format whose `root` leads to repositories of this format, too, because its clients use the same protocol. */
  readonly sharesRootOf?: string
  /** For requests below `root`: the name of the registry that the client takes Cairn to be a mirror of, in lowercase. */
  mirroredRegistry?(request: HttpRequest): string | undefined
  /**
   * Routes outside of any repository: below `root`, or at fixed paths that this ecosystem's clients use regardless of the registry's URL.
   */
  readonly rootRoutes?: readonly RootRoute[]
  /**
   * Log-in routes, below the URL of any repository. A client that may not see the repository gets the same answer as for a repository that
   * does not exist. A node forwards them to the primary, except one with `isLocal` and a GET, whose handler does so itself where
   * it has to.
   */
  readonly logins?: readonly RootRoute[]
  /** Hashes to compute when a file is accepted, in addition to SHA-256. */
  readonly hashes: readonly HashName[]
  /** Content type of a file, by its path. Default: by file extension. */
  contentType?(path: string): string
  /**
   * Credentials that this ecosystem's clients send in a header or format of their own, converted to an Authorization value. They take
   * precedence over the Authorization header.
   */
  credentials?(request: HttpRequest): string | undefined
  /**
   * For a token that Cairn does not know and that has the form of another registry's: a sentence that says what to do. Such a token reads
   * what everybody may read, and every other request gets that sentence. Default: an unknown token is always refused.
   */
  oldTokenAdvice?(token: string): string | undefined
  /**
   * Whether a package client sends the request, for a format whose package names are top-level paths. At the root of a host, such a client
   * gets the packages that are named like Cairn's own pages, and a browser gets the manual. Default: those packages are out of reach there.
   */
  isOwnClient?(request: HttpRequest): boolean
  /** The ecosystem's own error document. Default: application/problem+json. */
  error?(error: RegistryError, status: number, request: HttpRequest): Reply
  /** Adds a line of ASCII to the reply to a publish, where the ecosystem's clients print it. Default: only a Warning header has it. */
  withNotice?(reply: Reply, line: string): Reply
  /** Status for a publish beyond the quota, for clients that would upload again and again after the usual 507. */
  readonly quotaStatus?: 413
  /** The only Warning code that this ecosystem's clients tolerate. Default: any. */
  readonly warnCode?: number

  /** Its files belong to no packages and have no versions, so the console shows folders. */
  readonly isPlain?: true
  /** Only clients know which files are still needed, so its local repositories have no retention, and no stages that could roll back. */
  readonly isPermanent?: true
  /** How names and versions are written and compared. */
  readonly grammar?: Grammar
  /**
   * What a version says about itself. A pure function over its entry, and over the notes on its package where the entry is short. It never
   * throws, whatever the entry contains. Default: nothing is known.
   */
  facts?(version: Manifest, notes: Pick<Package, 'meta'> | undefined): VersionFacts
  /** Loads the code that reads the dependencies of a version from its stored files. Default: its facts tell them. */
  dependencies?(): Promise<DependencyReader>
  /** Loads the code that tells what a client asks for after a path. Default: only past builds tell. */
  nextRequests?(): Promise<NextRequestReader>
  /** The files by which installed packages are found in images and packages. Default: they are not found. */
  readonly installed?: readonly (InstalledFile | InstalledArchive | InstalledProgram)[]
  /** Loads what SBOMs need to know about images. Default: its versions are no images. */
  images?(): Promise<ImageSupport>
  /** Whether a version has a cluster run images that are not part of it, as a chart does. Default: none does. */
  deploysImages?(version: { meta: string }): boolean
  /** How packages are written in package URLs. Default: like everywhere, with the name of the format. */
  readonly purl?: PackageUrlRules
  /** How OSV's advisories name its packages. Default: it has none. */
  readonly advisories?: AdvisorySupport
  /** How to read attestations that are stored with versions. Default: the format has none. */
  readonly provenance?: ProvenanceSupport
  /** Loads the code that finds the signatures of a version. Default: its repositories cannot have a signature policy. */
  signatures?(): Promise<SignatureSupport>
  /** False for records that are not versions of a package, such as a list that the format keeps. Default: all records are versions. */
  isVersion?(version: VersionKey): boolean
  /** False while a version that arrives file by file lacks a file that clients need. Default: every version is complete. */
  isComplete?(version: Manifest): boolean
  /** Whether two files of one package have the same contents under two paths, so that a deny on one covers both. Default: none have. */
  areCopies?(one: RecordedFile, other: RecordedFile): boolean
  /** The folder in which other records keep the files of a version, as the revisions of a recipe do. Default: its own record has them. */
  versionFolder?(version: VersionKey): VersionFolder | undefined
  /** How restored and promoted records join a package that has changed since. */
  readonly merging?: MergeSupport
  /** For ecosystems that record a part of a package under another name, such as the layers of images. */
  readonly parts?: {
    /** The package that a recorded name belongs to. */
    packageOf(recorded: string): string
    /** All names under which the package is recorded. */
    namesOf(packageName: string): string[]
    /** Default: rules judge each record by itself. */
    readonly composition?: Composition
  }

  /** Settings by their names in the REST API. */
  readonly settings?: Readonly<Record<string, FormatSetting>>
  /** Periodic maintenance of a local repository. Runs at the primary and makes ordinary changes. */
  upkeep?(repository: Repository, by: Principal, lastFileTimes?: LastFileTimes): Promise<void>
  /** Additional steps for removing the version of a file. Throws `conflict` when something else needs the file. Default: none. */
  removedWith?(repository: PackageRecords, file: FileRecord): Promise<Step[]>
  /** Additional steps for restoring the version of a removed file. Default: none. */
  restoredWith?(repository: Repository, file: FileRecord): Promise<Step[]>
  /**
   * For ecosystems in which versions belong together: what retention rules may choose from in a package. undefined: nothing, because its
   * contents go with those of another package. Default: every version by itself, together with `removedWith`. Each record of the result
   * should go through `keep` as soon as it is read, so that the entries of a large package are never all in memory.
   */
  retainable?(repository: PackageRecords, name: string, keep?: KeepRecord): Promise<RetainablePackage | undefined>
  /**
   * The places in which clients look for this version, such as a suite with an architecture. Retention keeps the newest versions of each
   * place. A pure function that never throws. Default: the platforms in its facts.
   */
  places?(version: Manifest): readonly string[]
  /** False for a file that is only for other platforms. Sync policies leave it out. Default: every file suits every platform. */
  suits?(path: string, platform: WantedPlatform): boolean
  /** For ecosystems in which one version withdraws others: tells which of a package's versions are withdrawn in that way. Default: none. */
  retractions?(versions: readonly Manifest[]): (version: string) => boolean
  /** What goes with a version to another repository. Default: its own record. */
  readonly promotion?: PromotionSupport

  /** Formats without it cannot have remote repositories. */
  readonly upstream?: UpstreamProtocol
  /**
   * Indexes over a whole repository, built by the primary and stored as files. Send them by a route with `whole`, so that they reach only
   * clients who may read every package.
   */
  readonly indexSets?: IndexSetSupport
  /** The type of key that the format passes to `PublishTarget.sign`, so that administrators can replace it. Default: it signs nothing. */
  readonly keyType?: SigningKeyType

  /** How to read the ecosystem's lock files. Absent if it has none. */
  readonly lock?: LockSupport
  /** How to publish a file that arrives without the ecosystem's client. Default: not possible. */
  readonly bareFiles?: BareFileSupport
  /** Loads the code that lists another registry of the ecosystem for an import. Default: its protocol cannot do that. */
  inventory?(): Promise<Inventory>
  /** How files lie in an export. Default: under their paths. */
  readonly layout?: ExportLayout
  /** Loads what the format knows about files from other registries. Default: they are published as bare files. */
  imports?(): Promise<ImportSupport>
  /** The ecosystem's clients, the most used ones first. The tab Connect, the manual, `cairn run` and `cairn connect` follow from them. */
  packageClients?(repository: ClientRepository): PackageClient[]

  // Modules from before `packageClients` describe each use by itself. Such a member takes precedence for its use.
  /** The variables and files for `cairn run`. */
  environment?(repository: ClientTarget): ClientEnvironment
  /** Loads the clients that `cairn connect` sets up. */
  setups?(): Promise<readonly ClientSetup[]>
  /** The lines of the tab Connect. */
  clients?(repository: GuideTarget): ClientGuide[]
}

/** The client's credentials as an Authorization value. */
export function credentialsOf(format: Format, request: HttpRequest): string | undefined {
  return format.credentials?.(request) ?? commonCredentials(request)
}

/** Credentials in the headers that every format accepts. Clients of Artifactory send their key in one of its own. */
export function commonCredentials({ headers }: HttpRequest): string | undefined {
  const key = headers.get('x-jfrog-art-api')
  return headers.get('authorization') ?? (key ? `Bearer ${key}` : undefined)
}

/** The error for a repository whose format comes from a module that this process has not loaded. */
export function formatMissingError({ key, format }: Pick<RepositoryRecord, 'key' | 'format'>): RegistryError {
  const sentence = `The repository ${key} has the format ${format}, which this machine does not know; start it with the format's module in CAIRN_FORMATS`
  return new RegistryError('unavailable', sentence, { code: 'format_missing', retryAfter: 0 })
}
