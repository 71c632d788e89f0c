/** Reads the two envelopes of the Notary Project's signatures, JWS and COSE, into one record. Nothing is verified here. */

import { encode } from 'cborg'
import { z } from 'zod'
import { parseJson } from '../../../formats/text/json.js'
import type { NotationSignature } from '../../../protocol/format/signatures.js'
import { pastLimit } from '../../../protocol/runtime/reading/budget.js'
import { decodeCbor } from './cbor.js'
import { unverified } from './verdict.js'

export interface NotationEnvelope {
  /** The signed bytes. They contain the payload and all fields below, except the certificates. */
  signed: Buffer
  signature: Buffer
  payload: Buffer
  /** The algorithm's name in JWS, such as 'PS256'. */
  algorithm: string
  contentType: string
  signingScheme: string
  /** The headers that a verifier must understand. */
  critical: (string | number)[]
  expiresMs: number | undefined
  /** The certificates in DER, beginning with the signer's. */
  certificates: Buffer[]
}

export const SIGNING_SCHEME = 'io.cncf.notary.signingScheme'
export const EXPIRY = 'io.cncf.notary.expiry'
const MOST_CERTIFICATES = 10
/** Real envelopes have some kilobytes, and a dozen values. */
const MOST = { bytes: 128 * 1024, values: 1000 }

const CoseLabel = { Algorithm: 1, Critical: 2, ContentType: 3, Certificates: 33 } as const
const COSE_ALGORITHMS = new Map([
  [-37, 'PS256'],
  [-38, 'PS384'],
  [-39, 'PS512'],
  [-7, 'ES256'],
  [-35, 'ES384'],
  [-36, 'ES512'],
])

const bytes = z.custom<Buffer>((value) => Buffer.isBuffer(value))
const headers = z.custom<Map<unknown, unknown>>((value) => value instanceof Map)
const critical = z.array(z.union([z.string(), z.number()]))

/** Throws `invalid` and `too_large`. */
export function readEnvelope({ encoding, envelope }: NotationSignature): NotationEnvelope {
  if (envelope.length > MOST.bytes) throw pastLimit('The envelope of the signature', MOST.bytes, 'bytes')
  try {
    return encoding === 'jws' ? readJws(envelope) : readCose(envelope)
  } catch (error) {
    throw error instanceof z.ZodError ? unverified(`The ${encoding.toUpperCase()} envelope is malformed`) : error
  }
}

function readJws(envelope: Buffer): NotationEnvelope {
  const header = z.object({ x5c: z.array(z.string()).min(1).max(MOST_CERTIFICATES) })
  const jws = z
    .object({ payload: z.base64url(), protected: z.base64url(), signature: z.base64url(), header })
    .parse(parseJson(envelope, 'The JWS envelope', MOST.values))
  const expiry = z.iso.datetime({ offset: true }).transform(Date.parse).optional()
  const own = z
    .object({ alg: z.string(), cty: z.string(), crit: critical, [SIGNING_SCHEME]: z.string(), [EXPIRY]: expiry })
    .parse(parseJson(Buffer.from(jws.protected, 'base64url'), 'The header of the JWS envelope', MOST.values))
  return {
    signed: Buffer.from(`${jws.protected}.${jws.payload}`),
    signature: Buffer.from(jws.signature, 'base64url'),
    payload: Buffer.from(jws.payload, 'base64url'),
    algorithm: own.alg,
    contentType: own.cty,
    signingScheme: own[SIGNING_SCHEME],
    critical: own.crit,
    expiresMs: own[EXPIRY],
    certificates: jws.header.x5c.map((one) => Buffer.from(one, 'base64')),
  }
}

function readCose(envelope: Buffer): NotationEnvelope {
  const [head, open, payload, signature] = z.tuple([bytes, headers, bytes, bytes]).parse(decodeCbor(envelope))
  const own = headers.parse(decodeCbor(head))
  const expires = z.number().optional().parse(own.get(EXPIRY))
  return {
    signed: Buffer.from(encode(['Signature1', head, Buffer.alloc(0), payload])),
    signature,
    payload,
    algorithm: COSE_ALGORITHMS.get(z.number().parse(own.get(CoseLabel.Algorithm))) ?? '',
    contentType: z.string().parse(own.get(CoseLabel.ContentType)),
    signingScheme: z.string().parse(own.get(SIGNING_SCHEME)),
    critical: critical.parse(own.get(CoseLabel.Critical)),
    expiresMs: expires === undefined ? undefined : expires * 1000,
    certificates: z
      .array(bytes)
      .min(1)
      .max(MOST_CERTIFICATES)
      .parse([open.get(CoseLabel.Certificates)].flat()),
  }
}
