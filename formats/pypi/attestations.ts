/**
 * Attestations of a distribution (PEP 740). They are sent with the upload, and stored next to the file as the document that clients
 * download. Each statement must be about this exact file and be signed with the key of the enclosed certificate. A signature policy and
 * clients check the certificate's owner and the transparency log.
 */
import { type KeyObject, verify, X509Certificate } from 'node:crypto'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, parseJson } from '../text/json.js'
import { parseFilename } from './filename.js'
import { filePath, normalName, provenancePath } from './name.js'
import { normalVersion } from './version.js'

const MOST = 10
/** These documents are parsed in place, and have some hundred values. */
const MOST_VALUES = 50_000
export const PAYLOAD_TYPE = 'application/vnd.in-toto+json'

/** Builds the provenance document from the JSON text in the form. Throws `invalid`. */
export function parseAttestations(text: string, file: string, stored: StoredBlob, uploader: string): Buffer {
  const attestations = parseJson(text, 'The field "attestations"', MOST_VALUES)
  if (!Array.isArray(attestations) || attestations.length === 0 || attestations.length > MOST)
    throw invalid(`must be a list of one to ${MOST}`)
  for (const attestation of attestations) checkAttestation(attestation, file, stored)
  const publisher = { kind: 'Cairn', claims: { uploader } }
  return Buffer.from(JSON.stringify({ version: 1, attestation_bundles: [{ publisher, attestations }] }))
}

type FileCall = RouteCall<{ name: string; version: string; file: string }>

/** GET /integrity/{project}/{version}/{file}/provenance */
export async function readProvenance(call: FileCall): Promise<Reply> {
  const { name, version, file } = call.params
  const path = provenancePath(filePath(normalName(name), normalVersion(version) ?? version, file))
  const reply = await call.send(path)
  if (!reply) throw new RegistryError('missing', `There is no provenance of ${file} here`)
  return reply
}

/** Throws `invalid`. */
export function checkAttestation(attestation: unknown, file: string, { digest }: StoredBlob): void {
  if (!isObject(attestation) || attestation.version !== 1) throw invalid('must be of version 1')
  const { envelope, verification_material: material } = attestation
  if (!isObject(material) || !isObject(envelope)) throw invalid('must hold an envelope and verification material')
  if (typeof envelope.statement !== 'string' || typeof envelope.signature !== 'string')
    throw invalid('must hold a statement and a signature')
  const payload = Buffer.from(envelope.statement, 'base64')
  const statement = parseJson(payload, 'The statement of an attestation', MOST_VALUES)
  const subjects = isObject(statement) && Array.isArray(statement.subject) ? statement.subject : []
  const [subject] = subjects
  const isAbout =
    subjects.length === 1 &&
    isObject(subject) &&
    isObject(subject.digest) &&
    typeof subject.name === 'string' &&
    isSameFile(subject.name, file) &&
    subject.digest.sha256 === digest
  if (!isAbout) throw invalid(`must be about ${file} and nothing else`)
  if (!isSigned(payload, Buffer.from(envelope.signature, 'base64'), keyOf(material.certificate)))
    throw invalid('must be signed with the key of their certificate')
}

/** Older clients normalise the file name, and sort the tags of a wheel. */
export function isSameFile(subject: string, file: string): boolean {
  return subject === file || normalFileName(subject) === normalFileName(file)
}

/** Throws `invalid`. */
function normalFileName(file: string): string {
  const { kind, name, version } = parseFilename(file)
  const tags = kind === 'sdist' ? [] : file.slice(0, -'.whl'.length).split('-').slice(2)
  return [kind, name, version, ...tags.map((tag) => tag.split('.').sort().join('.'))].join(' ')
}

/** `certificate`: DER in base64. Throws `invalid`. */
function keyOf(certificate: unknown): KeyObject {
  try {
    return new X509Certificate(Buffer.from(String(certificate), 'base64')).publicKey
  } catch {
    throw invalid('must hold a certificate')
  }
}

/** DSSE signs the payload together with its type. */
function isSigned(payload: Buffer, signature: Buffer, key: KeyObject): boolean {
  const head = `DSSEv1 ${PAYLOAD_TYPE.length} ${PAYLOAD_TYPE} ${payload.length} `
  return verify('sha256', Buffer.concat([Buffer.from(head), payload]), key, signature)
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `Attestations ${how}`, { code: 'invalid_attestations' })
}
