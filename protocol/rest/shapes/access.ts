/** Replies of REST about who may do what. */
import { z } from 'zod'
import { pageOf } from './page.js'
import { actions } from './records.js'

export const sourceShape = z
  .object({
    effect: z.enum(['allow', 'deny']),
    actions: z.array(actions),
    path: z.string().meta({ description: 'What paths begin with that it is about; empty is all' }),
    is_exact: z.boolean().default(false).meta({ description: 'The path names one file, folder or package' }),
    except: z.array(z.string()).default([]).meta({ description: 'The paths that it leaves out' }),
    holder: z
      .enum(['administrator', 'everybody', 'user', 'group', 'token'])
      .optional()
      .meta({ description: 'The capacity in which the user has this right' }),
    grant: z.string().nullable().meta({ description: 'Its id' }),
    project: z.string().nullable(),
    role: z.string().nullable(),
    group: z.string().nullable().meta({ description: 'Through which it comes' }),
    reason: z.string().meta({ description: 'One sentence' }),
  })
  .meta({ id: 'AccessSource' })

export const whoShape = z
  .object({
    username: z.string(),
    partly: z.boolean().default(false).meta({ description: 'On some paths only' }),
    reason: z.string(),
    sources: z.array(sourceShape),
  })
  .meta({ id: 'WhoMay' })

export const whatShape = z
  .object({
    repository: z.string(),
    is_cache: z.literal(true).optional().meta({ description: 'The key is that of a build cache' }),
    actions: z
      .array(actions)
      .meta({ description: 'The actions that are allowed on the given path, or on all paths if none was given' }),
    partly: z.array(actions).meta({ description: 'The actions that are allowed on some paths' }),
    sources: z.array(sourceShape),
  })
  .meta({ id: 'WhatOneMay' })

export const whoList = pageOf(whoShape)

export const whatList = pageOf(whatShape).extend({ is_admin: z.boolean(), is_disabled: z.boolean() })
