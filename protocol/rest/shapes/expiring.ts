/** Reply of REST about credentials that expire. */
import { z } from 'zod'
import { time } from './records.js'

export const expiringList = z.object({
  items: z.array(
    z.object({
      credential: z.string().meta({ description: 'Human-readable kind, such as "Client secret"' }),
      of: z.string().meta({ description: 'The account, identity provider, join key or port that it belongs to' }),
      expires_at: time,
      state: z.enum(['valid', 'due', 'expired']).meta({ description: '`due`: should be renewed soon' }),
    }),
  ),
})
