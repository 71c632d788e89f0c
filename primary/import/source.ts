/**
 * The contract of a source: an adapter that lists what another registry or a folder holds. A source only reads. The plan, limits, journal,
 * verification and publishing are common to all sources. A source throws `RegistryError`s whose sentences an administrator can act on.
 */

import type { PromisedHashes } from '../../protocol/contract/records/files.js'
import type { RepositoryType } from '../../protocol/contract/records/repositories.js'
import type { CopiedFiles } from '../../protocol/format/inventory.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import type { ExportedRecord } from '../../protocol/stores/export/manifest.js'
import type { SourcePeople } from './people/people.js'
import type { SourceHttp } from './source-http.js'

/** An entry of the list in source-kinds.ts. */
export interface SourceKind {
  /** The name in plans and for `--kind`, such as `nexus`. */
  readonly name: string
  /** The name for people, such as `Nexus 3`. */
  readonly title: string
  /** undefined: the place is not of this kind. Sends few requests, and lists nothing yet. */
  detect(place: SourcePlace): Promise<Source | undefined>
}

export type SourcePlace = SourceAddress | SourceFolder

interface PlaceSettings {
  /**
   * Facts that the source cannot report and the administrator supplies, such as `format` or `suites` (`--option NAME=VALUE`). No secrets.
   */
  readonly options: Readonly<Record<string, string>>
  /** The administrator has named the kind, so weak evidence suffices. */
  readonly isNamed: boolean
  readonly signal: AbortSignal
}

export interface SourceAddress extends PlaceSettings {
  readonly type: 'address'
  /** The address that the administrator gave, with a slash at the end and without credentials. */
  readonly url: URL
  readonly http: SourceHttp
}

export interface SourceFolder extends PlaceSettings {
  readonly type: 'folder'
  /** The real path of a folder or file on the primary's machine that the operator allows. A source follows no link that leaves it. */
  readonly path: string
}

export interface Source {
  /** Product and version, for the plan. Default: the title of the kind. */
  readonly product?: string | undefined
  repositories(): Promise<SourceRepository[]>
  /**
   * All files of a local repository, in any order and in constant memory. An item may be listed twice; the later one counts. What a complete
   * listing no longer has, and `read` no longer gives, was deleted at the source. A listing that cannot be completed must throw. A source
   * that regularly serves more than it lists checks whether the `copied` files are still there.
   */
  items(repository: SourceRepository, copied?: CopiedFiles): AsyncIterable<SourceItem>
  /** A listing sends one request after another, so rounds list several repositories at once. */
  readonly hasSerialListings?: true
  /** For sources that can tell what is new. Rounds use it between complete listings, which alone show deletions. */
  readonly changes?: {
    /** The present moment by the source's own clock or counter. It is read before a listing begins. */
    mark(repository: SourceRepository): Promise<string>
    /** At least the items that were added or changed after the mark. */
    since(repository: SourceRepository, mark: string): AsyncIterable<SourceItem>
  }
  /**
   * The bytes of an item. The item comes from the journal, maybe days later and in another process. A chunk has to be valid only until the
   * next one is requested. The core verifies size and digests.
   */
  read(repository: SourceRepository, item: SourceItem): AsyncIterable<Uint8Array>
  /**
   * For an export with patches. A round calls it for all repositories before it publishes anything, and `read` then gives the rebuilt files.
   * Returns why packages cannot be imported, by name.
   */
  rebuild?(repository: SourceRepository, store: RebuildStore): Promise<ReadonlyMap<string, string>>
  /** All users and rights. What is missing was withdrawn at the source, so a list that cannot be completed must throw. */
  people?(): Promise<SourcePeople>
}

/** The bytes of the one repository that files are imported into. */
export interface RebuildStore {
  find(sha256: string): Promise<Bytes | undefined>
  /** Stores bytes without publishing them. */
  keep(body: AsyncIterable<Uint8Array>, size: number): Promise<Bytes>
}

export interface SourceRepository {
  /** Unique at the source, and spelled as there. The plan derives a valid key from it. */
  name: string
  type: RepositoryType
  /** Cairn's name of the format, such as `oci` or `maven`. The source's own word if Cairn has no such format. */
  format: string
  settings?: SourceSettings | undefined
  /** Set only if the source reports them cheaply. Otherwise the plan lists the items to count them. */
  counts?: { files: number; bytes: number } | undefined
  /** Why the repository cannot be imported at all. */
  refusal?: string | undefined
  /** One sentence for each setting of the repository that is not imported, such as a cleanup policy. */
  losses?: string[] | undefined
  /** It has only the files that somebody has downloaded, so a file that it loses may still belong to its package. */
  isCache?: boolean | undefined
  /** For an export that is one of a series: its number and time, and those of the one that must have come before it. */
  series?: { name: string; number: number; at: string; follows: { number: number; at: string } | undefined } | undefined
}

/** The fields mean the same as those of `RepositoryDraft`. */
export interface SourceSettings {
  description?: string | undefined
  /** Everybody may read it without credentials. */
  public?: boolean | undefined
  redeploy?: boolean | undefined
  immutableTags?: string[] | undefined
  quota?: number | undefined
  /** The format's own settings (`Format.settings`). */
  format?: Record<string, string | number> | undefined
  upstream?: string | undefined
  metadataTtlSeconds?: number | undefined
  /** The upstream needs credentials. The plan asks for the secret, which sources mask. */
  credential?: { kind: 'basic'; username: string } | { kind: 'bearer' } | undefined
  /** The members of a virtual repository by their names at the source, in order. */
  members?: string[] | undefined
  /** Whether a virtual repository merges its remote members. Default: as is usual in the format. */
  mergesUpstreams?: boolean | undefined
  /** The member that takes the publishes of a virtual repository, by its name at the source. It may be a member of a member. */
  publishTo?: string | undefined
  /** Names for which a virtual repository shows the versions of local and remote members together. */
  mergedNames?: string[] | undefined
  /** Globs for names that a virtual repository never looks up at an upstream. */
  reservedNames?: string[] | undefined
  /** Other names under which clients reach the repository, and host names that lead to it alone. */
  formerNames?: string[] | undefined
  hosts?: string[] | undefined
}

/**
 * One file. It is stored as JSON. Most formats read name and version from the bytes, so only the last segment of the path matters. A format
 * that needs more says so at the top of its formats/NAME/imported.ts.
 *
 * Any other path is published as a bare file (`Format.bareFiles`), such as the tar of an image. Indexes and checksum files that Cairn
 * makes itself, such as `maven-metadata.xml`, may be listed: the format passes over them. The core puts items in the order that they need.
 */
export interface SourceItem {
  /** Without a leading slash, and not percent-encoded. Together with `fields` it identifies the item in its repository. */
  path: string
  /** Values for `BareFileSupport.fields`. */
  fields?: Record<string, string> | undefined
  /** What `read` needs besides the path, such as a URL. No secrets. */
  location?: string | undefined
  size?: number | undefined
  /** In hexadecimal. Values of the wrong length or alphabet are ignored. */
  digests?: PromisedHashes | undefined
  /** Changes when the bytes do, such as an ETag or a file's time. For items without digests. */
  revision?: string | undefined
  /** ISO 8601, or anything else that `Date.parse` reads. Default: the time of the import. */
  publishedAt?: string | undefined
  /** The content type of an OCI manifest. Default: as the manifest says. */
  mediaType?: string | undefined
  /** JSON text of the version's entry in the source's index: a line of a Cargo index, a version of an npm packument, a conda record. */
  entry?: string | undefined
  /** JSON text of the attestations that the source's API has for the file (npm, PyPI). */
  attestations?: string | undefined
  properties?: Record<string, string> | undefined
  /** All tags that name this version now (npm, OCI). undefined: the source does not know, and the format's default applies. */
  tags?: string[] | undefined
  /** The message of a deprecation. */
  deprecated?: string | undefined
  /** The version is yanked or unlisted, with the reason or ''. */
  yanked?: string | undefined
  /**
   * Set if the item is a line of Cairn's own export instead of a file. `turn` is its position among the lines. `read` is asked for its
   * files.
   */
  exported?: { record: ExportedRecord; turn: number } | undefined
  /** Why this file cannot be imported. It is not read, and the report lists it. */
  refusal?: string | undefined
  /**
   * Set together with `refusal` if an index or a manifest could not be read: how the paths of the files begin that it may list. These files
   * do not count as deleted.
   */
  hides?: string | undefined
}

/** The number of files that an item stands for. A line of an export may have several, or none. */
export function fileCountOf({ exported }: SourceItem): number {
  if (!exported) return 1
  return exported.record.kind === 'version' ? exported.record.files.length : 0
}

/** The code of the error for a file that a folder may still have, but that Cairn may not read. */
export const UNREADABLE = 'source_unreadable'
