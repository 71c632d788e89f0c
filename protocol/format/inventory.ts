/**
 * How another registry of the ecosystem lists all that it holds, for imports. The format says what to request and how to read it. Limits,
 * retries and credentials are the importer's.
 */
import type { PromisedHashes } from '../contract/records/files.js'

export interface Inventory {
  /** undefined: the address is no registry of this ecosystem. Sends few requests. Throws for one that cannot list itself. */
  repositories(registry: OtherRegistry): Promise<OtherRepository[] | undefined>
  /** Throws if the list cannot be completed. `registry.url` is that of the repository. */
  files(registry: OtherRegistry): AsyncIterable<InventoryFile>
  /** What the request for a file's bytes needs besides its address. */
  request?(file: Pick<InventoryFile, 'path'>): InventoryRequest
  /** For registries that take no password with each request: the path that answers a password with a Bearer token. */
  readonly signIn?: string
}

export interface OtherRegistry {
  /** With a slash at the end. Relative addresses are resolved against it. */
  readonly url: URL
  /** What the administrator has added, such as the suites of a Debian repository. */
  readonly options: Readonly<Record<string, string>>
  /** The administrator has named the ecosystem, so weak evidence suffices. */
  readonly isNamed: boolean
  /** How many requests may be open at once. */
  readonly requests: number
  /** undefined: it does not exist. Throws `forbidden` and `upstream` for other failures. */
  document(address: string | URL, request?: InventoryRequest): Promise<OtherDocument | undefined>
  /** The files of one group (`ImportPlace.group`) that earlier rounds have copied, for registries that serve more than they list. */
  readonly copied?: CopiedFiles | undefined
  /** A document of any size. No other request may be awaited while it is read. */
  stream(address: string | URL): AsyncIterable<Uint8Array>
}

export type CopiedFiles = (group: string) => Promise<Pick<InventoryFile, 'path' | 'tags'>[]>

export interface InventoryRequest {
  method?: 'HEAD'
  /** With HEAD: the request asks whether a document exists. Default: it asks for the date of a file, which verification leaves out. */
  isProbe?: true
  headers?: Record<string, string>
  /** What a token is for, where the registry demands one for each package. */
  subject?: string
}

export interface OtherDocument {
  /** After all redirects. */
  url: URL
  /** Names in lowercase. */
  headers: ReadonlyMap<string, string>
  body: Buffer
}

export interface OtherRepository {
  /** With a slash at the end. */
  url: URL
  /** Default: made from the address. */
  name?: string | undefined
  /** The repository only caches this address. */
  upstream?: string | undefined
  /** Why it cannot be listed. */
  refusal?: string | undefined
  /** What the protocol does not tell, a sentence each. */
  losses?: string[] | undefined
}

/** The fields mean the same as those of `SourceItem` (primary/import/source.ts). */
export interface InventoryFile {
  path: string
  /** The absolute URL of the bytes. */
  location?: string | undefined
  fields?: Record<string, string> | undefined
  size?: number | undefined
  digests?: PromisedHashes | undefined
  revision?: string | undefined
  publishedAt?: string | undefined
  mediaType?: string | undefined
  entry?: string | undefined
  attestations?: string | undefined
  tags?: string[] | undefined
  deprecated?: string | undefined
  yanked?: string | undefined
  refusal?: string | undefined
  hides?: string | undefined
}
