/** A Sigstore instance on loopback, from Sigstore's own mocks: it makes bundles as npm does, and answers cosign. */
import { createHash, createPublicKey, generateKeyPairSync, sign } from 'node:crypto'
import { text } from 'node:stream/consumers'
import { fulcioHandler, initializeCA, initializeCTLog, initializeTLog, initializeTSA } from '@sigstore/mock'
import { z } from 'zod'
import { type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'

export const ISSUER = 'https://ci.example'
export const SOURCE = 'https://git.example/team/app'
export const WORKFLOW = `${SOURCE}/.ci/release.yml@refs/tags/v1`
export const COMMIT = '0123456789abcdef0123456789abcdef01234567'
const SLSA = 'https://slsa.dev/provenance/v1'
const IN_TOTO = 'application/vnd.in-toto+json'
const SINCE = { start: '2000-01-01T00:00:00Z' }

export interface BundleDraft {
  subject: { name?: string; digest: Record<string, string> }
  predicateType?: string
  predicate?: object
  issuer?: string
  /** null: the certificate names no source. */
  source?: string | null
  workflow?: string
  /** The certificate, which lasts ten minutes, was issued so long before the log saw the signature. */
  lateMs?: number
  /** A timestamp authority tells the time, and no log. */
  isTimestamped?: true
  /** With `isTimestamped`: a log of Rekor v2 has the envelope as a hashed record, with the digest of these bytes. */
  hashedRecordOf?: 'signed bytes' | 'other bytes'
}

export type SigstoreServices = Awaited<ReturnType<typeof sigstoreServices>>

const loggedShape = z.object({
  body: z.string(),
  integratedTime: z.number(),
  logID: z.string(),
  logIndex: z.number(),
  verification: z.object({
    signedEntryTimestamp: z.string(),
    inclusionProof: z.object({ rootHash: z.string(), checkpoint: z.string() }),
  }),
})

const newKeys = () => generateKeyPairSync('ec', { namedCurve: 'P-256' })
const base64 = (bytes: ArrayBufferView | string) =>
  (typeof bytes === 'string'
    ? Buffer.from(bytes)
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  ).toString('base64')
const sha256 = (bytes: Uint8Array | string) => createHash('sha256').update(bytes).digest()
const pemOf = (certificate: string) => `-----BEGIN CERTIFICATE-----\n${certificate}\n-----END CERTIFICATE-----\n`
const hashOf = (bytes: Uint8Array | string) => ({ algorithm: 'sha256', value: sha256(bytes).toString('hex') })

export async function sigstoreServices() {
  const server: ScriptedUpstream = await scriptedUpstream()
  const url = server.url.slice(0, -1)
  const [authorityKeys, certificateLogKeys, logKeys] = [newKeys(), newKeys(), newKeys()]
  const certificateLog = await initializeCTLog(certificateLogKeys)
  const authority = await initializeCA(authorityKeys, certificateLog)
  const log = await initializeTLog(url, logKeys)
  // Sigstore's authority stamps whole seconds, and its verifier cannot read a time with one or two decimals.
  const stampedAt = new Date()
  const timestamps = await initializeTSA(newKeys(), stampedAt)

  /** Rekor records digests of an envelope, where its mock would record the request. */
  const logEnvelope = (envelope: string, verifier: string) => {
    const { payload, signatures } = JSON.parse(envelope)
    const spec = {
      envelopeHash: hashOf(envelope),
      payloadHash: hashOf(Buffer.from(payload, 'base64')),
      signatures: [{ signature: signatures[0].sig, verifier }],
    }
    return log.log({ apiVersion: '0.0.1', kind: 'dsse', spec })
  }
  const fulcio = fulcioHandler(authority)
  const answer = (path: string, reply: (body: string, token: string) => Promise<string>) =>
    server.answer(path, (request, response) => {
      void text(request)
        .then((body) => reply(body, request.headers.authorization?.replace('Bearer ', '') ?? ''))
        .then(
          (body) =>
            response
              .writeHead(path === fulcio.path ? 200 : 201, { 'content-type': 'application/json', etag: 'entry' })
              .end(body),
          (error) => response.writeHead(400).end(String(error)),
        )
    })
  answer(fulcio.path, async (body, oidcIdentityToken) => {
    const { response } = await fulcio.fn(JSON.stringify({ ...JSON.parse(body), credentials: { oidcIdentityToken } }))
    return String(response)
  })
  // cosign's older scheme asks the first version of the API.
  answer('/api/v1/signingCert', async (body) => {
    const publicKey = Buffer.from(JSON.parse(body).publicKey.content, 'base64')
    const der = publicKey.includes('BEGIN')
      ? createPublicKey(publicKey).export({ format: 'der', type: 'spki' })
      : publicKey
    return pemOf(await certify(Buffer.from(der), {})) + pemOf(base64(authority.rootCertificate))
  })
  answer('/api/v1/log/entries', async (body) => {
    const entry = JSON.parse(body)
    const { envelope, verifiers } = entry.spec.proposedContent ?? {}
    const [logged] = Object.values(await (envelope ? logEnvelope(envelope, verifiers[0]) : log.log(entry)))
    // Clients look the entry up by the ETag.
    return JSON.stringify({ entry: logged })
  })

  const logOf = (publicKey: Buffer) => ({
    baseUrl: url,
    hashAlgorithm: 'SHA2_256',
    publicKey: { rawBytes: base64(publicKey), keyDetails: 'PKIX_ECDSA_P256_SHA_256', validFor: SINCE },
    logId: { keyId: base64(sha256(publicKey)) },
  })
  const chainOf = (...certificates: ArrayBufferView[]) => ({
    uri: url,
    subject: { organization: 'example', commonName: 'example' },
    certChain: { certificates: certificates.map((one) => ({ rawBytes: base64(one) })) },
    validFor: SINCE,
  })
  const trustRoot = {
    mediaType: 'application/vnd.dev.sigstore.trustedroot+json;version=0.1',
    tlogs: [logOf(log.publicKey)],
    ctlogs: [logOf(certificateLog.publicKey)],
    certificateAuthorities: [chainOf(authority.rootCertificate)],
    timestampAuthorities: [chainOf(timestamps.intCertificate, timestamps.rootCertificate)],
  }

  async function certify(publicKey: Buffer<ArrayBuffer>, draft: Partial<BundleDraft>): Promise<string> {
    const { issuer = ISSUER, source = SOURCE, workflow = WORKFLOW, lateMs } = draft
    const claims = { 8: issuer, ...(source !== null && { 12: source, 13: COMMIT }) }
    const extensions = Object.entries(claims).map(([last, value]) => ({ oid: `1.3.6.1.4.1.57264.1.${last}`, value }))
    const issuing = lateMs
      ? await initializeCA(authorityKeys, certificateLog, new Date(Date.now() - lateMs))
      : authority
    return base64(await issuing.issueCertificate({ publicKey, subjectAltName: workflow, extensions }))
  }

  async function entryFor(envelope: object, certificate: string) {
    const [entry] = Object.values(await logEnvelope(JSON.stringify(envelope), base64(pemOf(certificate))))
    const { body, integratedTime, logID, logIndex, verification } = loggedShape.parse(entry)
    const { rootHash, checkpoint } = verification.inclusionProof
    return {
      logIndex: String(logIndex),
      logId: { keyId: base64(Buffer.from(logID, 'hex')) },
      kindVersion: { kind: 'dsse', version: '0.0.1' },
      integratedTime: String(integratedTime),
      inclusionPromise: { signedEntryTimestamp: verification.signedEntryTimestamp },
      inclusionProof: {
        logIndex: '0',
        treeSize: '1',
        rootHash: base64(Buffer.from(rootHash, 'hex')),
        hashes: [],
        checkpoint: { envelope: checkpoint },
      },
      canonicalizedBody: body,
    }
  }

  /** An entry of Rekor v2 has no time and no promise. It is the only leaf of its tree. */
  function hashedEntryFor(signed: Buffer, signature: Buffer, rawBytes: string) {
    const verifier = { keyDetails: 'PKIX_ECDSA_P256_SHA_256', x509Certificate: { rawBytes } }
    const hashedRekordV002 = {
      data: { algorithm: 'SHA2_256', digest: base64(sha256(signed)) },
      signature: { content: base64(signature), verifier },
    }
    const body = JSON.stringify({ apiVersion: '0.0.2', kind: 'hashedrekord', spec: { hashedRekordV002 } })
    const [rootHash, logId] = [base64(sha256(Buffer.from(`\0${body}`))), sha256(log.publicKey)]
    const origin = new URL(url).hostname
    const note = `${origin}\n1\n${rootHash}\n`
    const noteSignature = Buffer.concat([logId.subarray(0, 4), sign('sha256', Buffer.from(note), logKeys.privateKey)])
    const checkpoint = { envelope: `${note}\n\u2014 ${origin} ${base64(noteSignature)}\n` }
    return {
      logIndex: '0',
      logId: { keyId: base64(logId) },
      kindVersion: { kind: 'hashedrekord', version: '0.0.2' },
      integratedTime: '0',
      inclusionProof: { logIndex: '0', treeSize: '1', rootHash, hashes: [], checkpoint },
      canonicalizedBody: base64(body),
    }
  }

  async function bundle(draft: BundleDraft) {
    const { subject, predicateType = SLSA, predicate = {}, isTimestamped, hashedRecordOf } = draft
    const { publicKey, privateKey } = newKeys()
    const statement = JSON.stringify({
      _type: 'https://in-toto.io/Statement/v1',
      subject: [subject],
      predicateType,
      predicate,
    })
    const signed = Buffer.from(`DSSEv1 ${IN_TOTO.length} ${IN_TOTO} ${statement.length} ${statement}`)
    const signature = sign('sha256', signed, privateKey)
    const dsseEnvelope = { payload: base64(statement), payloadType: IN_TOTO, signatures: [{ sig: base64(signature) }] }
    const rawBytes = await certify(Buffer.from(publicKey.export({ format: 'der', type: 'spki' })), draft)
    const request = {
      artifactHash: sha256(signature),
      hashAlgorithmOID: '2.16.840.1.101.3.4.2.1',
      nonce: 1,
      policyOID: '1.2.3',
    }
    stampedAt.setTime(1000 * Math.ceil(Date.now() / 1000))
    const rfc3161Timestamps = isTimestamped ? [{ signedTimestamp: base64(await timestamps.timestamp(request)) }] : []
    const logged = hashedRecordOf === 'signed bytes' ? signed : Buffer.from(statement)
    const hashedEntries = hashedRecordOf ? [hashedEntryFor(logged, signature, rawBytes)] : []
    return {
      mediaType: 'application/vnd.dev.sigstore.bundle.v0.3+json',
      verificationMaterial: {
        certificate: { rawBytes },
        tlogEntries: isTimestamped ? hashedEntries : [await entryFor(dsseEnvelope, rawBytes)],
        timestampVerificationData: { rfc3161Timestamps },
      },
      dsseEnvelope,
    }
  }

  const service = [{ url, majorApiVersion: 1, validFor: SINCE, operator: 'example' }]
  const signingConfig = {
    mediaType: 'application/vnd.dev.sigstore.signingconfig.v0.2+json',
    caUrls: service,
    rekorTlogUrls: service,
    rekorTlogConfig: { selector: 'ANY' },
    tsaConfig: {},
  }
  return { url, server, trustRoot, signingConfig, bundle }
}
