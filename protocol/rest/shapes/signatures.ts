/** Signature policies in REST, their verdicts, and the trust root. */
import { z } from 'zod'
import { pageOf } from './page.js'
import { time } from './records.js'

const MOST_SIGNERS = 50
const MAX_KEY_CHARACTERS = 128 * 1024

const line = z
  .string()
  .trim()
  .min(1)
  .max(500)
  .regex(/^\P{Cc}*$/u, 'must be one line')
const PATTERN = 'A * stands for one part of an address, and at the end for any rest'

const signerShape = z
  .strictObject({
    issuer: line
      .optional()
      .meta({ description: 'For keyless signatures: the identity provider, as the certificate names it' }),
    source: line
      .optional()
      .meta({ description: `The source repository, such as https://git.example/team/*. ${PATTERN}` }),
    builder: line.optional().meta({
      description: `Keyless: the workflow or e-mail address in the certificate. With a key: the builder in the SLSA provenance. ${PATTERN}`,
    }),
    key: z
      .string()
      .min(1)
      .max(MAX_KEY_CHARACTERS)
      .regex(/^[^\0]*$/, 'must not hold NUL')
      .optional()
      .meta({
        description:
          'Instead of an issuer: public keys in PEM (cosign), OpenPGP keys in ASCII armour, or certificates of authorities in PEM (notation)',
      }),
    subject: line.optional().meta({
      description: 'With authorities: what the name of the signer must contain, such as "C=US, ST=WA, O=Acme", or "*"',
    }),
    packages: line.optional().meta({ description: 'Glob over the packages that it may sign; default: all' }),
    key_names: z
      .array(z.string())
      .optional()
      .meta({ description: 'Owners or fingerprints of the keys. Ignored when sent' }),
  })
  .meta({ id: 'TrustedSigner' })

export const signaturePolicyShape = z
  .strictObject({
    mode: z
      .enum(['enforce', 'report'])
      .default('enforce')
      .meta({ description: '`report` stores verdicts, and lets every version in' }),
    needs_provenance: z
      .boolean()
      .default(false)
      .meta({ description: 'Only an attestation of the build counts, not a plain signature' }),
    signers: z.array(signerShape).min(1).max(MOST_SIGNERS).meta({ description: 'One of them is enough' }),
    exempt: z.array(line).max(1000).default([]).meta({ description: 'Globs over packages that need no signature' }),
  })
  .meta({ id: 'SignaturePolicy' })

export const signatureSettingsShape = z.object({
  policy: signaturePolicyShape.nullable(),
  schemes: z
    .array(z.enum(['sigstore', 'notation', 'openpgp']))
    .meta({ description: 'None: the repository cannot have a policy' }),
  why_not: z.string().nullable().meta({ description: 'Why it cannot' }),
  warnings: z
    .array(z.string())
    .default([])
    .meta({ description: 'Trusted keys that are revoked, have expired, or soon will' }),
  has_trust_root: z.boolean(),
})

export const verdictState = z.enum(['verified', 'missing', 'failed', 'unchecked'])
const known = z.string().nullable()

export const verdictShape = z
  .object({
    package: z.string(),
    version: z.string(),
    state: verdictState.meta({
      description: '`unchecked`: there is no policy, or it wants no signature of this version',
    }),
    sentence: z.string(),
    checked_at: time.nullable(),
    files: z.array(
      z.object({
        path: z.string(),
        sha256: z.string(),
        state: verdictState,
        sentence: z.string(),
        scheme: known,
        signer: known,
        issuer: known,
        source: known,
        commit: known,
        builder: known,
        is_provenance: z.boolean(),
        logged_at: time
          .nullable()
          .meta({ description: 'When a transparency log or a timestamp authority saw the signature' }),
      }),
    ),
  })
  .meta({ id: 'SignatureVerdict' })

export const verdictPage = pageOf(verdictShape)

export const verdictList = verdictPage.extend({
  counts: z.object({ verified: z.number(), missing: z.number(), failed: z.number() }),
  is_verifying: z.boolean().meta({ description: 'A job is verifying the repository again, or waits to' }),
})

const addresses = z.array(z.string())

export const trustRootShape = z
  .object({
    sha256: z.string(),
    pinned_at: time,
    pinned_by: z.string(),
    certificate_authorities: addresses,
    transparency_logs: addresses,
    certificate_logs: addresses,
    timestamp_authorities: addresses,
  })
  .meta({ id: 'TrustRoot' })
