/**
 * Decides which manifests are admitted without a signature where a repository requires one. Signatures, attestations and SBOMs are
 * manifests themselves, and nobody signs those, so they must be exempt. But an unsigned image must not get in by posing as one of them. A
 * manifest is therefore exempt only if it describes another one, cannot be run, and has no tag by which people would pull it.
 */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { SignatureSource } from '../../protocol/format/signatures.js'
import { isObject, type JsonObject, stringIn } from '../text/json.js'
import { readEntry } from './entry.js'
import { INDEXES } from './manifest.js'
import { subjectOf } from './relations.js'
import { isSignatureLayer, objectsIn } from './signature-layers.js'
import { relationsIn } from './signature-relations.js'

const IMAGE_CONFIG = /^application\/vnd\.(?:oci\.image\.config|docker\.container\.image|docker\.plugin)\./
const FILE_SYSTEM = /^application\/vnd\.(?:oci\.image\.layer|docker\.image\.rootfs)\.|tar\b/
/** Layers of attestations and SBOMs that cosign and BuildKit store without a subject. */
const STATEMENT = /in-toto|spdx|cyclonedx|syft/
/** The size of the empty configuration, '{}', with which nothing runs. */
const EMPTY_CONFIG_BYTES = 2

/** `manifest`: the parsed document of the version. `tags`: the tags that the version is getting. */
export async function needsNoSignature(
  version: Manifest,
  manifest: JsonObject,
  tags: readonly string[],
  source: SignatureSource,
): Promise<boolean> {
  // Tags such as sha256-….sig name the manifest that this one describes. Any other tag is meant for people.
  if (tags.some((tag) => subjectOf(tag) === undefined)) return false
  const { mediaType, subject } = readEntry(version.meta)
  const hasSubject = subject !== undefined
  if (INDEXES.includes(mediaType)) return isReferrerList(manifest, { hasSubject, isTagged: tags.length > 0 }, source)
  return !canRun(manifest) && (hasSubject || hasOnlyStatements(manifest))
}

/** True if an index lists only referrers, which are manifests that have a subject. Any other index may contain images. */
async function isReferrerList(
  index: JsonObject,
  { hasSubject, isTagged }: { hasSubject: boolean; isTagged: boolean },
  source: SignatureSource,
): Promise<boolean> {
  const listed = objectsIn(index.manifests)
  // The manifests of an upstream's list need not be stored here yet, so the list's own description of them must do.
  if (source.upstream && isTagged) return listed.every(({ artifactType }) => artifactType !== undefined)
  const { referrers } = await relationsIn(source)
  return listed.length === 0 ? hasSubject : listed.every(({ digest }) => referrers.has(stringIn(digest)))
}

/** True if the manifest has the configuration of an image and a layer with a file system. */
function canRun(manifest: JsonObject): boolean {
  const config = isObject(manifest.config) ? manifest.config : {}
  const hasImageConfig = IMAGE_CONFIG.test(stringIn(config.mediaType)) && config.size !== EMPTY_CONFIG_BYTES
  return hasImageConfig && layerTypes(manifest).some((type) => FILE_SYSTEM.test(type))
}

/** True if the manifest has layers, and each of them is a signature, an attestation or an SBOM. */
function hasOnlyStatements(manifest: JsonObject): boolean {
  const types = layerTypes(manifest)
  return types.length > 0 && types.every((type) => isSignatureLayer(type) || STATEMENT.test(type))
}

function layerTypes(manifest: JsonObject): string[] {
  return objectsIn(manifest.layers).map((layer) => stringIn(layer.mediaType))
}
