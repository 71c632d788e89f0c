/** Stages: local repositories, one for each format, that releases enter together, and the conditions for entering. */

import { z } from 'zod'
import { BLOCKING_SEVERITIES } from '../advisories/records.js'
import { pageOf } from '../api/page.js'
import { time } from '../api/time.js'
import { type ResourceFields, replyFields } from './field.js'
import type { StageRecord } from './release-records.js'
import type { ListedResource } from './resource.js'
import type { StoredForm } from './stored.js'

export const stageName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,39}$/, 'must be up to 40 lowercase letters, digits and hyphens')
const pluginName = z.string().regex(/^[a-z0-9][a-z0-9._-]{0,62}$/, 'must be the name of a plugin')
const groupName = z.string().regex(/^[^\p{Cc}\p{Cs}]{1,128}$/u, 'must be the name of a group')

/** What a release needs to enter a stage. primary/delivery/releases/conditions.ts checks it. */
const conditions = {
  provenance: {
    type: z.boolean().optional(),
    option: '--provenance',
    label: 'Demand provenance',
    hint: 'Every version needs verified provenance',
    empty: 'versions need no provenance',
  },
  advisories_from: {
    type: z.enum(BLOCKING_SEVERITIES).nullable().optional(),
    option: '--advisories-from <severity>',
    label: 'Advisories that stop a release',
    hint: 'No advisory of this severity or a higher one may affect a version, or a package in an image',
    empty: 'advisories are ignored',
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
export const conditionKind = z.enum(['provenance', 'advisories', 'validator', 'approvals'])

export type ConditionKind = z.output<typeof conditionKind>

const conditionsShape = z.object(replyFields(conditions))

export type StageConditions = StoredForm<z.output<typeof conditionsShape>>

export const NO_CONDITIONS: StageConditions = { provenance: false, validators: [], approvals: 0 }

/** A record that is older than a condition lacks it, and does not demand it. */
export function storedConditions(stage: StageRecord): StageConditions {
  return { ...NO_CONDITIONS, ...stage.conditions }
}

export function hasConditions(stage: StageRecord): boolean {
  const { provenance, advisoriesFrom, validators, approvals } = storedConditions(stage)
  return provenance || advisoriesFrom !== undefined || validators.length > 0 || approvals > 0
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

function conditionsOf({ provenance, advisories_from, validators, approvals, approvers }: ShownStage): string | null {
  const phrases = [
    provenance && 'provenance',
    advisories_from && `no advisory from ${advisories_from}`,
    ...validators,
    approvals > 0 && `approvals: ${approvals}${approvers ? ` by ${approvers}` : ''}`,
  ]
  return phrases.filter(Boolean).join(', ') || null
}
