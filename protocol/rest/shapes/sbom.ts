/** SBOMs, as REST lists them. */
import { z } from 'zod'

export const sbomFormat = z.enum(['cyclonedx', 'spdx'])

export const sbomList = z.object({
  items: z.array(
    z.object({
      id: z.string().nullable().meta({ description: 'null: Cairn makes this SBOM' }),
      origin: z.enum(['generated', 'attached', 'attestation']),
      format: sbomFormat,
      subject: z.string().meta({ description: 'The version that it is about, which may be one image of an index' }),
      referrer: z.string().nullable().meta({ description: 'The digest of the manifest that holds it' }),
      bytes: z.number().nullable(),
      download_url: z.string(),
    }),
  ),
})

export const attachedSbomShape = z.object({
  id: z.string(),
  format: sbomFormat,
  package: z.string(),
  version: z.string(),
})
