/** Replies of REST about how many stored versions have findings of each severity, and which versions these are. */
import { z } from 'zod'
import { refusalShape } from './explanation.js'
import { pageOf } from './page.js'
import { time } from './records.js'
import { COUNTED_SEVERITIES } from './severity-words.js'

export const countedSeverityShape = z
  .enum(COUNTED_SEVERITIES)
  .meta({ description: 'unexamined: nothing was found, but not everything could be examined' })

const counts = z
  .record(countedSeverityShape, z.int())
  .meta({ description: 'Each stored version counts once, under the worst advisory about it or a package inside it' })

export const severityCountsShape = z
  .object({
    counts: counts.nullable().meta({ description: 'Null until the first count has ended' }),
    counted_at: time.nullable(),
    is_current: z.boolean().meta({ description: 'False: something has changed since the count' }),
    left_out: z.array(z.string()).meta({ description: 'Repositories that you may see only in part are not counted' }),
    days: z
      .array(z.object({ day: z.iso.date(), counts }))
      .meta({ description: 'The last count of each of the last 90 days (UTC). A day without a count is absent' }),
  })
  .meta({ id: 'SeverityCounts' })

const countedVersionShape = z
  .object({
    repository: z.string(),
    format: z.string(),
    package: z.string(),
    version: z.string(),
    tags: z.array(z.string()).meta({ description: 'For an image: its own, and those of the indexes around it' }),
    platform: z.string().nullable(),
    advisory: z.string().nullable().meta({ description: 'One of its worst advisories' }),
    inside: z.string().nullable().meta({ description: 'The affected package, if it is inside the version' }),
    reason: z.string().nullable().meta({ description: 'Why it was not examined' }),
    refusal: refusalShape.nullable().meta({ description: 'Null: clients get it' }),
  })
  .meta({ id: 'CountedVersion' })

export const countedVersionList = pageOf(countedVersionShape).extend({
  repositories: z
    .array(z.object({ repository: z.string(), versions: z.int(), reason: z.string() }))
    .meta({ description: 'For unexamined: repositories that are not covered at all. Their versions are not listed' }),
})
