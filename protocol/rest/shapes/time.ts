/** A point in time in a reply of REST: ISO 8601 in UTC. */
import { z } from 'zod'

export const time = z.string().meta({ format: 'date-time' })
