/** What an administrator may ask of a verification. The credentials in it are never stored. */
import { z } from 'zod'
import { REPLAY } from '../../../protocol/rest/shapes/import-verification.js'
import { upstreamAuth } from '../../packages/repositories/repositories.endpoints.js'

export const verifyOptions = z.strictObject({
  users: z
    .array(z.strictObject({ name: z.string().min(1).max(256), auth: upstreamAuth.unwrap() }))
    .max(50)
    .default([])
    .meta({ description: "Those to ask as, besides anonymous clients and the import's account" }),
  address: z
    .string()
    .max(2048)
    .optional()
    .meta({ description: 'The URL of the old registry, if the source is a folder' }),
  repositories: z
    .array(z.string().max(512))
    .max(1000)
    .default([])
    .meta({ description: 'Names at the source. Default: all' }),
  sample: z.int().positive().optional().meta({ description: 'The most files and packages of each repository' }),
  checksums: z.boolean().default(false).meta({ description: 'Trust the checksums that the source lists' }),
  publish: z
    .boolean()
    .default(true)
    .meta({ description: 'Send empty uploads to the source, to learn who may publish' }),
  reads: z
    .array(
      z
        .string()
        .max(REPLAY.characters)
        .regex(/^\/[\x21-\x7e]*$/),
    )
    .max(REPLAY.reads)
    .optional()
    .meta({ description: 'Paths from an access log. If there are any, nothing else is compared' }),
})
export type VerifyOptions = z.output<typeof verifyOptions>
