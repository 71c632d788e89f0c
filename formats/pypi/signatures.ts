/** The attestations beside each distribution (PEP 740), as Sigstore bundles. */

import type { RecordedFile } from '../../protocol/contract/records/files.js'
import {
  documentAt,
  SIGNATURE_VALUES,
  type Signature,
  type SignatureSupport,
  storedFilesWhere,
} from '../../protocol/format/signatures.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import { isSameFile, PAYLOAD_TYPE } from './attestations.js'
import { isDistribution, provenancePath } from './name.js'

export const signatures: SignatureSupport = {
  schemes: ['sigstore'],
  howToSign: 'upload it with its attestations, as "twine upload --attestations" does',
  find: (version, source) =>
    storedFilesWhere(version, isDistribution).map((file) => ({
      file,
      documents: () => documentAt(source, provenancePath(file.path), (document) => signaturesIn(document, file)),
    })),
}

function signaturesIn(document: Buffer, { path, digest }: RecordedFile): Signature[] {
  const provenance = parseJson(document, 'The provenance document', SIGNATURE_VALUES)
  const subject = { digests: { sha256: digest }, isName: (name = '') => isNameOf(name, path) }
  return objectsIn(provenance, 'attestation_bundles')
    .flatMap((group) => objectsIn(group, 'attestations'))
    .map((attestation) => ({ scheme: 'sigstore', bundle: bundleOf(attestation), subject }))
}

function bundleOf({ verification_material: material, envelope }: JsonObject): unknown {
  if (!isObject(material) || !isObject(envelope)) return undefined
  return {
    mediaType: 'application/vnd.dev.sigstore.bundle.v0.3+json',
    verificationMaterial: {
      certificate: { rawBytes: material.certificate },
      tlogEntries: material.transparency_entries,
    },
    dsseEnvelope: { payload: envelope.statement, payloadType: PAYLOAD_TYPE, signatures: [{ sig: envelope.signature }] },
  }
}

function isNameOf(name: string, path: string): boolean {
  try {
    return isSameFile(name, path.slice(path.lastIndexOf('/') + 1))
  } catch (error) {
    if (error instanceof RegistryError) return false
    throw error
  }
}

function objectsIn(parent: unknown, field: string): JsonObject[] {
  const list = isObject(parent) ? parent[field] : undefined
  return Array.isArray(list) ? list.filter(isObject) : []
}
