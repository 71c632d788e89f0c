/**
 * Reads an upstream's document about one version behind the door (protocol/runtime/reading). Galaxy includes the list of all files in it,
 * so the document of a large collection has megabytes, of which little is needed.
 */
import type { VersionKey } from '../../protocol/contract/records/packages.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { textOr } from '../text/facts.js'
import { isObject, parseJson } from '../text/json.js'
import {
  type CollectionEntry,
  type CollectionMetadata,
  type CollectionSignature,
  type MirroredArchive,
  metadataIn,
  mirroredArchiveIn,
  signaturesIn,
  wordOr,
} from './entry.js'

/** The fields have Galaxy's names, so the JSON of such a value is a valid document itself. */
export interface GalaxyVersionDocument {
  version: string
  download_url: string
  artifact: Omit<MirroredArchive, 'listedAs'>
  metadata: CollectionMetadata
  requires_ansible: string | null
  signatures: CollectionSignature[]
}

export const VERSION_DOCUMENT_BYTES = 32 * 1024 * 1024
const WHAT = "The upstream's document about a version"

export const readVersionDocument = reader({
  module: new URL('./version-document.reader.js', import.meta.url),
  what: WHAT,
  mostBytes: VERSION_DOCUMENT_BYTES,
  read: (bytes: Buffer, wanted: VersionKey) => versionDocumentIn(parseJson(bytes, WHAT), wanted),
})

export function entryOf(document: GalaxyVersionDocument, listedAs = ''): CollectionEntry {
  const { metadata, requires_ansible, signatures, artifact } = document
  return { metadata, requires_ansible, signatures, mirrored: { ...artifact, listedAs } }
}

/** Throws `invalid`. */
export function versionDocumentIn(document: unknown, wanted: VersionKey): GalaxyVersionDocument {
  const { version, namespace, collection, download_url, artifact, metadata, requires_ansible, signatures } = isObject(
    document,
  )
    ? document
    : {}
  const named = isObject(namespace) && isObject(collection) && `${wordOr(namespace.name)}.${wordOr(collection.name)}`
  // An upstream may ignore case. A collection in another spelling would get past rules and denies, and could not import its own code.
  if (version !== wanted.version || (named && named !== wanted.package))
    throw new RegistryError('invalid', `${WHAT} is not about ${wanted.package} ${wanted.version}`)
  const address = textOr(download_url)
  const archive = isObject(artifact) ? mirroredArchiveIn(artifact, '') : undefined
  if (address === undefined || !archive || !isObject(metadata))
    throw new RegistryError('invalid', `${WHAT} lacks download_url, artifact.sha256 or metadata`)
  return {
    version: wanted.version,
    download_url: address,
    artifact: { sha256: archive.sha256, size: archive.size },
    metadata: metadataIn(metadata, "the upstream's document"),
    requires_ansible: wordOr(requires_ansible),
    signatures: signaturesIn(signatures),
  }
}
