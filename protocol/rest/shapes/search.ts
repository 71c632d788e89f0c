/** Replies of REST to searches. */
import { z } from 'zod'
import { REASONS } from '../../registry/catalogue/match.js'
import { briefAssessmentShape } from './assessment.js'
import { refusalShape } from './explanation.js'
import { pageOf } from './page.js'
import { time } from './records.js'

export const foundPackageShape = z
  .object({
    repository: z.string(),
    format: z.string(),
    package: z.string(),
    title: z.string().meta({ description: 'The name as its author wrote it' }),
    version: z.string().meta({ description: 'The version that was searched for, or the newest one' }),
    description: z.string().nullable(),
    licence: z.string().nullable(),
    published_at: time.nullable(),
    matched: z.enum(REASONS).meta({ description: 'Where the words were found' }),
    path: z.string().nullable().meta({ description: 'The file, if a file name or checksum was found' }),
    refusal: refusalShape.nullable().meta({ description: 'Why nobody can get the version at the moment' }),
    held: z.boolean().meta({ description: 'False: an upstream offers it, and nobody has requested it here yet' }),
    assessed: z.object({ version: z.string(), assessment: briefAssessmentShape }).optional().meta({
      description:
        'With `assess=true`, at the primary. For a public package, this is the newest version that is stored here',
    }),
    is_staged: z.boolean().optional().meta({ description: 'The repository belongs to a stage' }),
  })
  .meta({ id: 'FoundPackage' })

const dependentShape = z
  .object({
    repository: z.string(),
    format: z.string(),
    package: z.string(),
    version: z.string().meta({ description: 'The newest one' }),
    range: z.string().meta({ description: 'The versions that it accepts' }),
  })
  .meta({ id: 'Dependent' })

const frequent = z
  .array(z.object({ value: z.string(), count: z.number() }))
  .meta({ description: 'The 20 most frequent' })

export const searchCountsShape = z
  .object({
    total: z.number(),
    is_exact: z.boolean().meta({ description: 'False: more may match' }),
    format: frequent,
    repository: frequent,
    licence: frequent,
  })
  .meta({ id: 'SearchCounts' })

export const foundPackageList = pageOf(foundPackageShape).extend({
  is_complete: z.boolean().meta({
    description:
      'False while packages may be missing, because the catalogue is catching up, and if there is a `notice`',
  }),
  notice: z
    .string()
    .optional()
    .meta({ description: 'The search names an advisory. This sentence says where to ask instead' }),
  counts: searchCountsShape.optional(),
})

export const dependentList = pageOf(dependentShape)

export const packagePlaceList = z.object({
  items: z.array(
    z.object({
      package: z.string(),
      repository: z.string().nullable().meta({ description: 'Null if no repository that you may see has it' }),
    }),
  ),
})
