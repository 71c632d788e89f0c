/** Replies of REST about subscriptions: who is told when something happens. */
import { z } from 'zod'
import { pageOf } from './page.js'
import { time } from './records.js'

export const subscriptionShape = z
  .object({
    id: z.string(),
    owner: z.string(),
    repository: z.string(),
    package: z.string().nullable(),
    events: z.array(z.string()),
    to: z.string().meta({ description: 'me (the owner), group, slack, teams or mattermost' }),
    group: z.string().nullable(),
    host: z.string().nullable().meta({ description: 'The host of a channel. The rest of its address is never shown' }),
    daily_at: z.number().nullable().meta({ description: 'Hour of the daily summary, in UTC; null: at once' }),
    created_at: time,
    may_end: z.boolean(),
    has_left: z.boolean().nullable().meta({ description: 'null: you are no member of its group' }),
    problem: z.string().nullable().meta({ description: 'Why messages do not arrive' }),
    needs_attention: z.boolean().meta({ description: 'The problem lasts' }),
  })
  .meta({ id: 'Subscription' })

export const subscriptionList = pageOf(subscriptionShape).extend({
  event_types: z.array(z.object({ type: z.string(), when: z.string() })),
  mail_problem: z.string().nullable().meta({ description: 'Why no mail can be sent to you' }),
})

export const testMessageShape = z.object({
  sent_to: z.string().meta({ description: 'Your e-mail address, or the host of the channel' }),
})
