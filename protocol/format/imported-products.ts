/**
 * How Artifactory, Nexus and Gitea name and store a format (primary/import/sources/). Artifactory and Nexus need no description if they
 * call the format by its name or its alias, and keep each package as one file. Addresses are percent-encoded, and paths are not.
 */
import type { PromisedHashes } from '../contract/records/files.js'
import type { InventoryFile, OtherRegistry } from './inventory.js'

export interface ProductSupport {
  /** Paths of the indexes that Artifactory and Nexus keep in the same tree as the packages. They are passed over. */
  readonly generated?: RegExp
  /** Paths of packages in that tree. Any other file is refused, so that it appears in the report. Default: every file is a package. */
  readonly packages?: RegExp
  /** A sentence for plans: what changes for the clients of a local repository, whichever product it comes from. */
  readonly change?: string
  /** Reads the facts that only the index of a package has: tags, deprecations, yanks and entries. */
  readonly index?: PackageIndex
  /** Adds such facts where one index lists many packages. `read`: the bytes at an address, such as one beside a file's location. */
  withIndexes?<File extends InventoryFile>(
    files: AsyncIterable<File>,
    read: (address: string) => AsyncIterable<Uint8Array>,
  ): AsyncIterable<File>
  /** The upstream of a remote repository here, for the one that the product was given. Default: the same. */
  upstreamUrl?(url: string): string
  /** How paths in the rights of a product become those of grants. Default: only rights to whole repositories come along. */
  readonly grantPaths?: GrantPaths
  readonly artifactory?: ArtifactoryLayout
  readonly nexus?: NexusLayout
  /** Absent: Gitea and Forgejo do not have the format. */
  readonly gitea?: GiteaLayout
}

/**
 * `tree`: paths here are those in the product's tree. Otherwise rights are checked by the package's name, which is also its folder there,
 * and `name` finds that name at the start of a glob.
 */
export type GrantPaths = 'tree' | { readonly name: RegExp }

export interface PackageIndex {
  /** Its first group finds the package in the path of a file. */
  readonly nameIn: RegExp
  /** The address of the package's index, below the one that clients are configured with. */
  at(name: string): string
  read(body: Buffer, name: string, url: URL): Promise<IndexedFiles>
}

/** The keys are the names of files, in lowercase. */
export type IndexedFiles = Map<string, Partial<InventoryFile>>

export interface ArtifactoryLayout {
  /** Its package types in lowercase, besides the format's name and alias. */
  readonly names?: readonly string[]
  /**
   * The addresses of a repository below /artifactory/, first the one that clients are configured with. `api` is `api/ALIAS/KEY/`, and
   * `tree` is `KEY/`. Default: both, in that order.
   */
  roots?(usual: { api: string; tree: string }): string[]
  /** The words before the dot of the properties in which Artifactory repeats what a package itself says. These stay behind. */
  readonly derivedProperties?: readonly string[]
  /** The setting of a remote repository that names the index, if `url` names only where the files are. */
  readonly upstreamField?: string
  /** A further sentence like `ProductSupport.change`. */
  readonly change?: string
  /** The items that a stored file stands for, each as its differences from the file. Default: the file itself. */
  items?(path: string, properties: ReadonlyMap<string, string[]>): Partial<InventoryFile>[]
  /**
   * Lists a repository whose files cannot be judged one by one. `search`: the files whose names match a glob. `root`: the address that
   * clients are configured with.
   */
  list?(search: (names: string) => AsyncIterable<StoredProductFile>, root: string): AsyncIterable<InventoryFile>
}

export interface StoredProductFile {
  path: string
  size: number | undefined
  digests: PromisedHashes
  created: string | undefined
}

export interface NexusLayout {
  /** Its names there, besides the format's name and alias. */
  readonly names?: readonly string[]
  /** The repository is listed by `Format.inventory`, and not by its assets. */
  readonly usesInventory?: true
  /** How the item for an asset differs from it. `distribution`: the setting of that name, if the repository has it. */
  item?(path: string, repository: { distribution: string | undefined }): Partial<InventoryFile>
}

/** Gitea's API tells the names, digests and dates of files. Their addresses are those of each format, below that of the repository. */
export interface GiteaLayout {
  /** The type of package. Default: the format's name. */
  readonly type?: string
  /** Sentences for plans. Default: `ProductSupport.change`. */
  readonly changes?: readonly string[]
  /** Everybody who publishes there may replace a file. */
  readonly allowsRedeploy?: true
  /** The repository is listed by `Format.inventory`, and not by the API. */
  readonly usesInventory?: true
  /**
   * The item for a file. Its `location` is below the repository's address, and by default follows from its path. undefined: Cairn makes
   * the file itself. Default: the path is the file's name.
   */
  item?(file: GiteaFile): InventoryFile | undefined
  /** For formats in which one file may lie in several places, such as suites, which the API does not tell. */
  readonly places?: GiteaPlaces
  /** For formats whose files lie in the folder of a platform, which the API does not tell. */
  readonly platforms?: GiteaPlatforms
}

export interface GiteaFile {
  /** The name of the package. */
  name: string
  version: string
  file: string
  /** The names of all files of the version. */
  files: readonly string[]
}

/** Each place is read by `Format.inventory`. */
export interface GiteaPlaces {
  /** The option that names further places. */
  readonly option: string
  readonly usual: readonly string[]
  /** The address of a place, with a slash at the end unless it is empty. */
  folder(name: string): string
  /** The file in that folder which shows that the place exists. */
  readonly index: string
  /** Set if all places become one here: the refusal for a file whose path another place has with other bytes. */
  readonly conflict?: string
}

export interface GiteaPlatforms {
  /** What both the API and the indexes tell about a file. */
  keyOf(upload: InventoryFile): string
  /** Reads indexes, the likeliest first. The import stops reading when it has found every upload. */
  listed(
    registry: OtherRegistry,
    uploads: readonly InventoryFile[],
  ): AsyncIterable<{ key: string; path: string; entry?: string | undefined }>
  /** For an upload that no index lists. */
  readonly refusal: string
}
