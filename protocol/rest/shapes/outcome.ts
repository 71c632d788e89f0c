/** How every reply says found, clean or unknown (format/outcome.ts). */
import { z } from 'zod'
import { GAP_KINDS } from '../../format/outcome.js'

export const gapList = z.array(z.object({ kind: z.enum(GAP_KINDS), reason: z.string() }))

export const outcomeFields = {
  outcome: z
    .enum(['found', 'clean', 'unknown'])
    .meta({ description: '`unknown`: nothing was found, but there are gaps' }),
  gaps: gapList.meta({ description: 'What could not be examined or decided' }),
  examined: z.string().nullable().meta({ description: 'If it is clean: what was compared with which data' }),
}
