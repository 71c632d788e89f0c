/** Reply of REST about the machines that have a file. */
import { z } from 'zod'

export const copiesShape = z
  .object({
    primary: z.boolean(),
    nodes: z.array(z.object({ name: z.string(), site: z.string().nullable() })),
    silent: z.number().meta({ description: 'Connected nodes that did not answer' }),
  })
  .meta({ id: 'Copies' })
