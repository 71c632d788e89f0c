/** The REST replies about the assessment of a version, and about its inventory. */
import { z } from 'zod'
import { severityShape } from './advisories.js'
import { outcomeFields } from './outcome.js'
import { pageOf } from './page.js'
import { time } from './records.js'

const counts = z.array(z.object({ severity: severityShape, count: z.int() }))

export const briefAssessmentShape = z
  .object({
    ...outcomeFields,
    gap_count: z.int().meta({ description: '`gaps` has only the first ones' }),
    block_count: z.int().meta({ description: 'The number of findings that are blocks and not advisories' }),
    severities: counts.meta({ description: 'The number of findings of each severity, the most severe one first' }),
    excepted: counts.meta({ description: 'The same for advisories with an exception, which are no findings' }),
  })
  .meta({ id: 'BriefAssessment' })

export type BriefAssessment = z.output<typeof briefAssessmentShape>

const relation = z.enum(['itself', 'contains', 'pins', 'needs']).meta({
  description:
    'The package is the version itself, is inside it, is a dependency that names one version, or is one with a range',
})
const through = z.string().nullable().default(null).meta({
  description: 'The dependency in a local repository that `relation` and `path` refer to; null: the version',
})
const component = { format: z.string(), package: z.string(), version: z.string(), relation, through }
const path = z.string().nullable().meta({ description: 'The file inside the version that names the package' })
const platform = z.string().nullable().meta({ description: 'The image of an index that has the package' })
const platforms = z.array(z.string()).meta({ description: 'The images of an index that have the package' })

export const assessmentShape = briefAssessmentShape
  .extend({
    repository: z.string().meta({ description: 'The local or remote repository that has the version' }),
    package: z.string(),
    version: z.string(),
    blocks: z
      .array(
        z.object({
          ...component,
          path,
          platforms,
          reason: z.string().nullable().meta({ description: 'null: you see no repository that has the block' }),
        }),
      )
      .meta({ description: 'The packages that a rule blocks, at most 1,000' }),
    findings: z
      .array(
        z.object({
          id: z.string(),
          summary: z.string(),
          severity: severityShape,
          ...component,
          path,
          platforms,
          fixed_in: z.array(z.string()),
          excepted_until: time.nullable(),
        }),
      )
      .meta({ description: 'At most 1,000, the most severe one first, followed by those with an exception' }),
  })
  .meta({ id: 'Assessment' })

export const inventoryList = pageOf(
  z.object({
    ...component,
    path,
    platform,
    is_certain: z.boolean().meta({ description: 'False: the file does not tell the whole name, or the version' }),
    is_blocked: z.boolean(),
    advisories: z.array(z.object({ id: z.string(), severity: severityShape, is_excepted: z.boolean() })),
  }),
).extend({ total: z.int(), assessment: briefAssessmentShape })
