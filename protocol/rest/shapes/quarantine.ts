/** Replies of REST about quarantined versions. */
import { z } from 'zod'
import { comparisonShape } from './comparison.js'
import { pageOf } from './page.js'
import { time } from './records.js'

export const quarantinedShape = z
  .object({
    package: z.string(),
    version: z
      .string()
      .meta({ description: 'The version as it is recorded: a digest for images and charts, a revision for Conan' }),
    label: z.string().meta({ description: 'The package and version as people know them' }),
    state: z.enum(['held', 'rejected']).meta({ description: '`held`: quarantined' }),
    reasons: z.array(z.object({ validator: z.string().nullable(), reason: z.string() })),
    since: time,
    by: z.string().meta({ description: 'The account that published it, or that rejected it' }),
    tags: z.array(z.string()).meta({ description: 'Tags that name it when it is approved' }),
    files: z.array(z.object({ path: z.string(), size: z.number(), sha256: z.string(), is_new: z.boolean() })),
    bytes: z.number().optional().meta({ description: 'The size of all files of a model' }),
    fingerprint: z.string().meta({ description: 'Changes when the version gets other files' }),
  })
  // Clients that are generated from OpenAPI know the schema by this name.
  .meta({ id: 'HeldVersion' })

export const quarantineList = pageOf(quarantinedShape).extend({
  total: z.number().meta({ description: 'Number of versions in this state, on all pages' }),
})

export const reviewQueueShape = pageOf(z.object({ repository: z.string(), ...quarantinedShape.shape })).extend({
  total: z.number().meta({ description: 'Number of versions on all pages' }),
  repositories: z.array(z.object({ key: z.string(), total: z.number() })),
})

const reviewedSide = z.object({
  version: z.string(),
  licence: z.string().nullable(),
  dependencies: z.array(z.object({ name: z.string(), range: z.string(), kind: z.string() })),
})

export const quarantineChanges = comparisonShape
  .pick({ items: true, next: true, unchanged: true, is_complete: true })
  .extend({
    version: quarantinedShape,
    tree: z
      .array(z.object({ name: z.string(), path: z.string(), size: z.number() }))
      .optional()
      .meta({ description: 'The files of a model by their names' }),
    to: reviewedSide,
    from: reviewedSide
      .nullable()
      .meta({ description: 'The version before it, or its own earlier state. null: none is stored and usable' }),
  })

export const decidedShape = z
  .object({
    decided: z.array(z.object({ package: z.string(), version: z.string(), label: z.string() })),
    failed: z.array(z.object({ package: z.string(), version: z.string(), reason: z.string() })),
  })
  .meta({ id: 'DecidedVersions' })
