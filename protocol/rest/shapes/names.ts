/** Reply of REST about names that exist. */
import { z } from 'zod'

export const nameKinds = z.enum(['user', 'group', 'role', 'repository', 'project'])

export const nameList = z.object({
  items: z.array(
    z
      .object({ name: z.string(), title: z.string().meta({ description: 'What else tells what it is; may be empty' }) })
      .meta({ id: 'ExistingName' }),
  ),
})
