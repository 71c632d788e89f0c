/** Replies of REST with what the doctor found. */
import { z } from 'zod'
import { time } from './records.js'

export const findingShape = z
  .object({
    check: z.string().meta({ description: 'What was looked at, such as disk, clock or database' }),
    state: z.enum(['failure', 'warning', 'advice', 'ok']).meta({
      description: 'failure: something does not work; warning: something needs attention; advice: a setting is missing',
    }),
    text: z.string(),
    remedy: z.string().nullable().meta({ description: 'What to do' }),
    page: z.string().nullable().meta({ description: 'Path of the page of the console with the details' }),
  })
  .meta({ id: 'DoctorFinding' })

export const doctorShape = z
  .object({
    checked_at: time,
    site: z.string().meta({ description: 'How the links in replies to this request begin' }),
    findings: z.array(findingShape).meta({ description: 'The gravest first' }),
  })
  .meta({ id: 'DoctorReport' })
