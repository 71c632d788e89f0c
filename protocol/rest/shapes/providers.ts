/** Replies of REST about identity providers. */
import { z } from 'zod'
import { time } from './records.js'

export const settings = z.record(z.string().max(64), z.unknown())

export const providerShape = z
  .object({
    key: z.string(),
    kind: z.string(),
    title: z.string(),
    enabled: z.boolean(),
    settings: settings.meta({ description: 'Without secrets' }),
  })
  .meta({ id: 'IdentityProvider' })

const linkedShape = z
  .object({ subject: z.string(), username: z.string(), last_at: time })
  .meta({ id: 'LinkedIdentity' })

export const providerList = z.object({ items: z.array(providerShape) })

export const providerTestShape = z.object({
  works: z.boolean(),
  reason: z.string().nullable(),
  identity: z
    .object({
      subject: z.string(),
      name: z.string(),
      email: z.string(),
      groups: z.array(z.string()).nullable().meta({ description: 'Group names as the provider reports them' }),
    })
    .nullable(),
})

export const providerSyncShape = z.object({
  accounts: z.number().int(),
  deactivated: z.array(z.string()),
  reactivated: z.array(z.string()),
  kept: z
    .array(z.string())
    .meta({ description: 'Missing at the provider, but kept because no other administrator would remain' }),
})

export const linkedIdentityList = z.object({ items: z.array(linkedShape) })
