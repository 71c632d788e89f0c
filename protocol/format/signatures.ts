/**
 * Where a format keeps the signatures of a version, and which bytes they cover. The format verifies nothing and trusts nobody: that is
 * the job of the primary (primary/protection/signatures/), which knows no format.
 */
import type { RecordedFile } from '../contract/records/files.js'
import type { Manifest } from '../contract/records/packages.js'
import { isAttachment } from './attachment.js'
import type { DocumentRequest } from './upstream.js'

/** The most values in a JSON document with signatures. The provenance of a large build has some thousands. */
export const SIGNATURE_VALUES = 100_000

export interface SignatureSupport {
  readonly schemes: readonly Signature['scheme'][]
  /** Publishers may send a signature after the version. Default: it comes with the publish, or never. */
  readonly comesLater?: true
  /** Advice for the publisher of an unsigned version, such as 'publish it with --provenance'. */
  readonly howToSign: string
  /** Upstreams sign their indexes instead of their packages, so only local repositories can have a policy. */
  readonly isLocalOnly?: true
  /** The files that each need a good signature. None, if the version only accompanies another one. `tags`: tags that it is getting. */
  find(version: Manifest, source: SignatureSource, tags: readonly string[]): SignedFile[] | Promise<SignedFile[]>
  /** Other versions of the package that this one signs or consists of. Default: none. */
  vouchesFor?(version: Manifest, tags: readonly string[]): string[]
}

export interface SignedFile {
  file: RecordedFile
  /** They are read one by one until a signature is good. */
  documents(): AsyncIterable<SignatureDocument> | Iterable<SignatureDocument>
}

export interface SignatureDocument {
  /** The stored file that has the signatures, where one has. */
  file?: RecordedFile | undefined
  /** Returns no signatures if there is no such document. Throws `invalid` with a sentence if it is malformed or about other bytes. */
  read(): Promise<Signature[]>
}

export type Signature = SigstoreSignature | NotationSignature | OpenPgpSignature

export interface SigstoreSignature {
  scheme: 'sigstore'
  /** A Sigstore bundle as JSON, not checked yet. */
  bundle: unknown
  /** The signed claim in the simple signing format, for bundles without an in-toto statement. */
  claim?: Buffer
  subject: SignedSubject
}

export interface NotationSignature {
  scheme: 'notation'
  encoding: 'jws' | 'cose'
  envelope: Buffer
  subject: SignedSubject
}

export interface OpenPgpSignature {
  scheme: 'openpgp'
  /** Signature packets, or their ASCII armour. */
  packets: Buffer
  type: 'binary' | 'text'
  /** The signed bytes. If they are not the file itself, the format has checked that they name its digest. */
  content(): AsyncIterable<Uint8Array>
}

/** What a signed statement must name. */
export interface SignedSubject {
  /** In lowercase hexadecimal, by algorithm. One of them is enough. */
  digests: Readonly<Record<string, string | undefined>>
  /** `name`: undefined if the statement gives none. */
  isName(name: string | undefined): boolean
}

/** The package of a version, as it will be once the version is admitted. Held versions are included. */
export interface SignatureSource {
  /** Returns the same list each time. */
  versions(): Promise<readonly Manifest[]>
  tag(tag: string): Promise<string | undefined>
  file(path: string): Promise<RecordedFile | undefined>
  /** A chunk is valid only until the next one is requested. */
  bytes(file: RecordedFile, range?: { start: number; end: number }): AsyncIterable<Uint8Array>
  /** A small file, whole. In a remote repository it may come from the upstream. Throws `too_large`. */
  document(path: string): Promise<Buffer | undefined>
  /** Only in remote repositories: a small document of the upstream. `mayChange`: a stored copy may be outdated. */
  upstream: ((request: DocumentRequest, mayChange: boolean) => Promise<Buffer | undefined>) | undefined
}

/** The files of a version whose bytes are stored, and whose paths pass a test. Attached SBOMs need no signature. */
export function storedFilesWhere({ files }: Manifest, test: (path: string) => boolean): RecordedFile[] {
  return files.filter((file): file is RecordedFile => !('offered' in file) && !isAttachment(file) && test(file.path))
}

/** The document at a path beside a file. */
export async function* documentAt(
  source: SignatureSource,
  path: string,
  parse: (document: Buffer) => Signature[],
): AsyncGenerator<SignatureDocument, void, undefined> {
  const read = async () => {
    const document = await source.document(path)
    return document ? parse(document) : []
  }
  yield { file: await source.file(path), read }
}
