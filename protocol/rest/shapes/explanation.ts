/** Reply of REST that explains whether somebody can get a package. */
import { z } from 'zod'
import { REFUSING } from '../../format/reason.js'
import { time } from './records.js'

export const rule = z.enum(['access', ...REFUSING])

export const refusalShape = z.object({
  rule: rule.exclude(['access']),
  reason: z.string().meta({ description: 'One sentence' }),
  until: time.nullable().meta({ description: 'When the version reaches the minimum age' }),
})

export const memberShape = z
  .object({
    key: z.string(),
    repo_type: z.enum(['local', 'remote']),
    state: z.enum(['known', 'unknown', 'not_asked', 'unavailable']).meta({
      description: 'not_asked: another member answers for the name, or a rule or your rights are in the way',
    }),
    allowed: z.boolean().meta({ description: 'Would it give it out' }),
    rule: rule.nullable().meta({ description: 'What forbids it' }),
    reason: z.string(),
    until: time.nullable().meta({ description: 'When the version reaches the minimum age' }),
    versions: z.number().nullable().meta({ description: 'How many of the package may be used' }),
    age_seconds: z.number().nullable().meta({ description: 'Since the upstream last said so; null: not known here' }),
    stale: z
      .boolean()
      .meta({ description: 'It should have been looked at again, and the upstream could not be asked' }),
    files: z.number().nullable().meta({ description: 'The number of files of the version' }),
    files_held: z.number().nullable().meta({ description: 'Those whose bytes are on this machine' }),
  })
  .meta({ id: 'ExplanationOfMember' })

export const explanationShape = z
  .object({
    repository: z.string(),
    package: z.string(),
    version: z.string().nullable(),
    found: z.boolean(),
    allowed: z.boolean(),
    rule: rule.nullable(),
    reason: z.string().meta({ description: 'One sentence' }),
    served_by: z.string().nullable().meta({ description: 'The member that gives it out' }),
    newest_refused: refusalShape
      .extend({ version: z.string() })
      .nullable()
      .meta({ description: 'The newest version, if no version was named, and rules refuse the newest one alone' }),
    members: z.array(memberShape).meta({ description: 'The members that you may see, in order' }),
    settings_changed_at: time
      .nullable()
      .meta({ description: 'When the repository whose rule decides was last configured; null if no rule decides' }),
    settings_changed_by: z.string().nullable().meta({ description: 'Shown to those who may audit that repository' }),
  })
  .meta({ id: 'Explanation' })
