/** Reads bills that others have made. They are kept byte for byte; Cairn only makes sure that they are bills. */
import { z } from 'zod'
import { amount } from '../../protocol/amount.js'
import { RegistryError } from '../../protocol/errors.js'
import type { BillKind } from '../../protocol/format/attachment.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { jsonIn } from '../../protocol/runtime/json-in.js'

const MOST_BYTES = 32 * 1024 * 1024

const named = z.array(z.object({ name: z.string() })).nullish()
const cyclonedx = z.object({
  bomFormat: z.literal('CycloneDX'),
  specVersion: z.string().regex(/^\d\.\d+$/),
  components: named,
})
const spdx = z.union([
  z.object({ spdxVersion: z.string().startsWith('SPDX-2.'), SPDXID: z.string(), packages: named }),
  z.object({ '@context': z.string().includes('/rdf/3.'), '@graph': z.array(z.unknown()) }),
])
const envelope = z.object({ payload: z.string() })
const bundle = z.object({ dsseEnvelope: envelope })
const statement = z.object({ predicate: z.looseObject({}) })

/** Throws `too_large`. */
export function collectBill(body: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const tooLong = () => new RegistryError('too_large', `A bill of materials has at most ${amount(MOST_BYTES)}`)
  return collect(body, MOST_BYTES, tooLong)
}

/** Throws `invalid`. */
export function kindOfBill(document: Buffer): BillKind {
  const value = jsonIn(document.toString().replace(/^\uFEFF/, ''))
  if (cyclonedx.safeParse(value).success) return 'cyclonedx'
  if (spdx.safeParse(value).success) return 'spdx'
  throw new RegistryError('invalid', 'The document is neither CycloneDX nor SPDX in JSON', { code: 'invalid_sbom' })
}

/** The bill in an in-toto statement, which may be in a DSSE envelope or a Sigstore bundle. No signature is checked. Throws `invalid`. */
export function billInAttestation(attestation: Buffer): string {
  const outer = jsonIn(attestation.toString())
  const signed = bundle.safeParse(outer).data?.dsseEnvelope ?? envelope.safeParse(outer).data
  const { data } = statement.safeParse(signed ? jsonIn(Buffer.from(signed.payload, 'base64').toString()) : outer)
  if (!data) throw new RegistryError('invalid', 'The attestation has no bill in JSON', { code: 'invalid_sbom' })
  return `${JSON.stringify(data.predicate)}\n`
}
