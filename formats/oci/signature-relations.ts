/** How the stored manifests of one image refer to each other, as far as that matters for signatures. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { SignatureSource } from '../../protocol/format/signatures.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { readEntry } from './entry.js'
import { INDEXES } from './manifest.js'

/** The types of referrers that may be signatures. Some registries list the type of the empty configuration instead. */
export const SIGNING = /sigstore|cosign|notary|dsse|vnd\.oci\.(?:empty|image\.config)\./

interface SignatureRelations {
  /** The manifests that may be signatures, by their subject. */
  signaturesOf: Map<string, string[]>
  /** The indexes that contain a manifest, by its digest. */
  indexesWith: Map<string, string[]>
  /** All manifests that have a subject. */
  referrers: Set<string>
}

const known = new WeakMap<readonly Manifest[], SignatureRelations>()

/** The result is computed once for each list of versions. */
export async function relationsIn(source: SignatureSource): Promise<SignatureRelations> {
  const versions = await source.versions()
  const before = known.get(versions)
  if (before) return before
  const found: SignatureRelations = { signaturesOf: new Map(), indexesWith: new Map(), referrers: new Set() }
  const add = (lists: Map<string, string[]>, key: string, value: string) => {
    if (!lists.get(key)?.push(value)) lists.set(key, [value])
  }
  for (const { version, meta } of versions) {
    if (pace.isDue) await pace.rest()
    const { subject, mediaType, artifactType = '', references } = readEntry(meta)
    if (subject !== undefined) found.referrers.add(version)
    if (subject !== undefined && SIGNING.test(artifactType)) add(found.signaturesOf, subject, version)
    if (INDEXES.includes(mediaType)) for (const part of references) add(found.indexesWith, part, version)
  }
  known.set(versions, found)
  return found
}
