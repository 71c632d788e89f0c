/** Stages: local repositories, one for each format, that releases enter together, and the conditions for entering. */

import { z } from 'zod'
import { BLOCKING_SEVERITIES } from '../../contract/records/advisories.js'
import type { StageRecord } from '../../contract/records/releases.js'
import { GAP_KINDS } from '../../format/outcome.js'
import { pageOf } from '../shapes/page.js'
import { time } from '../shapes/time.js'
import { type ResourceFields, replyFields } from './field.js'
import type { ListedResource } from './resource.js'
import type { StoredForm } from './stored.js'

export const stageName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,39}$/, 'must be up to 40 lowercase letters, digits and hyphens')
const pluginName = z.string().regex(/^[a-z0-9][a-z0-9._-]{0,62}$/, 'must be the name of a plugin')
const groupName = z.string().regex(/^[^\p{Cc}\p{Cs}]{1,128}$/u, 'must be the name of a group')

/** What a release needs to enter a stage. primary/delivery/releases/conditions.ts checks it. */
const conditions = {
  signed: {
    type: z.boolean().optional(),
    option: '--signed',
    label: 'Demand a signature',
    hint: 'Every version needs a signature that the signature policy accepts',
    empty: 'versions need no signature',
  },
  provenance: {
    type: z.boolean().optional(),
    option: '--provenance',
    label: 'Demand provenance',
    hint: 'Every version needs verified provenance. A plain signature is not enough',
    empty: 'versions need no provenance',
  },
  advisories_from: {
    type: z.enum(BLOCKING_SEVERITIES).nullable().optional(),
    option: '--advisories-from <severity>',
    label: 'Advisories that stop a release',
    hint: 'No advisory of this severity or a higher one may affect a version, its inventory or its pinned dependencies',
    empty: 'advisories are ignored',
  },
  refuse_unrated: {
    type: z.boolean().optional(),
    option: '--refuse-unrated',
    label: 'Refuse unrated advisories',
    hint: 'Advisories without a severity stop a release, too',
    empty: 'unrated advisories are listed, and stop nothing',
  },
  tolerated_gaps: {
    type: z
      .array(z.enum(GAP_KINDS).exclude(['unrated']))
      .max(GAP_KINDS.length)
      .optional(),
    option: '--tolerated-gaps <kinds>',
    label: 'Gaps that do not stop a release',
    hint: 'Kinds of gaps that are only listed: no_source, uncertain, unread, chain_ends',
    empty: 'every gap stops a release, unless an administrator accepts it',
    choices: {
      no_source: 'No source of advisories covers the ecosystem',
      uncertain: 'An advisory may apply',
      unread: 'A file or a layer was not read',
      chain_ends: 'Dependencies are not known',
    },
  },
  validators: {
    type: z.array(pluginName).max(20).optional(),
    option: '--validators <plugins>',
    label: 'Validators',
    hint: 'Plugins that must let every version pass',
    empty: 'no validator is asked',
  },
  approvals: {
    type: z.int().min(0).max(20).optional(),
    option: '--approvals <count>',
    label: 'Approvals',
    hint: 'Number of people who must approve, not counting the creator of the release',
  },
  approvers: {
    type: groupName.nullable().optional(),
    option: '--approvers <group>',
    label: 'Approvers',
    hint: 'The group that approves',
    empty: 'everybody who may publish in the stage can approve',
    names: 'group',
  },
} as const satisfies ResourceFields

/** What the result of a check is about. */
export const conditionKind = z.enum(['signed', 'provenance', 'advisories', 'validator', 'approvals'])

export type ConditionKind = z.output<typeof conditionKind>

const conditionsShape = z.object(replyFields(conditions))

export type StageConditions = StoredForm<z.output<typeof conditionsShape>>

export const NO_CONDITIONS: StageConditions = {
  signed: false,
  provenance: false,
  refuseUnrated: false,
  toleratedGaps: [],
  validators: [],
  approvals: 0,
}

/** A record that is older than a condition lacks it, and does not demand it. */
export function storedConditions(stage: StageRecord): StageConditions {
  return { ...NO_CONDITIONS, ...stage.conditions }
}

export function hasConditions(stage: StageRecord): boolean {
  const { signed, provenance, advisoriesFrom, validators, approvals } = storedConditions(stage)
  return signed || provenance || advisoriesFrom !== undefined || validators.length > 0 || approvals > 0
}

const SEALED = 'Versions enter only by promotion. Nobody can publish there, not even an administrator'

const shape = z
  .object({
    name: z.string(),
    after: z.string().nullable().meta({ description: 'The stage that releases come from' }),
    repositories: z.array(z.object({ key: z.string(), format: z.string() })),
    sealed: z.boolean().meta({ description: SEALED }),
    ...conditionsShape.shape,
    gaps: z
      .array(z.string())
      .meta({ description: 'The ways in which versions reach its clients without meeting the conditions' }),
    release: z
      .string()
      .nullable()
      .meta({ description: 'The release that was promoted last, which a rollback takes back' }),
    created_at: time,
  })
  .meta({ id: 'Stage' })

export type ShownStage = z.output<typeof shape>

export const stageResource = {
  name: 'stages',
  noun: 'stage',
  path: '/stages',
  key: 'name',
  fields: {
    name: { type: stageName, label: 'Name', hint: 'Such as dev, staging or production' },
    after: {
      type: stageName.nullable().optional(),
      option: '--after <stage>',
      hint: 'The stage that releases come from; formats that only it has get a repository with the same settings',
      empty: 'it is a first stage',
    },
    repositories: {
      type: z.array(z.string().min(1).max(200)).max(100).optional(),
      option: '--repositories <keys>',
      label: 'Repositories',
      hint: 'All its local repositories, one for each format. Those that only the stage before has are created',
      names: 'repository',
    },
    sealed: {
      type: z.boolean().optional(),
      option: '--sealed',
      label: 'Sealed',
      hint: SEALED,
      empty: 'versions can also be published there directly',
    },
    ...conditions,
  },
  shape,
  list: pageOf(shape),
  columns: {
    Stage: 'name',
    After: 'after',
    Release: 'release',
    Repositories: ({ repositories }) => repositories.map(({ key }) => key).join(', '),
    Sealed: ({ sealed }) => (sealed ? 'yes' : 'no'),
    Conditions: conditionsOf,
  },
  access: { read: 'authenticated', change: 'administrator' },
  operations: {
    list: 'Lists the stages in their order, each with the release that was promoted last',
    get: 'Returns a stage',
    create: 'Creates a stage, with the conditions for releases that enter it',
    update: 'Changes the repositories, the place or the conditions of a stage',
    delete: 'Removes a stage. Its repositories and the history of its releases stay',
  },
} as const satisfies ListedResource<ShownStage>

/** Such as 'provenance, approvals: 2'; null: the stage has none. */
export function conditionsOf(stage: ShownStage): string | null {
  const { signed, provenance, advisories_from, refuse_unrated, validators, approvals, approvers } = stage
  // A registry of an earlier version does not send this field to the command.
  const { tolerated_gaps: tolerated = [] } = stage
  const phrases = [
    signed && 'signed',
    provenance && 'provenance',
    advisories_from && `no advisory from ${advisories_from}`,
    advisories_from && refuse_unrated && 'no unrated advisory',
    advisories_from && tolerated.length > 0 && `tolerated gaps: ${tolerated.join(' ')}`,
    ...validators,
    approvals > 0 && `approvals: ${approvals}${approvers ? ` by ${approvers}` : ''}`,
  ]
  return phrases.filter(Boolean).join(', ') || null
}
