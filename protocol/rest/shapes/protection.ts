/** Replies of REST about protection as a whole: the guards, and what waits for a person. */
import { z } from 'zod'
import { gapList } from './outcome.js'
import { time } from './records.js'

/** In the order of the overview. */
export const GUARDS = [
  'malware',
  'vulnerabilities',
  'minimum_age',
  'emergency_stop',
  'blocks',
  'reserved_names',
  'inventory',
  'quarantine',
  'signatures',
  'plugins',
  'imports',
  'stages',
] as const

const page = z.string().meta({ description: 'Path of the page of the console where this is changed' })

const guardShape = z
  .object({
    guard: z.enum(GUARDS),
    title: z.string(),
    state: z.enum(['on', 'reports', 'off']).meta({ description: 'reports: the guard looks, but refuses nothing' }),
    summary: z.string().meta({ description: 'One sentence that says what the guard does at the moment' }),
    repositories: z.array(z.string()).meta({ description: 'The keys of the repositories where the guard applies' }),
    stopped: z
      .array(z.object({ repository: z.string(), what: z.string(), at: time }))
      .meta({ description: 'The last versions that the guard stopped, the newest first' }),
    gaps: z.array(z.object({ reason: z.string(), page })).meta({ description: 'What the guard does not cover' }),
    page,
    observed: z
      .array(
        z.object({
          repository: z.string(),
          judged: z.number().meta({ description: 'Versions for which the guard had what it needs' }),
          passed_without_data: z
            .number()
            .meta({ description: 'Versions that passed for lack of a date, of advisories or the like' }),
        }),
      )
      .optional()
      .meta({
        description: 'The stored versions of each repository. For plugins: their runs since the start of the primary',
      }),
  })
  .meta({ id: 'Guard' })

export const guardList = z.object({ items: z.array(guardShape) }).meta({ id: 'GuardList' })

export type GuardRow = z.input<typeof guardShape>

/** In the order of the inbox. */
export const INBOX_KINDS = ['malware', 'emergency_stop', 'quarantine', 'approval'] as const

const inboxItemShape = z
  .object({
    kind: z.enum(INBOX_KINDS),
    text: z.string(),
    since: time.nullable(),
    page,
    advisory: z.string().optional().meta({ description: 'For malware that was found: the id of its advisory' }),
    served: z
      .array(
        z.object({
          repository: z.string(),
          format: z.string(),
          package: z.string(),
          version: z.string(),
          label: z.string(),
        }),
      )
      .optional()
      .meta({
        description: 'The images and packages with that malware inside that clients still get, as a block names them',
      }),
  })
  .meta({ id: 'InboxItem' })

export const inboxList = z.object({ items: z.array(inboxItemShape) }).meta({ id: 'Inbox' })

export type InboxItem = z.input<typeof inboxItemShape>

export const protectionStartShape = z
  .object({ done: z.array(z.string()).meta({ description: 'A sentence for everything that was set, or kept' }) })
  .meta({ id: 'ProtectionStart' })

export const unreadList = z
  .object({
    items: z.array(z.object({ package: z.string(), version: z.string(), gaps: gapList })),
    has_more: z.boolean(),
  })
  .meta({ id: 'UnreadVersions' })
