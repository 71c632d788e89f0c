/** Imports from other registries. */
import { z } from 'zod'
import { pageOf } from './page.js'
import { time } from './records.js'

export const importName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9._-]{0,62}$/, 'must be 1 to 63 of a-z, 0-9, ".", "_" and "-"')

export const importSource = z.strictObject({
  address: z.string().min(1).max(2048).meta({ description: "A URL, or a path on the primary's machine" }),
  kind: z.string().max(64).optional().meta({ description: 'Default: the source is asked' }),
  options: z.record(z.string().max(64), z.string().max(4096)).optional(),
})

export const differenceName = z
  .string()
  .min(1)
  .max(4608)
  .regex(/^[^\0]*$/)
  .meta({ description: 'REPOSITORY or REPOSITORY/path, with the name of the repository at the source' })

const reportLine = z.object({
  repository: z.string().meta({ description: 'Its name at the source' }),
  path: z
    .string()
    .meta({ description: 'Empty for the whole repository. A word such as `:public` for one aspect of it' }),
  outcome: z.enum(['failed', 'marked', 'kept']),
  reason: z.string(),
  retry: z.string().nullable().meta({ description: 'A command that tries the file again' }),
  difference: z
    .object({ name: z.string(), is_accepted: z.boolean() })
    .nullable()
    .default(null)
    .meta({ description: 'null: the line is only a remark, and does not stand in the way of the last round' }),
})
export type ImportReportLine = z.output<typeof reportLine>

const openDifferences = z
  .number()
  .optional()
  .meta({ description: 'Differences from the source that nobody has accepted' })

const amounts = z.object({ files: z.number(), bytes: z.number() })

/** What the source held when the plan was made. */
const importSurvey = z.object({
  product: z.string(),
  at: time,
  ...amounts.shape,
  seconds: z.number().meta({ description: 'Estimated duration of the first round' }),
  free_bytes: z.number().nullable().meta({ description: 'null: files are kept in a bucket' }),
  notes: z.array(z.string()),
  repositories: z.array(
    z.object({
      from: z.string(),
      key: z.string().nullable().meta({ description: 'null: it is skipped' }),
      type: z.string(),
      format: z.string(),
      ...amounts.shape,
      notes: z.array(z.string()),
    }),
  ),
})
export type ImportSurvey = z.output<typeof importSurvey>

const importProgress = z.object({
  phase: z.enum(['listing', 'copying']),
  repository: z.string(),
  done: amounts,
  total: amounts.nullable(),
  seconds_left: z.number().nullable(),
})
export type ImportProgress = z.output<typeof importProgress>

const importRound = z.object({
  round: z.number(),
  ended_at: time,
  seconds: z.number(),
  is_last: z.boolean(),
  ...amounts.shape,
  removed: z.number(),
  failed: z.number(),
  differences: openDifferences,
  notes: z
    .array(z.string())
    .optional()
    .meta({ description: 'Repositories that were closed, and rights that were withdrawn or cannot come' }),
})
export type ImportRound = z.output<typeof importRound>

const skippedValidators = z.array(z.object({ repository: z.string(), validators: z.array(z.string()) })).meta({
  description: 'If the plan says `validate: false`: the plugins, `signatures` and `quarantine` that its versions skip',
})
export type SkippedValidators = z.output<typeof skippedValidators>

export const importSummary = z.object({
  name: z.string(),
  address: z.string(),
  state: z.enum(['planning', 'planned', 'copying', 'copied', 'finished', 'stopped', 'failed']),
  error: z.string().nullable(),
  job: z.string().nullable(),
  began_at: time.nullable(),
  next_round_at: time.nullable(),
  progress: importProgress.nullable(),
  rounds: z.array(importRound).meta({ description: 'The last ones, the newest first' }),
  skipped_validators: skippedValidators.default([]),
})
export const importList = z.object({
  items: z.array(importSummary),
  kinds: z
    .array(z.object({ name: z.string(), title: z.string() }))
    .default([])
    .meta({ description: 'The kinds of source' }),
})

export const importShape = importSummary.extend({
  asked: z
    .object({ source: importSource, limits: z.object({ requests: z.number().optional() }).optional() })
    .nullable()
    .default(null)
    .meta({ description: 'What was asked for, if the last job was to make a plan' }),
  plan: z.string().nullable().meta({ description: 'YAML: the plan that waits for a yes, or else the applied one' }),
  survey: importSurvey.nullable(),
  secrets: z
    .array(z.object({ key: z.string(), upstream_url: z.string(), username: z.string().nullable() }))
    .meta({ description: 'Remote repositories whose password or token is still wanted' }),
  repositories: z.array(
    z.object({
      from: z.string(),
      key: z.string(),
      copied: amounts,
      waiting: z.number(),
      failed: z.number(),
      quarantined: z
        .number()
        .default(0)
        .meta({ description: 'Versions that wait in the quarantine of the repository' }),
      problem: z.string().nullable(),
      differences: openDifferences,
    }),
  ),
  differences: z
    .object({
      open: z.number(),
      accepted: z.number(),
      first: z.array(reportLine).meta({ description: 'Some of the open ones. The report has all' }),
    })
    .default({ open: 0, accepted: 0, first: [] })
    .meta({ description: 'What differs from the source, as far as rounds have seen' }),
})
export type ImportStatus = z.output<typeof importShape>

export const importReport = pageOf(reportLine).extend({
  incomplete: z.string().nullable().default(null).meta({ description: 'Why more may differ than the report says' }),
})

export const publishedSince = pageOf(
  z.object({ repository: z.string(), path: z.string(), package: z.string(), version: z.string(), at: time }),
).extend({
  since: time.nullable(),
  export: z.string().nullable().default(null).meta({ description: 'A command that exports these files' }),
})
