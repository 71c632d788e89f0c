/** The layers in which cosign and notation store signatures. cosign's older forms become Sigstore bundles. */
import { createHash } from 'node:crypto'
import { SIGNATURE_VALUES, type Signature, type SignedSubject } from '../../protocol/format/signatures.js'
import { isObject, type JsonObject, parseJson, stringIn } from '../text/json.js'

const CLAIM = 'application/vnd.dev.cosign.simplesigning.v1+json'
const ENVELOPE = 'application/vnd.dsse.envelope.v1+json'
const BUNDLE = /^application\/vnd\.dev\.sigstore\.bundle[.+]/
const JWS = 'application/jose+json'
const COSE = 'application/cose'

export function isSignatureLayer(mediaType: string): boolean {
  return [CLAIM, ENVELOPE, JWS, COSE].includes(mediaType) || BUNDLE.test(mediaType)
}

/** SBOMs and reports of scanners are large, and say nothing about who made an image, so they are not read. */
export function mayVouch(manifest: JsonObject, layer: JsonObject): boolean {
  const type = notesOf(layer).predicateType ?? notesOf(manifest)['dev.sigstore.bundle.predicateType']
  return isSignatureLayer(stringIn(layer.mediaType)) && !/spdx|cyclonedx|vuln|openvex/.test(stringIn(type))
}

/** `layer`: the descriptor. Throws `invalid`. */
export function signatureIn(layer: JsonObject, content: Buffer, subject: SignedSubject): Signature {
  const { mediaType } = layer
  if (mediaType === JWS || mediaType === COSE)
    return { scheme: 'notation', encoding: mediaType === JWS ? 'jws' : 'cose', envelope: content, subject }
  const notes = notesOf(layer)
  if (mediaType === CLAIM) {
    const messageDigest = { algorithm: 'SHA2_256', digest: createHash('sha256').update(content).digest('base64') }
    const messageSignature = { messageDigest, signature: notes['dev.cosignproject.cosign/signature'] }
    return { scheme: 'sigstore', bundle: { ...bundleFrom(notes), messageSignature }, claim: content, subject }
  }
  const document = parseJson(content, 'The signature', SIGNATURE_VALUES)
  const bundle = mediaType === ENVELOPE ? { ...bundleFrom(notes), dsseEnvelope: document } : document
  return { scheme: 'sigstore', bundle, subject }
}

/** The certificate, the log entry and the timestamp are annotations of the layer. */
function bundleFrom(notes: JsonObject): JsonObject {
  const certificate = stringIn(notes['dev.sigstore.cosign/certificate']).replace(/-----[A-Z ]+-----|\s/g, '')
  const logged = objectIn(notes['dev.sigstore.cosign/bundle'])
  const stamped = objectIn(notes['dev.sigstore.cosign/rfc3161timestamp'])
  const timestamps = stamped && !logged ? [{ signedTimestamp: stamped.SignedRFC3161Timestamp }] : []
  return {
    mediaType: 'application/vnd.dev.sigstore.bundle+json;version=0.1',
    verificationMaterial: {
      ...(certificate === '' ? { publicKey: {} } : { certificate: { rawBytes: certificate } }),
      tlogEntries: logged ? [logEntryOf(logged)] : [],
      timestampVerificationData: { rfc3161Timestamps: timestamps },
    },
  }
}

function logEntryOf({ Payload: payload, SignedEntryTimestamp: promise }: JsonObject): JsonObject {
  const { body, integratedTime, logIndex, logID } = isObject(payload) ? payload : {}
  const { kind, apiVersion } = objectIn(Buffer.from(stringIn(body), 'base64').toString('utf8')) ?? {}
  return {
    logIndex,
    logId: { keyId: Buffer.from(stringIn(logID), 'hex').toString('base64') },
    kindVersion: { kind, version: apiVersion },
    integratedTime,
    inclusionPromise: { signedEntryTimestamp: promise },
    canonicalizedBody: body,
  }
}

function objectIn(text: unknown): JsonObject | undefined {
  const value =
    stringIn(text) === '' ? undefined : parseJson(stringIn(text), 'An annotation of the signature', SIGNATURE_VALUES)
  return isObject(value) ? value : undefined
}

function notesOf({ annotations }: JsonObject): JsonObject {
  return isObject(annotations) ? annotations : {}
}

/** All objects in a list of a manifest, such as its layers, however long the list is. */
export function objectsIn(list: unknown): JsonObject[] {
  return Array.isArray(list) ? list.filter(isObject) : []
}
