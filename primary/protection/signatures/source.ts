/**
 * Gives a format what it needs to find signatures: the records of a package, stored bytes, and the documents of a remote repository's own
 * upstream. Such documents are kept, so that a version can be verified again without the upstream.
 */

import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { SignatureSource } from '../../../protocol/format/signatures.js'
import { amount } from '../../../protocol/runtime/amount.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { AdmissionContext } from '../../packages/admission/context.js'
import type { PackageView } from '../../packages/admission/package-view.js'
import type { UpstreamOrigin } from '../../packages/upstream/origin.js'
import type { SignatureTables } from './tables.js'

export interface SourceParts {
  blobs: Pick<Blobs, 'open'>
  tables: SignatureTables
  origin: Pick<UpstreamOrigin, 'read'>
}

export interface SourceRequest extends Pick<AdmissionContext, 'repository' | 'format'> {
  name: string
  view: PackageView
  /** When an upstream is asked for a document. `if-needed`: if no copy is kept, or it may have changed. */
  asks: 'never' | 'if-needed' | 'always'
}

const MAX_DOCUMENT_BYTES = 4 * 1024 * 1024

export function signatureSource({ blobs, tables, origin }: SourceParts, request: SourceRequest): SignatureSource {
  const { repository, format, name, view, asks } = request
  const { scope } = repository
  const isRemote = repository.type === 'remote'

  async function* bytes(file: RecordedFile, range?: { start: number; end: number }): AsyncIterable<Uint8Array> {
    if (file.size > 0) yield* (await blobs.open(file, scope)).read(range)
  }

  /** A document that the upstream no longer has stays, as its versions do. */
  const fromUpstream = async (wanted: Parameters<SourceParts['origin']['read']>[2], mayChange: boolean) => {
    const kept = await tables.document(scope, wanted.path)
    if (asks === 'never' || (kept && asks === 'if-needed' && !mayChange)) return inTurn(kept)
    const document = await origin.read(repository, name, wanted, MAX_DOCUMENT_BYTES)
    if (document && !kept?.equals(document)) await tables.putDocument(scope, wanted.path, document)
    return inTurn(document ?? kept)
  }

  return {
    ...view,
    bytes,
    // The files of a remote repository may be evicted, or older than the file that they are wanted for.
    file: async (path) => (isRemote ? undefined : view.file(path)),
    document: async (path) => {
      if (isRemote) return fromUpstream({ path, isFile: true }, format.upstream?.mutable?.(path) === true)
      const file = await view.file(path)
      if (file && file.size > MAX_DOCUMENT_BYTES)
        throw new RegistryError('too_large', `A signature has at most ${amount(MAX_DOCUMENT_BYTES)}`)
      return file && inTurn(await collect(bytes(file)))
    },
    upstream: isRemote ? fromUpstream : undefined,
  }
}

/** The caller parses the document synchronously, so it is handed over only when the main thread has time to spare. */
async function inTurn<T>(document: T): Promise<T> {
  if (pace.isDue) await pace.rest()
  return document
}
