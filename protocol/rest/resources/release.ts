/** Replies of REST about releases, promotions and rollbacks. */
import { z } from 'zod'
import { outcomeFields } from '../shapes/outcome.js'
import { pageOf } from '../shapes/page.js'
import { time } from '../shapes/time.js'
import { conditionKind } from './stage.js'

export const releaseName = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._+-]{0,99}$/, 'must be up to 100 letters, digits and the characters . _ + -')

const releaseSummaryShape = z
  .object({
    name: z.string(),
    stages: z.array(z.string()).meta({ description: 'Where it is, in the order in which it got there' }),
    formats: z.array(z.string()),
    version_count: z.number(),
    bytes: z.number(),
    created_at: time,
    created_by: z.string(),
  })
  .meta({ id: 'ReleaseSummary' })

export const releaseList = pageOf(
  releaseSummaryShape.extend({
    withheld_count: z.number().default(0).meta({
      description:
        'Its versions that clients cannot get, such as blocked ones. What is inside the versions is not examined',
    }),
  }),
)

const stageCheckShape = z.object({
  stage: z.string(),
  conditions: z.array(
    z.object({
      kind: conditionKind,
      state: z.enum(['met', 'unmet', 'unknown']).meta({ description: '`unknown` stops a promotion, too' }),
      sentence: z.string(),
      details: z.array(z.string()),
      ...z.object(outcomeFields).partial().shape,
      unrated: z.number().optional().meta({ description: 'Number of advisories without a severity' }),
      accepted: z
        .boolean()
        .optional()
        .meta({ description: 'An administrator has accepted the gaps for this promotion' }),
    }),
  ),
  problems: z.array(z.string()).meta({ description: 'Other reasons against a promotion' }),
})

export const releaseShape = releaseSummaryShape
  .extend({
    versions: z.array(
      z.object({
        format: z.string(),
        repository: z.string().nullable().meta({ description: 'In the furthest stage in which you may see it' }),
        package: z.string(),
        version: z.string(),
        tags: z.array(z.string()),
        bytes: z.number(),
        files: z
          .array(z.object({ path: z.string(), size: z.number(), sha256: z.string() }))
          .meta({ description: 'Layers and other parts included' }),
        ...outcomeFields,
        findings: z
          .array(z.object({ advisory: z.string().nullable(), severity: z.string(), affected: z.string() }))
          .meta({
            description: 'The most severe ones, at most 20. A block has no advisory, and the severity `blocked`',
          }),
        finding_count: z.number(),
      }),
    ),
    next: z
      .array(
        stageCheckShape.extend({ may_promote: z.boolean(), may_approve: z.boolean(), may_accept_gaps: z.boolean() }),
      )
      .meta({ description: 'The stages that it can enter next' }),
    may_roll_back: z.array(z.string()).meta({ description: 'The stages from which you may take it back' }),
    history: z
      .array(
        z.object({
          action: z.enum(['created', 'approved', 'promoted', 'rolled_back']),
          stage: z.string(),
          by: z.string(),
          at: time,
          accepted: z
            .object({ gaps: z.number(), reason: z.string() })
            .nullable()
            .meta({ description: 'The gaps that an administrator accepted for a promotion' }),
        }),
      )
      .meta({ description: 'Oldest first' }),
  })
  .meta({ id: 'Release' })

export const versionReleasesShape = z
  .object({
    stage: z.string().nullable().meta({ description: 'The stage that the repository belongs to' }),
    releases: z
      .array(releaseSummaryShape)
      .meta({ description: 'Those of the last 200 in the stage that have the version' }),
  })
  .meta({ id: 'VersionReleases' })

const changesShape = z
  .array(z.object({ repository: z.string(), added: z.number(), removed: z.number(), tags_moved: z.number() }))
  .meta({ description: 'Numbers of versions and tags' })

export const promotionShape = stageCheckShape
  .extend({
    release: z.string(),
    outcome: z
      .enum(['promoted', 'already_there', 'possible', 'refused'])
      .meta({ description: 'The last two are the results of a dry run' }),
    changes: changesShape,
  })
  .meta({ id: 'Promotion' })

export const rollbackShape = z
  .object({
    release: z.string(),
    stage: z.string(),
    outcome: z.enum(['rolled_back', 'possible']),
    changes: changesShape,
    remarks: z.array(z.string()).meta({
      description: 'What does not return to its earlier state, and what speaks against the versions that return',
    }),
  })
  .meta({ id: 'Rollback' })
