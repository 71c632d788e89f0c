/** The request and the reply of REST for copying and moving versions between repositories. */
import { z } from 'zod'

export const MOST_TRANSFERRED_FILES = 1000

const path = z.string().regex(/^[^\p{Cc}\p{Cs}]{1,2000}$/u, 'must be the path of a file')

export const transferRequest = z.strictObject({
  from: z.string().max(64).meta({ description: 'The key of a local repository' }),
  to: z.string().max(64).meta({ description: 'The key of a local repository with the same format' }),
  files: z
    .array(z.strictObject({ path, to_path: path.optional().meta({ description: 'Only for plain files' }) }))
    .min(1)
    .max(MOST_TRANSFERRED_FILES)
    .meta({ description: 'Each file brings its whole version' }),
  move: z.boolean().default(false).meta({ description: 'Removes the versions where they were' }),
  dry_run: z.boolean().default(false).meta({ description: 'Refuses what would be refused, and changes nothing' }),
  comment: z
    .string()
    .regex(/^[^\0\p{Cs}]{1,1000}$/u, 'must have up to 1000 characters')
    .optional()
    .meta({ description: 'For the audit trail' }),
})

export type TransferRequest = z.output<typeof transferRequest>

export const transferShape = z
  .object({
    versions: z.array(z.string()).meta({ description: 'Such as web@1.4.0, or the path of a plain file' }),
    release: z
      .string()
      .nullable()
      .meta({ description: 'The release that was promoted, if the target is the next stage' }),
  })
  .meta({ id: 'Transfer' })

export type TransferJson = z.output<typeof transferShape>
