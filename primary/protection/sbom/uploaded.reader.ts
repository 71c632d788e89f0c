/** Reads SBOMs that others have made. They are kept byte for byte; Cairn only makes sure that they are SBOMs. */
import { z } from 'zod'
import { isObject } from '../../../formats/text/json.js'
import type { SbomKind } from '../../../protocol/format/attachment.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { describeJsonError } from '../../../protocol/runtime/json-error.js'
import { checked } from '../../../protocol/runtime/reading/checked.js'
import { checkJsonBudget } from '../../../protocol/runtime/reading/json-budget.js'
import { jsonIn } from '../../../protocol/runtime/reading/json-in.js'
import { reader } from '../../../protocol/runtime/reading/reader.js'
import { decodeSavedText } from '../../../protocol/runtime/saved-text.js'

const module = new URL('./uploaded.reader.js', import.meta.url)
export const SBOM_BYTES = 32 * 1024 * 1024
const WANTED = 'Cairn takes CycloneDX and SPDX in JSON'

/** A schema for each entry would copy the list. */
const named = z
  .custom((list) => Array.isArray(list) && list.every((one) => isObject(one) && typeof one.name === 'string'))
  .nullish()
const cyclonedx = z.object({
  bomFormat: z.literal('CycloneDX'),
  specVersion: z.string().regex(/^\d\.\d+$/),
  components: named,
})
const spdx = z.union([
  z.object({ spdxVersion: z.string().startsWith('SPDX-2.'), SPDXID: z.string(), packages: named }),
  z.object({ '@context': z.string().includes('/rdf/3.'), '@graph': z.custom(Array.isArray) }),
])
const envelope = z.object({ payload: z.string() })
const bundle = z.object({ dsseEnvelope: envelope })
const statement = z.object({ predicate: z.custom(isObject) })

/** Returns the standard that the SBOM follows. Throws `invalid`, `too_large`. */
export const readSbom = reader({
  module,
  what: 'The SBOM',
  mostBytes: SBOM_BYTES,
  read(document: Buffer, _: undefined): SbomKind {
    const text = textOf(document)
    const value = valueIn(text, 'The SBOM')
    if (value === undefined)
      throw new RegistryError('invalid', `The SBOM is not JSON (${describeJsonError(text)}). ${WANTED}`, {
        code: 'invalid_sbom',
      })
    const kind = checked(cyclonedx, value).data ? 'cyclonedx' : checked(spdx, value).data && 'spdx'
    if (kind) return kind
    throw new RegistryError('invalid', 'The document is neither CycloneDX nor SPDX in JSON', { code: 'invalid_sbom' })
  },
})

/** The SBOM in an in-toto statement, which may be in a DSSE envelope or a Sigstore bundle. No signature is checked. Throws `invalid`. */
export const readAttestedSbom = reader({
  module,
  what: 'The attestation',
  mostBytes: SBOM_BYTES,
  read(attestation: Buffer, _: undefined): Buffer {
    const outer = valueIn(attestation, 'The attestation')
    const signed = checked(bundle, outer).data?.dsseEnvelope ?? checked(envelope, outer).data
    const { data } = checked(
      statement,
      signed ? valueIn(Buffer.from(signed.payload, 'base64'), 'The attestation') : outer,
    )
    if (!data) throw new RegistryError('invalid', 'The attestation has no SBOM in JSON', { code: 'invalid_sbom' })
    return Buffer.from(`${JSON.stringify(data.predicate)}\n`)
  },
})

/** PowerShell writes UTF-16 when the output of a scanner is redirected. Stray bytes in UTF-8 do not make an SBOM unreadable. */
function textOf(document: Buffer): string {
  const isWide = ['fffe', 'feff'].includes(document.toString('hex', 0, 2))
  return isWide ? decodeSavedText(document, 'The SBOM') : document.toString().replace(/^\uFEFF/, '')
}

/** undefined: the source is not JSON. Throws `too_large`. */
function valueIn(source: string | Buffer, what: string): unknown {
  const text = source.toString()
  checkJsonBudget(text, what)
  return jsonIn(text)
}
