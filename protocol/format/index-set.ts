/**
 * Indexes over a whole repository, such as the Packages files of a Debian suite. Files that must agree with each other form an index set.
 * The primary builds the sets of a repository soon after it has changed, and replaces a set by one change, so no client sees half of one.
 * A client that reads a set waits for the changes before its request (serving/index-progress.ts). Nodes receive records and bytes like those
 * of any other file; they build and sign nothing.
 *
 * A set consists of lists, which grow with the repository, and of documents about these lists, such as a signed Release file. Only the
 * parts of a list that belong to changed packages are made again. A signed list cannot be filtered for each reader, so it is for those who may
 * read the whole repository.
 */

import type { Digest, HashName, PromisedHashes, StoredBlob } from '../contract/records/files.js'
import type { OfferedVersion } from '../contract/records/listing.js'
import type { VersionRecord } from '../contract/records/packages.js'
import type { RepositoryRecord } from '../contract/records/repositories.js'
import type { Bytes } from '../runtime/bytes.js'
import type { RegistryError } from '../runtime/errors.js'
import type { SigningKeyType } from '../runtime/openpgp/key-material.js'

/** What a client is told when the build that is due has failed or takes too long. */
export const OUTDATED_INDEX = 'This index may lack the latest changes'

/** What the record of a virtual repository's set says about its members. */
export interface MemberNotes {
  /** Scopes of all members at the time of the build. Records from older versions of Cairn lack it. */
  members?: readonly string[]
  /** Scopes of the members whose upstreams have no such set. */
  absent?: readonly string[]
  /** Scopes of the members whose upstreams could not be read, and of those that must wait for them. */
  leftOut?: readonly string[]
}

/** What one version adds to a list. */
export interface ListEntry {
  /** Path of the list in the repository. A list whose path ends with '.gz' is stored compressed, as one gzip member. */
  list: string
  /** An entry that can be very long comes in pieces, between which other requests get their turn. */
  content: string | Uint8Array | Iterable<string>
}

/** The text around and between the entries of a list. */
export interface ListFrame {
  head?: string | Uint8Array
  separator?: string
  tail?: string | Uint8Array
}

/** A list with all its entries, as stored. */
export interface StoredList {
  path: string
  entries: number
  /** The text before compression. */
  plain: { digest: Digest; size: number }
  /** The text itself, if it has at most 64 KiB. */
  text: string | undefined
  blob: StoredBlob
}

export type DerivedFile = Pick<StoredList, 'blob' | 'plain'>

export interface IndexFile {
  path: string
  content: string | Uint8Array | StoredBlob
  /** The path contains the digest of the content. The file stays readable for some generations of the set. */
  isNamedByDigest?: boolean
}

/** Signs with the OpenPGP key of the repository, and also with the key before, while clients change from that one to the new one. */
export interface IndexSigner {
  /** All keys in one block of ASCII armour. */
  readonly publicKey: string
  /** The same as bytes. */
  readonly publicKeyBytes: Uint8Array
  /** A block for each key. */
  readonly publicKeys: readonly string[]
  /** The text with a signature around it (RFC 9580, section 7). */
  clearSign(text: string): string
  /** A signature of its own, in ASCII armour. */
  sign(content: string): string
  /** The same keys for clients that know no OpenPGP, the oldest first. The format's `keyType` must be `rsa`. */
  pemKeys(): readonly PemSigningKey[]
}

export interface PemSigningKey {
  /** The fingerprint that a rotation reports, in lowercase hexadecimal. */
  readonly fingerprint: string
  /** SubjectPublicKeyInfo in PEM. */
  readonly publicKey: string
  /** Signs by PKCS #1 v1.5 with SHA-256. */
  sign(content: Uint8Array): Promise<Uint8Array>
}

export interface IndexSetParts {
  record: RepositoryRecord
  /** Name of the set, with a slash at its end. */
  set: string
  /** ISO 8601: time of the change that made this generation necessary. */
  at: string
  signer: IndexSigner
  /**
   * Makes one gzip member of a compressed list and the bytes around it, without compressing the list again. The list must be among the set's
   * files too, or garbage collection would delete it.
   */
  enclose: (head: Uint8Array, list: StoredList, tail: Uint8Array) => Promise<Uint8Array>
  /** Reads a file of a version that a list names. */
  open: (blob: StoredBlob) => Promise<Bytes>
  /** Stores a text with gzip. `make` is not called again while a name has the same `inputs`. The result must be among the set's files. */
  derive: (name: string, inputs: string, make: () => AsyncIterable<Uint8Array>) => Promise<DerivedFile>
  /** Tells the operator about something that the set has to leave out. The build goes on. */
  onFault: (error: RegistryError) => void
  /** What the upstreams behind a virtual repository add to the set, in order of priority. */
  upstreams?: readonly UpstreamSet[]
}

/** The index set of an upstream, as a part of that of a virtual repository. */
export interface UpstreamSet {
  documents: ReadonlyMap<string, Uint8Array>
  /** The lists that clients get unchanged, by path. All others are part of this repository's lists. */
  lists: ReadonlyMap<string, NamedList>
  /** Fetches the list if necessary. Throws `missing` only if the upstream delivers other lists of packages. */
  open(path: string): Promise<Bytes>
}

/** How a format builds its indexes. All functions are pure: the same records lead to the same bytes. */
export interface IndexSetSupport {
  /** What the ecosystem's oldest clients verify. undefined: the indexes are not signed. */
  readonly keyType?: SigningKeyType
  /**
   * Clients join their address with the paths in indexes as they are, so reads may have `.`, `..` and empty segments. These are resolved
   * within the repository before routes, rights and rules see the path. Default: they are refused.
   */
  readonly hasRelativePaths?: true
  /** Paths of the lists that exist even in an empty repository. */
  lists(record: RepositoryRecord): readonly string[]
  /** `versions`: all versions of one package that may be used, in order of publication. */
  entries(versions: readonly VersionRecord[], record: RepositoryRecord): Iterable<ListEntry> | AsyncIterable<ListEntry>
  /** Whether a virtual repository lists what each local member has under this name. Default: the first member hides the others. */
  readonly isOfEachMember?: (name: string) => boolean
  frame?(list: string, entries: number): ListFrame
  /** Lists that clients expect beside others, even if they are empty. `present`: all lists, also those of upstreams. */
  alongside?(lists: readonly string[], present: readonly string[]): readonly string[]
  /** The list whose entries another one has, too. */
  repeats?(list: string): string | undefined
  /** The name of the set that a list belongs to, with a slash at its end. */
  setOf(list: string): string
  /**
   * Whether clients read the file after a document of its set, with which it must agree: a detached signature, or a list that is named by
   * its digest. Such a read does not wait for the next generation. Default: all reads wait.
   */
  followsDocument?(path: string): boolean
  /** All files of a set. `lists`: its lists in order of their paths. */
  files(lists: readonly StoredList[], parts: IndexSetParts): readonly IndexFile[] | Promise<readonly IndexFile[]>
}

/**
 * The index sets of an upstream. A remote repository serves the upstream's files unchanged, and replaces those of a set together, so that
 * clients never get a new document with old lists.
 */
export interface UpstreamIndexSupport {
  /** The set that a path belongs to, with a slash at its end; undefined: none. */
  setOf(path: string): string | undefined
  /** Paths of the documents of a set, those with names of lists first. Not all of them need to exist. Empty: upstreams have no such set. */
  documents(set: string): readonly string[]
  /**
   * The lists that clients read if the upstream has none of these documents, each with the paths of its forms. A list is looked for only if
   * the one before it exists. Default: such an upstream has no set.
   */
  loneLists?(set: string): readonly (readonly string[])[]
  /** The lists that a document names, by path; undefined: it names none, as a signature. Throws `invalid` for a malformed document. */
  lists(path: string, document: Uint8Array): ReadonlyMap<string, NamedList> | undefined
  /** The document that names the lists, with its signatures; undefined: the upstream does not sign. */
  signed?(documents: ReadonlyMap<string, Uint8Array>): SignedDocument | undefined
  /**
   * Takes the place of `signed` where keys are in PEM, and each document contains its signatures. It is called for every new document, and
   * throws `invalid` for a damaged one.
   */
  pemSigned?(document: Uint8Array): Promise<PemSignedDocument>
  /** Another path for the same list, which contains its digest. Upstreams and clients that know it use it first. */
  lastingPath?(path: string, digest: string): string
  /** The SHA-256 in such a path. */
  digestIn?(path: string): Digest | undefined
  /** How searches find packages that nobody has requested yet. Default: they do not. */
  readonly offers?: OfferSupport
  /** Without it, a virtual repository passes the set on unchanged, unless local members have indexes of their own. */
  merging?: MergeSupport
}

/** How the packages in the lists of an upstream are read. */
export interface OfferSupport {
  /** Whether a list describes packages, so that `read` understands its entries. False for other paths of the same list. */
  isList(path: string): boolean
  entries: Pick<EntryShape, 'begin' | 'end' | 'unpack'>
  /** The version, with the entry that `Format.facts` reads. `list`: the path of the list. undefined: it describes no package. */
  read(entry: Uint8Array, list: string): (OfferedVersion & { name: string }) | undefined
  /** Whether a list names files, so that `filesIn` understands its entries. Default: `isList`. */
  namesFiles?(path: string): boolean
  /** The files that an entry names, with their paths in the repository. Default: those of `read`. */
  filesIn?(list: string, entry: Uint8Array): readonly FileInList[]
  /** Computes a `FileInList.otherSum` of a kind that only the format knows. undefined: the file has none. Default: all kinds are hashes. */
  sumOf?(file: AsyncIterable<Uint8Array>): Promise<string | undefined>
}

export interface FileInList {
  path: string
  promised?: PromisedHashes
  /** What a list without SHA-256 has instead. `kind`: the name of a hash, unless the format has `sumOf`. */
  otherSum?: { kind: string; value: string } | undefined
  /** It counts only beside `otherSum`, while the bytes of the file are not here. */
  size?: number | undefined
}

/** Whether the file at a path of an index set is a list that names files. */
export function isListOfFiles(offers: OfferSupport | undefined, path: string): boolean {
  return offers?.namesFiles?.(path) ?? offers?.isList(path) ?? false
}

/** How the lists of upstreams become part of those of a virtual repository, which the primary signs. */
export interface MergeSupport {
  /** The set that must exist before a path can be read that belongs to no set of an upstream, such as that of the public key. */
  setOf(path: string): string | undefined
  /** The set that provides the public key, where a repository has several sets. It does not wait for upstreams that have never answered. */
  keySet?: string
  /** Like `lists` of the upstream, without lists that only repeat what others have. */
  lists(path: string, document: Uint8Array): ReadonlyMap<string, NamedList> | undefined
  /** The list here that an upstream's list belongs to; undefined: it always goes on unchanged. */
  partOf(path: string): MergedPart | undefined
  /** How the entries of a list are found. */
  entries: EntryShape
  /** Which clients read a list here. Default: no client chooses between its packages and those of another list. */
  audienceOf?(list: string): ListAudience
  /** Whether clients read two different sets as parts of one distribution, so that their lists can be in one group. Default: no. */
  areSiblings?(set: string, other: string): boolean
  /** Whether the clients of a set can install the file at a path. An own package hides its name only from those. Default: from all clients. */
  isForClientsOf?(set: string, path: string): boolean
}

export interface ListAudience {
  /** A name in one list of a group hides the packages of later upstreams in all its lists. */
  group: string
  /** undefined: clients of every architecture read the list. */
  architecture?: string | undefined
}

export interface MergedPart {
  /** Path of the list here. */
  list: string
  /** False for another form of the same contents, such as a database, which clients do without. */
  isText: boolean
}

export interface EntryShape {
  /** The text of a list that lies in an archive. Default: the list is at most compressed, as its path says. */
  unpack?(list: Bytes): AsyncIterable<Uint8Array>
  /** What each entry begins with; undefined: anything but a line break. */
  begin?: string
  end: string
  /** What is written between two entries in addition to `end`. */
  after: string
  /** The name under which the package would be recorded here. */
  nameOf(entry: Uint8Array): string
  versionOf(entry: Uint8Array): string
  /** ISO 8601: when the upstream got the package's file. Default, and undefined: the list does not tell. */
  dateOf?(entry: Uint8Array): string | undefined
  /**
   * The entry without its claims to stand in for packages whose names are taken, such as by `Provides`. The text is Latin-1. `isTaken` must
   * be asked about every claimed name that a package could have. Default: clients install a package only by its own name.
   */
  withoutClaims?(entry: string, isTaken: (name: string) => boolean): string
}

export interface SignedDocument {
  path: string
  content: Uint8Array
  /** In ASCII armour. */
  signatures: string
  /** How the content was signed (RFC 9580, section 5.2.1). */
  type: 'binary' | 'text'
}

export interface PemSignedDocument {
  /** The signed part, outside of which the document says nothing about packages. */
  content: Uint8Array
  /** RSA signatures by PKCS #1 v1.5. */
  signatures: readonly { hash: 'sha1' | 'sha256' | 'sha512'; bytes: Uint8Array }[]
}

export interface NamedList {
  /** In lowercase hexadecimal. */
  digest: string
  /** What the digest was made with. Default: SHA-256. */
  hash?: HashName
  /** Bytes; undefined: the document does not say. */
  size: number | undefined
}

/** Whether a stored list is the one that a document names. */
export function isNamedList({ digest, hash }: NamedList, stored: StoredBlob): boolean {
  return (hash ? stored.hashes[hash] : stored.digest) === digest
}
