/** Rules in REST: those that are in force, with their origin, new ones, and what rules refuse or would refuse. */
import { z } from 'zod'
import { BLOCKING_SEVERITIES } from '../../contract/records/advisories.js'
import { STOPPING } from '../../registry/rules/refusal-tally.js'
import { gapList, outcomeFields } from './outcome.js'
import { pageOf } from './page.js'
import { time } from './records.js'
import { blockFields, MAX_RULES, ruleGlob } from './rule-fields.js'

/** In the order in which lists show them. */
export const RULE_KINDS = [
  'freeze',
  'block',
  'advisories',
  'minimum_age',
  'minimum_age_exception',
  'reserved_name',
  'quarantine',
  'signatures',
  'plugin',
] as const

const originShape = z.object({
  kind: z.enum(['registry', 'project', 'repository', 'member', 'source']).meta({
    description: 'member: a member of the virtual repository. source: the repository that the snapshot was taken of',
  }),
  key: z.string().nullable().meta({ description: 'The key of the project or repository' }),
})

const gaps = gapList.meta({ description: 'What the rule cannot examine' })

export const ruleShape = z
  .object({
    id: z.string().nullable().meta({ description: 'null: the rule is a setting, which is changed at its origin' }),
    kind: z.enum(RULE_KINDS),
    sentence: z.string().meta({ description: 'What the rule does, or would do if it were enforced' }),
    only_reports: z.boolean().meta({ description: 'The rule refuses nothing' }),
    origin: originShape,
    repositories: z.array(z.string()).meta({ description: 'The keys of the repositories where it applies' }),
    gaps,
    format: z.string().optional().meta({ description: 'The only format that the rule applies to' }),
    block: z.object(blockFields).optional(),
    name: z.string().optional().meta({ description: 'The reserved name, or the name of the plugin' }),
    days: z.number().optional(),
    exceptions: z.array(z.string()).optional(),
    block_from: z.enum(BLOCKING_SEVERITIES).optional(),
  })
  .meta({ id: 'Rule' })

export const ruleList = z.object({ items: z.array(ruleShape) }).meta({ id: 'RuleList' })

export type RuleInForce = z.output<typeof ruleShape>
export type RuleOrigin = RuleInForce['origin']

const key = z.string().min(1).max(64)
const repository = key.optional().meta({ description: 'The repository that has the rule. Default: the registry' })
const only_reports = z.boolean().default(false).meta({ description: 'The rule refuses nothing until it is enforced' })
const holder = {
  repository,
  project: key.optional().meta({ description: 'The project whose repositories inherit the rule' }),
  format: key.optional().meta({ description: 'Needed for names and versions, unless a repository has the rule' }),
  only_reports,
}

export const newBlock = z.strictObject({
  ...holder,
  ...blockFields,
  platforms: z
    .array(z.string().regex(/^sha\d+:\w{64,128}$/, 'must be a digest'))
    .max(200)
    .optional()
    .meta({ description: 'For an image index: the digests of its platforms, which are blocked with it' }),
})

export const newBlockList = z.strictObject({
  ...holder,
  blocks: z.array(z.strictObject(blockFields)).min(1).max(MAX_RULES),
})

export type NewBlockList = z.output<typeof newBlockList>

export const addedBlocks = z.object({
  ids: z.array(z.string()).meta({ description: 'The ids of the rules, in the order of the blocks' }),
  only_reports: ruleShape.shape.only_reports,
  repositories: ruleShape.shape.repositories,
})

export const newReservedName = z.strictObject({ ...holder, name: ruleGlob })

export const newMinimumAge = z.strictObject({
  repository,
  only_reports,
  days: z.int().min(1).max(3650),
  exceptions: z.array(ruleGlob).max(MAX_RULES).default([]).meta({ description: 'They are added to the existing ones' }),
})

export const newThreshold = z.strictObject({ only_reports, block_from: z.enum(BLOCKING_SEVERITIES) })

export type NewRule =
  | ({ kind: 'block' } & z.output<typeof newBlock>)
  | ({ kind: 'reserved_name' } & z.output<typeof newReservedName>)
  | ({ kind: 'minimum_age' } & z.output<typeof newMinimumAge>)
  | ({ kind: 'advisories' } & z.output<typeof newThreshold>)

const reportedShape = z.object({
  repository: z.string(),
  package: z.string(),
  version: z.string(),
  reason: z.string(),
  downloads: z.number().meta({ description: 'Downloads of all its files' }),
  last_at: time,
})

export const ruleReportShape = z
  .object({
    rule: ruleShape,
    outcome: outcomeFields.outcome,
    examined: z.string(),
    gaps,
    total: z.number().meta({ description: 'The number of versions that the rule would have refused' }),
    items: z.array(reportedShape).meta({ description: 'Up to 500 of them, the last download first' }),
    unknown_licences: z.array(reportedShape).meta({ description: 'Versions that a licence block could not examine' }),
    limits: z.array(z.string()).meta({ description: 'What the counts of downloads cannot see' }),
  })
  .meta({ id: 'RuleReport' })

export type RuleReport = z.output<typeof ruleReportShape>
export type ReportedVersion = z.output<typeof reportedShape>

export const refusalList = pageOf(
  z.object({
    rule: z.enum(STOPPING),
    repository: z.string().meta({ description: 'The one that clients asked' }),
    package: z.string(),
    version: z.string().meta({ description: 'Empty if all versions were refused' }),
    count: z.number(),
    last_at: time,
  }),
)
