/** Replies of REST about upstreams and their health. */

import { z } from 'zod'
import { FORMER_RULE_NAMES, withFormerSchemas } from './former-names.js'
import { pageOf } from './page.js'
import { time } from './records.js'

export const states = z.enum(['not_asked', 'answers', 'throttled', 'fails', 'paused'])

export const hostShape = z.object({
  url: z.string(),
  state: states.meta({
    description:
      'throttled: it limits some requests; fails: the last request failed, or its answer could not be used; paused: it is asked again at `paused_until`',
  }),
  answered_at: time.nullable().meta({ description: 'Health is known since the start of the primary only' }),
  problem: z.object({ at: time, sentence: z.string() }).nullable().meta({ description: 'The last failure' }),
  failures: z.number().meta({ description: 'In a row' }),
  paused_until: time.nullable(),
  quota_used_until: time.nullable(),
  requests_running: z.number(),
  requests_waiting: z.number(),
  requests_per_second: z.number().nullable().meta({ description: 'The limit that is set, if any' }),
})

export const upstreamShape = z
  .object({
    repository: z.string(),
    format: z.string(),
    has_credentials: z.boolean(),
    other_credentials: z
      .array(z.object({ name: z.string(), url: z.string() }))
      .optional()
      .meta({ description: 'The entries of upstream_other_auth, without their secrets' }),
    ...withFormerSchemas(FORMER_RULE_NAMES, { minimum_age_days: z.number() }),
    blocked: z.number().meta({ description: 'Number of rules that block versions' }),
    hosts: z.array(hostShape).meta({ description: 'The upstream, then its mirrors' }),
  })
  .meta({ id: 'Upstream' })

export const upstreamList = pageOf(upstreamShape)

export const upstreamCheckShape = z.object({
  status: z
    .number()
    .nullable()
    .meta({ description: 'Status of the reply. Many upstreams answer 404 at their own address' }),
  reason: z.string().nullable().meta({ description: 'Why there was no reply' }),
  is_usable: z.boolean().nullable().optional().meta({
    description:
      "Whether Cairn can read the format's entry document there. Null: the upstream has no document that would tell",
  }),
  finding: z.string().optional().meta({ description: 'What was read, or what is wrong' }),
})
