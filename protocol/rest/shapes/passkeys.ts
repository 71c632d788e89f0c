/** Replies of REST about passkeys. */
import { z } from 'zod'
import { time } from './records.js'

const passkeyShape = z
  .object({ id: z.string(), name: z.string(), created_at: time, last_used_at: time.nullable() })
  .meta({ id: 'Passkey' })

export const passkeyList = z.object({ items: z.array(passkeyShape) })
