/** Build records in REST: what a build reports, and what readers get. */

import { z } from 'zod'
import { BUILD_FACTS } from '../../contract/records/workload.js'
import { LONGEST_FACT } from '../../contract/wire/build-step.js'
import { FORMER_BUILD_NAMES, withFormerSchemas } from './former-names.js'
import { pageOf } from './page.js'
import { time, typedMoment } from './records.js'

const text = (longest: number) =>
  z
    .string()
    .max(longest)
    .regex(/^[^\0]*$/, 'must not hold NUL')
const reported = (description: string) => text(LONGEST_FACT).optional().meta({ description })
const namedVersion = z.strictObject({
  repository: text(64),
  package: text(1024).min(1),
  version: text(512).default(''),
})
const namedFile = z.strictObject({
  repository: text(64),
  path: text(1024).min(1),
  sha256: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .optional(),
})

export const buildReport = z.strictObject({
  system: reported('The CI system'),
  name: reported('The pipeline'),
  number: reported('The run. Your reports with the same name, number and url add to one record'),
  url: reported('The page of the run. Credentials and the query are removed'),
  source: reported('The source repository'),
  commit: reported('The commit that was built'),
  ref: reported('Its branch or tag'),
  step: z
    .strictObject({
      id: z.uuid().meta({ description: 'Random. Reports with the same id are parts of one step' }),
      name: z
        .string()
        .regex(/^\P{C}{1,200}$/u)
        .optional(),
      started_at: typedMoment.optional(),
      ended_at: typedMoment.optional(),
      exit_code: z.int().optional(),
    })
    .optional(),
  inputs: z
    .array(z.union([namedFile, namedVersion]))
    .max(1000)
    .default([]),
  outputs: z.array(namedVersion).max(1000).default([]).meta({ description: 'Only versions that you have published' }),
})

export const recordedBuildShape = z.object({
  id: z.string(),
  inputs: z.int().meta({ description: 'Files and versions that this report has named' }),
  outputs: z.int(),
  left_out: z.int().meta({ description: 'Entries that are not known here, or for which the record has no room' }),
})

const version = z.object({
  repository: z.string(),
  format: z.string(),
  package: z.string(),
  version: z.string().meta({ description: 'An image has its digest here' }),
})
const fact = z.string().nullable()

export const buildShape = z
  .object({
    id: z.string(),
    system: fact,
    name: fact,
    number: fact,
    url: fact,
    source: fact,
    commit: fact,
    ref: fact,
    verified: z
      .array(z.enum(BUILD_FACTS))
      .meta({ description: 'The facts that a signed token of `issuer` has stated. The others were only reported' }),
    issuer: z.string().nullable(),
    owner: z.string(),
    started_at: time,
    ended_at: time.nullable(),
    exit_code: z
      .int()
      .nullable()
      .meta({ description: 'The exit code of the last step that failed, else 0. null: none was reported' }),
    outputs: z.array(version).meta({ description: 'The first of its output versions' }),
    output_versions: z.int(),
  })
  .meta({ id: 'Build' })

export const buildDetailsShape = buildShape.extend({
  steps: z.array(
    z.object({ name: fact, started_at: time.nullable(), ended_at: time.nullable(), exit_code: z.int().nullable() }),
  ),
  left_out: z
    .int()
    .nullable()
    .meta({ description: 'The same number as in the reply to a report. null: you may not see it' }),
})

export const buildInputShape = version.extend({ path: fact, sha256: fact })
const buildOutputShape = buildInputShape.extend({
  is_verified: z.boolean().meta({ description: 'False: its publisher named the build only after the publish' }),
})

export const buildList = pageOf(buildShape)
export const buildInputList = pageOf(buildInputShape)
export const buildOutputList = pageOf(buildOutputShape)

export const versionBuildsShape = z.object({
  built_by: z.array(buildShape),
  used_by: z.array(buildShape).meta({ description: 'The newest first' }),
  next: z.string().nullable().meta({ description: 'The `after` of the next page of `used_by`' }),
  has_more: z.boolean().meta({ description: 'Whether `next` is set' }),
})

export const usingBuildShape = buildShape.extend(
  withFormerSchemas(FORMER_BUILD_NAMES, {
    inputs: z
      .array(version.extend({ is_certain: z.boolean() }))
      .meta({ description: 'Only the inputs that the question is about' }),
  }),
)
