/** Replies of REST about projects. */
import { z } from 'zod'
import { pageOf } from './page.js'
import { time } from './records.js'

const membershipShape = z
  .object({ user: z.string().nullable(), group: z.string().nullable(), role: z.string() })
  .meta({ id: 'Membership' })

export const projectShape = z
  .object({
    key: z.string(),
    name: z.string(),
    description: z.string(),
    members: z.array(membershipShape),
    quota_bytes: z.number().nullable().meta({ description: 'Limit for all repositories of the project together' }),
    used_bytes: z.number().nullable().meta({ description: 'Null in lists' }),
    repositories: z.array(z.string()),
    created_at: time,
  })
  .meta({ id: 'Project' })

export const projectList = pageOf(projectShape)
