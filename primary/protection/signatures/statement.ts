/** Reads what a Sigstore bundle signs: an in-toto statement, or a claim in the simple signing format. */

import { isObject, parseJson, stringIn } from '../../../formats/text/json.js'
import { SIGNATURE_VALUES } from '../../../protocol/format/signatures.js'
import { type NamedDigests, namedDigest } from './subject.js'
import { unverified, type VerifiedSignature } from './verdict.js'

export interface SignedStatement extends Pick<VerifiedSignature, 'isProvenance' | 'source' | 'commit' | 'builder'> {
  subjects: NamedDigests[]
}

const IN_TOTO = 'application/vnd.in-toto+json'
/** SLSA provenance, or the publish attestation of PEP 740, which is known by its path. */
const PROVENANCE = /^https:\/\/(?:slsa\.dev\/provenance\/v|[^/]+\/attestations\/publish\/v1$)/
const SIGNATURE = 'https://sigstore.dev/cosign/sign/v1'

/** undefined: the statement does not vouch for its subject, as with an SBOM or a scanner's report. Throws `invalid`. */
export function readStatement(payloadType: string, payload: Buffer): SignedStatement | undefined {
  if (payloadType !== IN_TOTO) throw unverified('The attestation is no in-toto statement')
  const statement = parseJson(payload, 'The statement', SIGNATURE_VALUES)
  const type = textAt(statement, 'predicateType') ?? ''
  if (type !== SIGNATURE && !PROVENANCE.test(type)) return undefined
  const listed = valueAt(statement, 'subject')
  const subjects = (Array.isArray(listed) ? listed.filter(isObject) : []).map(({ name, digest }) => ({
    // In-toto writes an underscore where the name means nothing.
    name: name === '_' ? undefined : stringIn(name) || undefined,
    digests: isObject(digest) ? digest : {},
  }))
  if (type === SIGNATURE) return { subjects, isProvenance: false }
  return { subjects, isProvenance: true, ...buildIn(valueAt(statement, 'predicate')) }
}

/** Throws `invalid`. */
export function readClaim(claim: Buffer): SignedStatement {
  const critical = valueAt(parseJson(claim, 'The signed claim', SIGNATURE_VALUES), 'critical')
  const name = textAt(critical, 'identity', 'docker-reference')
  return {
    subjects: [namedDigest(name, textAt(critical, 'image', 'docker-manifest-digest') ?? '')],
    isProvenance: false,
  }
}

/** SLSA provenance of version 1, or of version 0.2. */
function buildIn(predicate: unknown): Pick<SignedStatement, 'source' | 'commit' | 'builder'> {
  const definition = valueAt(predicate, 'buildDefinition')
  const material =
    valueAt(definition, 'resolvedDependencies', '0') ??
    valueAt(predicate, 'invocation', 'configSource') ??
    valueAt(predicate, 'materials', '0')
  return {
    source: textAt(definition, 'externalParameters', 'workflow', 'repository') ?? textAt(material, 'uri'),
    commit: textAt(material, 'digest', 'gitCommit') ?? textAt(material, 'digest', 'sha1'),
    builder: textAt(predicate, 'runDetails', 'builder', 'id') ?? textAt(predicate, 'builder', 'id'),
  }
}

function valueAt(document: unknown, ...path: string[]): unknown {
  let value = document
  for (const key of path) value = Array.isArray(value) ? value[Number(key)] : isObject(value) ? value[key] : undefined
  return value
}

/** No address is longer than 2,000 characters. */
function textAt(document: unknown, ...path: string[]): string | undefined {
  const text = stringIn(valueAt(document, ...path))
  return text === '' || text.length > 2000 ? undefined : text
}
