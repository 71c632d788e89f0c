/** The jobs of imports and their inputs, which hold no secrets. */
import { z } from 'zod'
import { importName, importSource } from '../../protocol/rest/shapes/imports.js'

export const PLAN_JOB = 'import-plan'
export const ROUND_JOB = 'import'

export const planInput = z.strictObject({
  name: importName,
  source: importSource,
  limits: z
    .strictObject({
      requests: z.int().min(1).max(64).optional(),
      bytes_per_second: z.int().min(65_536).optional(),
    })
    .optional(),
})
export type PlanInput = z.output<typeof planInput>

export const roundOptions = z.strictObject({
  quick: z.boolean().optional().meta({ description: 'Ask only for what is new, if the source can tell' }),
  last: z
    .boolean()
    .optional()
    .meta({ description: 'No round follows by itself. The import is finished if every difference is accepted' }),
  force_deletions: z
    .boolean()
    .optional()
    .meta({ description: 'Follow them even if most files, or whole repositories, are gone' }),
  retry: z
    .strictObject({ repository: z.string().max(512).optional(), path: z.string().max(4096).optional() })
    .optional()
    .meta({
      description: 'List only what could not be read, and try failed files again: all, those of a repository, or one',
    }),
})
export type RoundOptions = z.output<typeof roundOptions>

export const roundInput = roundOptions.extend({ name: importName, round: z.int().positive() })
export type RoundInput = z.output<typeof roundInput>
