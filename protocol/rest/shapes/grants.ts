/** Replies of REST about grants. */
import { z } from 'zod'
import { pageOf } from './page.js'
import { actions } from './records.js'

export const effect = z.enum(['allow', 'deny']).meta({
  description:
    'A deny overrides every allow, but does not affect system administrators. For the user "anonymous" it affects only requests without a log-in',
})

/** Said wherever somebody denies something to the user `anonymous`, since that is easily taken for a deny to everybody. */
export const ANONYMOUS_DENY =
  'This stops only visitors without a log-in. Every account keeps what a public repository or a grant allows it.'

export const grantShape = z
  .object({
    id: z.string(),
    user: z.string().nullable(),
    group: z.string().nullable(),
    token: z.string().nullable(),
    repository: z.string(),
    path: z.string(),
    is_exact: z.boolean().default(false).meta({
      description:
        'The path names one file, folder or package, and no other whose name begins alike. Otherwise the grant covers all paths that begin with it',
    }),
    except: z.array(z.string()).default([]).meta({ description: 'The paths that the grant leaves out' }),
    effect,
    role: z.string().nullable(),
    actions: z.array(actions).meta({ description: 'The actions of the role, if the grant names one' }),
    warnings: z.array(z.string()).default([]).meta({ description: 'What the grant names and does not exist (yet)' }),
  })
  .meta({ id: 'Grant' })

export const grantList = pageOf(grantShape)
