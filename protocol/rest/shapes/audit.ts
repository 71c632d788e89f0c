/** Replies of REST about the audit trail. */
import { z } from 'zod'
import { pageOf } from './page.js'
import { time } from './records.js'

export const auditShape = z
  .object({
    id: z.number(),
    at: time,
    username: z.string(),
    action: z.string(),
    subject: z.string(),
    outcome: z.string().meta({ description: '"ok", or the code of the error' }),
    request_id: z.string(),
    remote: z.string(),
    detail: z.record(z.string(), z.unknown()),
    sentence: z.string().meta({ description: 'The entry in words' }),
  })
  .meta({ id: 'AuditEntry' })

export const auditList = pageOf(auditShape).extend({
  searched_back_to: z.string().optional().meta({ description: 'With `partial`: older rows are not searched yet' }),
})

export const auditCheckShape = z.object({
  rows: z.number(),
  hash: z.string(),
  broken: z.string().nullable().meta({ description: 'The first problem found; null if the chain is intact' }),
})
