/** What says where a package or a person comes from: SBOMs, build-info, signatures, SAML assertions, and the plans of imports. */
import { createPrivateKey, createPublicKey, sign } from 'node:crypto'
import { parseJson } from '../../formats/text/json.js'
import { readBuildInfo } from '../../primary/delivery/builds/build-info.reader.js'
import { readPlan } from '../../primary/import/plan.reader.js'
import { validateAssertion } from '../../primary/people/identity/saml/response.js'
import { ASSERTION, onlyChild, parseXml } from '../../primary/people/identity/saml/xml.js'
import { readAttestedSbom, readSbom } from '../../primary/protection/sbom/uploaded.reader.js'
import { readEnvelope } from '../../primary/protection/signatures/notation-envelope.js'
import { verifySigstore } from '../../primary/protection/signatures/sigstore.js'
import { readClaim, readStatement } from '../../primary/protection/signatures/statement.js'
import type { DocumentReader } from '../../protocol/runtime/reading/reader.js'
import { certified, coseEnvelope, jwsEnvelope } from '../releases/signature-notary.js'
import { responseOf } from '../support/saml.js'
import { type FuzzTarget, ofBytes } from './target.js'

const SUM = 'ab'.repeat(32)
const IN_TOTO = 'application/vnd.in-toto+json'
const SUBJECT = { digests: { sha256: SUM }, isName: () => true }
const base64 = (content: string | Buffer): string => Buffer.from(content).toString('base64')

const CYCLONEDX = { bomFormat: 'CycloneDX', specVersion: '1.5', components: [{ name: 'leaf', version: '1' }] }
const SPDX = { spdxVersion: 'SPDX-2.3', SPDXID: 'SPDXRef-DOCUMENT', packages: [{ name: 'leaf' }] }
const BUILD_INFO = {
  name: 'shop',
  number: 7,
  started: '2026-01-01T00:00:00.000+0000',
  durationMillis: 5,
  agent: { name: 'ci' },
  vcs: [{ url: 'https://git.example/shop', revision: 'abc', branch: 'main' }],
  modules: [{ artifacts: [{ path: 'a/b.jar', sha1: SUM.slice(24) }], dependencies: [{ sha256: SUM }] }],
}
const PLAN = `name: old\nsource: {kind: nexus, address: "https://old.example"}\nlimits: {bytes_per_second: 20MiB}
repositories:\n  - &first {from: a, key: a, type: local, format: npm}\n  - from: b\n    key: b\n    type: virtual\n    format: npm\n    members: [a]\n`

const STATEMENT = JSON.stringify({
  subject: [{ name: 'leaf', digest: { sha256: SUM } }],
  predicateType: 'https://slsa.dev/provenance/v1',
  predicate: {
    buildDefinition: { resolvedDependencies: [{ uri: 'git+https://git.example/leaf', digest: { gitCommit: 'abc' } }] },
    runDetails: { builder: { id: 'https://ci.example' } },
  },
})
const CLAIM = {
  critical: { identity: { 'docker-reference': 'a' }, image: { 'docker-manifest-digest': `sha256:${SUM}` } },
}

/** An Ed25519 key of zeros signs the same bytes in every run. */
const KEY = createPrivateKey({
  key: Buffer.from(`302e020100300506032b657004220420${'00'.repeat(32)}`, 'hex'),
  format: 'der',
  type: 'pkcs8',
})
const signature = sign(null, Buffer.from(`DSSEv1 ${IN_TOTO.length} ${IN_TOTO} ${STATEMENT.length} ${STATEMENT}`), KEY)
const BUNDLE = JSON.stringify({
  mediaType: 'application/vnd.dev.sigstore.bundle.v0.3+json',
  verificationMaterial: { publicKey: { hint: 'a' }, tlogEntries: [] },
  dsseEnvelope: { payloadType: IN_TOTO, payload: base64(STATEMENT), signatures: [{ sig: base64(signature) }] },
})
const SIGNERS = [{ scheme: 'sigstore' as const, packages: '*', keys: [createPublicKey(KEY)] }]

/** The envelope's reader does not look into certificates and signatures, so the samples have fixed bytes in their place. */
const NOTARY = { ...(await certified('CN=a', {})), chain: [Buffer.from('leaf'), Buffer.from('root')] }
const COSE = coseEnvelope(NOTARY, `sha256:${SUM}`)
COSE.fill(1, COSE.length - 64)
const JWS = JSON.stringify({ ...JSON.parse(await jwsEnvelope(NOTARY, `sha256:${SUM}`)), signature: 'AQEB' })

const SAML = { issuer: 'idp', audience: 'cairn', recipient: 'https://cairn.example/acs', nowMs: Date.UTC(2026, 0) }
const RESPONSE = responseOf({
  ...SAML,
  destination: SAML.recipient,
  inResponseTo: '_1',
  issuedMs: SAML.nowMs,
  id: '_2',
  nameId: 'ann',
  attributes: { groups: ['a', 'b'] },
}).replace(/ ID="[^"]*"/, ' ID="_3"')

async function readAssertion(input: Buffer): Promise<unknown> {
  const response = await parseXml(input.toString())
  const opened = { response, responseSigned: true, assertion: onlyChild(response, ASSERTION, 'Assertion') }
  return validateAssertion(opened, { ...SAML, requestId: '_1', unsolicited: false, skewMs: 0 })
}

function ofReader(
  name: string,
  { definition }: DocumentReader<undefined, unknown>,
  ...samples: (string | object)[]
): FuzzTarget {
  const texts = samples.map((sample) => (typeof sample === 'string' ? sample : JSON.stringify(sample)))
  return ofBytes(name, (input) => definition.read(input, undefined), ...texts)
}

export const EVIDENCE: FuzzTarget[] = [
  ofReader('uploaded bills', readSbom, CYCLONEDX, SPDX),
  ofReader('attested bills', readAttestedSbom, { predicate: CYCLONEDX }, BUNDLE),
  ofReader('build-info', readBuildInfo, BUILD_INFO),
  ofReader('the plans of imports', readPlan, PLAN),
  ofBytes('in-toto statements', (input) => readStatement(IN_TOTO, input), STATEMENT),
  ofBytes('signed claims', readClaim, JSON.stringify(CLAIM)),
  ofBytes(
    'Sigstore bundles',
    (input) => verifySigstore({ scheme: 'sigstore', bundle: parseJson(input), subject: SUBJECT }, SIGNERS, undefined),
    BUNDLE,
  ),
  ...(['cose', 'jws'] as const).map((encoding) =>
    ofBytes(
      `notation envelopes in ${encoding}`,
      (envelope) => readEnvelope({ scheme: 'notation', encoding, envelope, subject: SUBJECT }),
      encoding === 'cose' ? COSE : JWS,
    ),
  ),
  { name: 'SAML assertions', samples: [RESPONSE], throwsAnything: true, read: readAssertion },
]
