/** Configuration files in REST: what is sent to be applied, what comes of it, and which file owns a resource. */
import { z } from 'zod'
import { pageOf } from './page.js'

export const MOST_CONFIGURATION_BYTES = 32 * 1024 * 1024

const label = z.string().regex(/^[^\p{Cc}\p{Cs}]{1,500}$/u, 'must be one line of up to 500 characters')

/** What a file may say besides its sections. */
export const configurationHead = z.object({
  $schema: z.string().optional(),
  owner: label.optional().meta({ description: 'The name under which these files own resources. Default: their path' }),
  prune: z.boolean().optional().meta({ description: 'Remove what these files made and no longer describe' }),
  adopt: z
    .boolean()
    .optional()
    .meta({ description: 'Treat what existed before as if these files had made it, so that pruning may remove it' }),
  complete_grants: z
    .boolean()
    .optional()
    .meta({ description: 'The repositories have no other grants than those that these files describe' }),
})

export const configurationRequest = z.strictObject({
  source: label,
  documents: z.array(z.strictObject({ file: label, content: z.unknown() })).max(20_000),
  references: z.record(z.string(), z.string()).default({}),
  prune: z.boolean().default(false),
  take_over: z.boolean().default(false),
  lift: z.boolean().default(false),
})
export type ConfigurationRequest = z.output<typeof configurationRequest>

const problemShape = z.object({
  document: z.int().optional().meta({ description: 'The index in `documents`' }),
  path: z.array(z.union([z.string(), z.int()])),
  message: z.string(),
})
export type ConfigurationProblem = z.output<typeof problemShape>

const named = { section: z.string(), noun: z.string(), name: z.string() }

const changeShape = z.object({
  action: z.enum(['create', 'update', 'remove']),
  ...named,
  fields: z.array(z.object({ field: z.string(), before: z.unknown(), after: z.unknown() })),
  is_consequence: z
    .literal(true)
    .optional()
    .meta({ description: 'No entry asks for it; it follows from another change' }),
})
export type ConfigurationChange = z.output<typeof changeShape>

export const configurationResult = z
  .object({
    changes: z.array(changeShape).meta({ description: 'With problems: the changes that were made before those' }),
    unchanged: z.int(),
    left_over: z.int().optional().meta({
      description:
        'Grants, accounts, projects and trust rules that the files have dropped and cannot prune. The notes name them',
    }),
    notes: z.array(z.string()).meta({ description: 'What was kept or skipped, and why' }),
    problems: z.array(problemShape),
  })
  .meta({ id: 'ConfigurationResult' })
export type ConfigurationResult = z.output<typeof configurationResult>

/** A line in the reply of a run. The last one is `ended` or `failed`. */
export const configurationProgress = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('checking') }),
  z.object({ kind: z.literal('planned'), changes: z.int() }),
  z.object({ kind: z.literal('changed'), change: changeShape }),
  z.object({ kind: z.literal('ended'), result: configurationResult }),
  z.object({ kind: z.literal('failed'), message: z.string() }),
])
export type ConfigurationProgress = z.output<typeof configurationProgress>

const ownedShape = z.object({
  ...named,
  owner: z.string(),
  file: z.string(),
  is_made: z.boolean().meta({ description: 'The file created or adopted it, so pruning may remove it' }),
  page: z.string().meta({ description: 'Its path in the console' }),
})
export type OwnedResource = z.output<typeof ownedShape>
export const ownedResourceList = pageOf(ownedShape)
