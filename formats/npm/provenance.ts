/**
 * The Sigstore bundle that `npm publish --provenance` sends. It is stored as a file of the version and served at GET
 * /-/npm/v1/attestations/{pkg}@{version}. Here it only has to be about this exact tarball; its signature is for a signature policy and for
 * clients to verify. For packages of an upstream, the upstream is asked.
 */

import type { RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, parseJson } from '../text/json.js'
import { parseAnswer } from '../text/upstream-answer.js'
import { noPackage } from './known.js'
import { bundlePath } from './name.js'

export interface Provenance {
  /** The bundle exactly as it was sent. */
  bundle: string
  predicateType: string
}

const MAX_BUNDLE = 4 * 1024 * 1024
/** These documents are parsed in place, and have some hundred values. */
const MOST_VALUES = 50_000

const PAYLOAD_TYPE = 'application/vnd.in-toto+json'

/** Throws `invalid`. */
export function parseBundle(bundle: unknown, name: string, version: string, tarball: StoredBlob): Provenance {
  if (typeof bundle !== 'string') throw invalid('is not a text')
  const { payloadType, signatures } = envelopeOf(bundle)
  if (payloadType !== PAYLOAD_TYPE) throw invalid(`has a payload that is not ${PAYLOAD_TYPE}`)
  // Clients only accept a bundle with exactly one signature.
  if (!Array.isArray(signatures) || signatures.length !== 1) throw invalid('must have one signature')
  const { subject, predicateType } = statementOf(bundle)
  if (typeof predicateType !== 'string') throw invalid('has no predicate type')
  const subjects = Array.isArray(subject) ? subject.filter(isObject) : []
  const speaksOfIt = subjects.some(
    (one) => isObject(one.digest) && one.digest.sha512 === tarball.hashes.sha512 && isPurl(one.name, name, version),
  )
  if (!speaksOfIt) throw invalid(`is not about the tarball of ${name}@${version}`)
  return { bundle, predicateType }
}

/** The path of the attestations relative to the repository. */
export function attestationsPath(name: string, version: string): string {
  return `-/npm/v1/attestations/${name}@${version}`
}

export function upstreamAttestationsPath(name: string, version: string): string {
  return attestationsPath(name.replace('/', '%2f'), encodeURIComponent(version))
}

/** Splits 'name@version'. The name can begin with '@'. */
export function parseSpec(spec: string): { name: string; version: string } {
  const at = spec.lastIndexOf('@')
  return at > 0 ? { name: spec.slice(0, at), version: spec.slice(at + 1) } : { name: spec, version: '' }
}

export async function readAttestations(call: RouteCall<{ spec: string }>): Promise<Reply> {
  const { params, repository, request } = call
  const { name, version } = parseSpec(params.spec)
  if (version === '') throw invalid('is asked for as {package}@{version}')
  call.requireAccess('read', bundlePath(name, version))
  const file = await repository.file(bundlePath(name, version))
  if (!file) {
    if (!(await repository.version(name, version))) throw noPackage(`${name}@${version}`)
    return attestationsElsewhere(call, name, version)
  }
  const bundle = await readText(await repository.open(file), file, request.signal)
  const { predicateType } = statementOf(bundle)
  return json({ attestations: [{ predicateType, bundle: parseJson(bundle, 'The bundle') }] }, 200, {
    etag: `"${file.digest}"`,
    'cache-control': 'no-cache',
  })
}

async function attestationsElsewhere(call: RouteCall<unknown>, name: string, version: string): Promise<Reply> {
  const path = upstreamAttestationsPath(name, version)
  const found = await call.consult([name], async (ask, told) =>
    told.length === 0 ? undefined : parseAnswer(await ask({ path })),
  )
  const first = found.find((answer) => answer !== undefined)
  if (first === undefined) throw noAttestations(name, version)
  return json(first, 200, { 'cache-control': 'no-cache' })
}

function envelopeOf(bundle: string): { payload: string; payloadType?: unknown; signatures?: unknown } {
  const parsed = parseJson(bundle, 'The Sigstore bundle', MOST_VALUES)
  const envelope = isObject(parsed) ? parsed.dsseEnvelope : undefined
  if (!isObject(envelope) || typeof envelope.payload !== 'string') throw invalid('holds no DSSE envelope')
  return { ...envelope, payload: envelope.payload }
}

/** The in-toto statement in the DSSE envelope. */
function statementOf(bundle: string): { subject?: unknown; predicateType?: unknown } {
  const envelope = envelopeOf(bundle)
  const statement = parseJson(
    Buffer.from(envelope.payload, 'base64'),
    'The statement of the Sigstore bundle',
    MOST_VALUES,
  )
  return isObject(statement) ? statement : {}
}

/** For example 'pkg:npm/%40scope/name@1.0.0'. */
export function isPurl(purl: unknown, name: string, version: string): boolean {
  return purl === `pkg:npm/${name.replace(/^@/, '%40')}@${version}` || purl === `pkg:npm/${name}@${version}`
}

async function readText(
  bytes: { read: (range?: undefined, signal?: AbortSignal) => AsyncIterable<Uint8Array> },
  file: RecordedFile,
  signal: AbortSignal,
): Promise<string> {
  if (file.size > MAX_BUNDLE) throw invalid('is too large')
  return (await collect(bytes.read(undefined, signal), file.size)).toString('utf8')
}

function noAttestations(name: string, version: string): RegistryError {
  return new RegistryError('missing', `${name}@${version} was published without attestations`, {
    code: 'attestations_missing',
  })
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `The Sigstore bundle ${how}`, { code: 'invalid_bundle' })
}
