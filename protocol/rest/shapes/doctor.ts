/** Replies of REST with what the doctor found. */
import { z } from 'zod'
import { findingShape } from '../../process/doctor/finding.js'
import { time } from './records.js'

export const doctorShape = z
  .object({
    checked_at: time,
    site: z.string().meta({ description: 'How the links in replies to this request begin' }),
    findings: z.array(findingShape).meta({ description: 'The gravest first' }),
  })
  .meta({ id: 'DoctorReport' })
