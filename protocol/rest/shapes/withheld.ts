/** Reply of REST about versions that package rules withhold. */
import { z } from 'zod'
import { refusalShape } from './explanation.js'
import { pageOf } from './page.js'
import { time } from './records.js'

export const withheldShape = z
  .object({
    package: z.string(),
    version: z.string(),
    ...refusalShape.shape,
    published_at: time.nullable(),
    exception: z.string().nullable().default(null).meta({
      description:
        "The entry of the repository's minimum_age_exceptions that would allow the version; null: none would",
    }),
  })
  .meta({ id: 'WithheldVersion' })

export const withheldList = pageOf(withheldShape).extend({
  gap: z.string().optional().meta({ description: 'Says which withheld versions the list lacks, if it lacks any' }),
})
