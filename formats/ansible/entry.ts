/**
 * The entry of a version: what Galaxy's document about it says, without addresses and checksums. Only known fields are kept, and long
 * descriptive texts are cut. Dependencies are never cut, because the client would then install something else.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { fieldsIn, objectsIn, textOr, textsIn } from '../text/facts.js'
import { isObject, type JsonObject } from '../text/json.js'

export interface CollectionEntry {
  /** undefined: the upstream lists the version, but its document has not been read. */
  metadata: CollectionMetadata | undefined
  requires_ansible: string | null
  signatures: CollectionSignature[]
  /** Only versions of an upstream have this. */
  mirrored?: MirroredArchive | undefined
}

/** Galaxy calls this `metadata`, and MANIFEST.json `collection_info`. */
export interface CollectionMetadata {
  dependencies: Record<string, string>
  description: string | null
  authors: string[]
  license: string[]
  tags: string[]
  homepage: string | null
  repository: string | null
  issues: string | null
  documentation: string | null
}

/** A detached OpenPGP signature of MANIFEST.json. */
export interface CollectionSignature {
  signature: string
  pubkey_fingerprint: string | null
  signing_service: string | null
  pulp_created: string | null
}

export interface MirroredArchive {
  sha256: string
  size: number | null
  /** The dates that the upstream's list had for the version when its document was read. */
  listedAs: string
}

const MAX_DEPENDENCIES = 500
const MAX_TEXT = 2000
const MAX_WORD = 256
const MAX_WORDS = 50
const MAX_SIGNATURES = 16
const MAX_SIGNATURE = 8192

/** Never throws, whatever `meta` contains. */
export function readEntry(meta: string): CollectionEntry {
  const { metadata, requires_ansible, signatures, mirrored } = fieldsIn(meta)
  const dependencies = isObject(metadata) ? dependenciesIn(metadata.dependencies) : undefined
  return {
    metadata: isObject(metadata) && dependencies ? { dependencies, ...descriptionsIn(metadata) } : undefined,
    requires_ansible: wordOr(requires_ansible),
    signatures: signaturesIn(signatures),
    mirrored: isObject(mirrored) ? mirroredArchiveIn(mirrored, mirrored.listedAs) : undefined,
  }
}

/** `what` names the document in the error. Throws `invalid`. */
export function metadataIn(fields: JsonObject, what: string): CollectionMetadata {
  const dependencies = dependenciesIn(fields.dependencies ?? {})
  if (dependencies) return { dependencies, ...descriptionsIn(fields) }
  throw new RegistryError(
    'invalid',
    `The dependencies in ${what} must map at most ${MAX_DEPENDENCIES} names to requirements, such as {"acme.base": ">=1.0.0"}`,
    { code: 'invalid_package' },
  )
}

/** Leaves out signatures that have no text, or a very long one. */
export function signaturesIn(listed: unknown): CollectionSignature[] {
  return objectsIn(listed)
    .flatMap(({ signature, pubkey_fingerprint, signing_service, pulp_created }) =>
      typeof signature === 'string' && signature !== '' && signature.length <= MAX_SIGNATURE
        ? {
            signature,
            pubkey_fingerprint: wordOr(pubkey_fingerprint),
            signing_service: wordOr(signing_service),
            pulp_created: wordOr(pulp_created),
          }
        : [],
    )
    .slice(0, MAX_SIGNATURES)
}

/** undefined: the fields have no SHA-256. */
export function mirroredArchiveIn({ sha256, size }: JsonObject, listedAs: unknown): MirroredArchive | undefined {
  if (typeof sha256 !== 'string' || !/^[0-9a-f]{64}$/i.test(sha256)) return undefined
  const isSize = typeof size === 'number' && Number.isSafeInteger(size) && size > 0
  return { sha256: sha256.toLowerCase(), size: isSize ? size : null, listedAs: wordOr(listedAs) ?? '' }
}

/** A short text, or null, which Galaxy writes for absent values. */
export function wordOr(value: unknown): string | null {
  return textOr(value, MAX_WORD) ?? null
}

function dependenciesIn(value: unknown): Record<string, string> | undefined {
  const pairs = isObject(value) ? Object.entries(value) : undefined
  const isShort = (pair: [string, unknown]): pair is [string, string] =>
    pair.every((text) => typeof text === 'string' && text.length <= MAX_WORD)
  return pairs && pairs.length <= MAX_DEPENDENCIES && pairs.every(isShort) ? Object.fromEntries(pairs) : undefined
}

function descriptionsIn(fields: JsonObject): Omit<CollectionMetadata, 'dependencies'> {
  const text = (key: string) => textOr(fields[key], MAX_TEXT) ?? null
  const words = (key: string) => textsIn([fields[key]].flat().slice(0, MAX_WORDS)).map((one) => one.slice(0, MAX_WORD))
  return {
    description: text('description'),
    authors: words('authors'),
    license: words('license'),
    tags: words('tags'),
    homepage: text('homepage'),
    repository: text('repository'),
    issues: text('issues'),
    documentation: text('documentation'),
  }
}
