/** One result of a check of the doctor, as REST and the command line show it. */
import { z } from 'zod'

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
