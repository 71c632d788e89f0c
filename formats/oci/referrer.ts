/** The entries of a list of referrers (section "Listing Referrers" of the distribution specification). */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, parseJson } from '../text/json.js'
import { digestOf, isDigest } from './digest.js'
import type { OciEntry } from './entry.js'
import { INDEX, MANIFEST_VALUES } from './manifest.js'

export type Referrer = Pick<OciEntry, 'mediaType' | 'size' | 'artifactType' | 'annotations'> & { digest: string }

const MOST = 10_000
const NO_INDEX = 'no_index'

export function referrerIndex(manifests: readonly Referrer[]): string {
  return JSON.stringify({ schemaVersion: 2, mediaType: INDEX, manifests })
}

/**
 * Parses an upstream's list of the referrers of `subject`. Returns undefined when the document is not such a list: some registries do not
 * support referrers and reply with the manifest itself, which may also be an index. Throws `upstream`.
 */
export function parseReferrerList(document: Uint8Array, subject: string): Referrer[] | undefined {
  if (digestOf(document, subject) === subject) return undefined
  try {
    const { mediaType = INDEX, manifests } = indexIn(document)
    return mediaType === INDEX ? referrersIn(manifests) : undefined
  } catch (error) {
    if (error instanceof RegistryError && (error.kind === 'invalid' || error.code === NO_INDEX)) return undefined
    throw error
  }
}

/** Skips entries that are not valid descriptors. Throws `invalid` and `upstream`. */
export function parseReferrers(index: Uint8Array): Referrer[] {
  return referrersIn(indexIn(index).manifests)
}

function referrersIn(manifests: unknown[]): Referrer[] {
  if (manifests.length > MOST) throw new RegistryError('upstream', `There are more than ${MOST} referrers`)
  return manifests.flatMap((each) => referrer(each) ?? [])
}

function indexIn(bytes: Uint8Array): { manifests: unknown[]; mediaType?: unknown } {
  const document = parseJson(bytes, 'The list of referrers', MANIFEST_VALUES)
  const { manifests, mediaType } = isObject(document) ? document : {}
  if (Array.isArray(manifests)) return mediaType === undefined ? { manifests } : { manifests, mediaType }
  throw new RegistryError('upstream', 'The upstream sent something else than a list of referrers', { code: NO_INDEX })
}

function referrer(value: unknown): Referrer | undefined {
  const { mediaType, digest, size, artifactType, annotations } = isObject(value) ? value : {}
  if (typeof mediaType !== 'string' || typeof digest !== 'string' || !isDigest(digest)) return undefined
  if (typeof size !== 'number' || !Number.isSafeInteger(size) || size < 0) return undefined
  const texts = Object.entries(isObject(annotations) ? annotations : {}).filter(
    (each): each is [string, string] => typeof each[1] === 'string',
  )
  return {
    mediaType,
    digest,
    size,
    ...(typeof artifactType === 'string' ? { artifactType } : {}),
    ...(texts.length === 0 ? {} : { annotations: Object.fromEntries(texts) }),
  }
}
