/**
 * What a format must know about files that come from another registry (primary/import/). They are published like bare files, by the
 * requests of a client, so a format without any of this is imported by its `bareFiles` alone.
 */

import type { PromisedHashes } from '../contract/records/files.js'
import type { FileRecord } from '../contract/records/packages.js'
import type { HttpRequest } from '../http/request.js'
import type { Bytes } from '../runtime/bytes.js'
import { singleChunk } from '../runtime/chunks.js'
import { RegistryError } from '../runtime/errors.js'
import type { BareFile, ClientRequest } from './bare-file.js'
import type { FolderSupport } from './imported-folder.js'
import type { ProductSupport } from './imported-products.js'
import type { Repository } from './repository.js'

/** What the source says about a file. primary/import/source.ts describes the fields. */
export interface ImportedItem {
  readonly path: string
  readonly fields?: Readonly<Record<string, string>> | undefined
  readonly mediaType?: string | undefined
  readonly entry?: string | undefined
  readonly attestations?: string | undefined
  readonly tags?: readonly string[] | undefined
}

export interface ImportedFile extends BareFile {
  readonly item: ImportedItem
  /** Marks the version with something that a publish by a client would have been refused for. */
  waive(reason: string): void
  /** The paths of the parts (`ImportPlace.isPart`) that begin with the prefix. They count as copied together with this file. */
  partsBelow(prefix: string): Promise<string[]>
  /** Fetches a part from the source. */
  part(path: string): Promise<Bytes>
}

/** When a file is published. */
export interface ImportPlace {
  /** Files of one group are published one after another, the oldest first. Default: the file's name up to its version. */
  group?: string
  /** Lower stages of a group come first. Default: 0. */
  stage?: number
  /** The file is published together with another one of its group, which fetches it. */
  isPart?: true
  /** The file gets the time of the import instead of its own. */
  isUndated?: true
}

/** For formats whose versions are trees of files. `ImportSupport.requests` then sends only the bytes, to the path that records them. */
export interface RevisionSupport {
  /** The folder at the source that has all files of this file's revision, with a slash at the end. They must be in one group. */
  folderOf(path: string): string
  /** `files`: the SHA-256 of each file. All paths are relative to the folder. Sending the request again must change nothing. */
  commit(folder: string, files: ReadonlyMap<string, string>, deleted: readonly string[]): ClientRequest
  /** The file that clients get for a path of the source. Throws `missing` or `forbidden` if they do not get its revision. */
  servedFile(repository: Repository, path: string): Promise<FileRecord | undefined>
  /** The files that clients get in all branches and tags of a package, with the paths that a source would give them. */
  servedPaths(repository: Repository, name: string): AsyncIterable<string>
  /** A path of the source in the spelling of `servedPaths`. */
  normalize(path: string): string
}

export interface ImportSupport {
  /** undefined: Cairn makes such a file itself, so the import passes over it. */
  place?(item: ImportedItem): ImportPlace | undefined
  /** undefined: the file is published as a bare file. */
  requests?(file: ImportedFile): AsyncIterable<ClientRequest> | undefined
  /** Throws `invalid` for a name that no tag may have. Absent: the format takes no tags from a source. */
  checkTag?(tag: string): unknown
  /** Sets a deprecation, or removes it. Absent: it becomes a property. */
  deprecate?(file: FileRecord, message: string | undefined): ClientRequest
  /** Yanks a version, or takes that back after its file was published again. Absent: it becomes a property. */
  yank?(file: FileRecord, reason: string | undefined): ClientRequest | undefined
  /**
   * For formats whose indexes may correct what a package says: the entry of the file's version with what the source's index has for the file
   * (`ImportedItem.entry`). Must return `meta` itself if nothing differs, which is what `cairn import verify` checks. Absent: an entry
   * counts only when its file is published.
   */
  followEntry?(meta: string, file: FileRecord, entry: string): string
  /** Removes a file that the source has deleted. `isLast`: the source has no other file of its version. Default: the version goes then. */
  remove?(file: FileRecord, item: ImportedItem, isLast: boolean): ClientRequest | undefined
  /** Default: each file is published and removed by itself. */
  readonly revisions?: RevisionSupport
  /** How Artifactory, Nexus and Gitea name and store the format. */
  readonly products?: ProductSupport
  /** How its files are recognised in a folder. Default: by the endings of its bare files. */
  readonly folders?: FolderSupport

  // The rest lets `cairn import verify` find and read indexes, where `Format.upstream` and `Format.inventory` do not tell enough.
  /** The folder of a repository that `UpstreamProtocol.listing` takes as its address, with a slash at the end. Default: its top. */
  readonly listingFolder?: string
  /** The package whose listing may have this path. Default: the subject of the route. */
  listedAt?(path: string): string | undefined
  /** The tags that a listing has in its `meta`. A tag without a version is not compared. */
  tagsIn?(meta: string): Record<string, string | undefined>
  /** All checksums that the entry of a version with one file names, also those that a download need not match. */
  sumsIn?(meta: string): PromisedHashes | undefined
  /** The folder at which `Inventory.files` reads the index set that has or lists a file; undefined: unknown. Default: the top. */
  inventoryFolder?(item: ImportedItem): string | undefined
}

/**
 * Runs a check that old packages may fail. An import is let through, and its version is marked with the reason. Never for checks that
 * guard safety: paths, sizes, digests. Returns undefined if the check was waived.
 */
export function waivable<T>({ imported }: Pick<HttpRequest, 'imported'>, check: () => T): T | undefined {
  try {
    return check()
  } catch (error) {
    if (!imported || !(error instanceof RegistryError)) throw error
    imported.waive(error.message)
    return undefined
  }
}

/** `waivable` for the result of a reader. A reader that could not run just now has found no fault, so that error is never waived. */
export function waivableReading<T>(
  request: Pick<HttpRequest, 'imported'>,
  reading: Promise<T>,
): Promise<T | undefined> {
  return reading.catch((error: unknown) => {
    if (!isRefusedInput(error)) throw error
    return waivable(request, () => {
      throw error
    })
  })
}

/** Whether a reader found fault with its input, as opposed to having been unable to read it just now. */
export function isRefusedInput(error: unknown): boolean {
  return error instanceof RegistryError && (error.kind === 'invalid' || error.kind === 'too_large')
}

/** A request whose body is a short text. */
export function sendText(method: ClientRequest['method'], path: string, text = ''): ClientRequest {
  const body = Buffer.from(text)
  return { method, path, body: singleChunk(body), length: body.length }
}

/** For `ImportSupport.requests`. */
export async function* onlyRequest(request: ClientRequest): AsyncGenerator<ClientRequest, void, undefined> {
  yield request
}
