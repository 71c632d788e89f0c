/** Build caches: who reads one, who writes the entries that everybody reads, and which nodes pass them on. */

import { z } from 'zod'
import { cacheUseShape } from '../shapes/cache-use.js'
import { pageOf, pageQuery } from '../shapes/page.js'
import { time } from '../shapes/time.js'
import { type ResourceFields, replyFields } from './field.js'
import type { ListedResource } from './resource.js'

const line = z.string().regex(/^[^\p{Cc}\p{Cs}]{1,500}$/u, 'must be one line of up to 500 characters')
const lines = z.array(line).max(100)

const general = {
  description: {
    type: z
      .string()
      .regex(/^[^\p{Cc}\p{Cs}]{0,1000}$/u, 'must be one line of up to 1000 characters')
      .default(''),
    option: '--description <text>',
    label: 'Description',
    hint: 'What the cache is for',
  },
  public: {
    type: z.boolean().default(false),
    option: '--public',
    label: 'Public',
    hint: 'Everybody may read the protected entries, even without logging in',
    empty: 'reading needs a grant or a role',
  },
  project: {
    type: z.string().min(1).max(63).nullable().optional(),
    option: '--project <key>',
    label: 'Project',
    hint: 'The project whose members have their roles in the cache',
    empty: 'the cache belongs to no project',
    names: 'project',
  },
} as const satisfies ResourceFields

/** These fields decide where protected entries come from. */
const protection = {
  sources: {
    type: lines.default([]),
    option: '--source <url...>',
    label: 'Source repositories',
    hint: 'Source repositories whose protected branches write what everybody reads, such as https://github.com/acme/app or https://github.com/acme/*',
    empty: 'no CI job writes protected entries because of its branch',
  },
  branches: {
    type: lines.default(['main']),
    option: '--branch <name...>',
    label: 'Protected branches',
    hint: 'The protected branches, such as main or release/*. A new cache has main',
  },
  accounts: {
    type: lines.default([]),
    option: '--account <name...>',
    label: 'Accounts',
    hint: 'Accounts that write protected entries whatever they build, for CI systems that do not vouch for a branch',
    empty: 'no account writes protected entries because of its name',
    names: 'user',
  },
  fillers: {
    type: lines.default([]),
    option: '--filler <node...>',
    label: 'Nodes that may fill it',
    hint: 'Nodes whose protected entries other machines accept, by name or id. A node that is added or taken out loses its entries',
    empty: "only the primary's protected entries are shared",
    names: 'node',
  },
} as const satisfies ResourceFields

export const purgeFields = {
  job: {
    type: line.optional(),
    option: '--job <address>',
    hint: "What this CI job has written, by the address of its run's page",
  },
  token: { type: line.optional(), option: '--token <id>', hint: 'What was written with this token' },
  account: { type: line.optional(), option: '--account <name>', hint: 'What this account has written' },
  node: {
    type: line.optional(),
    option: '--node <node>',
    hint: 'What this node has accepted from clients, by name or id. The primary is named primary',
  },
  all: { type: z.boolean().optional(), option: '--all', hint: 'Every entry' },
} as const satisfies ResourceFields

const removalShape = z.object({
  of: z.enum(['job', 'token', 'account', 'node']),
  name: z.string(),
  at: time,
  by: z.string(),
})

const inspected = z.object({
  ...replyFields(protection),
  removals: z.array(removalShape).meta({ description: 'The purges that still count, the oldest first' }),
  warnings: z.array(z.string()).meta({ description: 'Why the settings may not work as intended' }),
})

const shape = z
  .object({ key: z.string(), ...replyFields(general), created_at: time, ...inspected.partial().shape })
  .meta({ id: 'BuildCache', description: 'The optional fields are shown to those who may audit the cache' })

export type ShownCache = z.output<typeof shape>

export const cacheResource = {
  name: 'caches',
  noun: 'build cache',
  path: '/caches',
  key: 'key',
  fields: {
    key: {
      type: z
        .string()
        .regex(
          /^[a-z0-9][a-z0-9._-]{0,62}$/,
          'must be 1 to 63 of a-z, 0-9, ".", "_" and "-", and begin with a letter or digit',
        ),
      label: 'Key',
      hint: 'The name in addresses, grants and scopes. No repository may have the same',
    },
    ...general,
    ...protection,
  },
  shape,
  list: pageOf(shape),
  columns: {
    Key: 'key',
    Public: (cache) => (cache.public ? 'yes' : 'no'),
    Project: 'project',
    Description: 'description',
  },
  access: { read: 'anyone', change: 'administrator' },
  operations: {
    list: { summary: 'Lists the build caches that you may see', query: pageQuery },
    get: 'Shows the settings of a build cache, and its purges',
    create: 'Creates a build cache',
    // The handlers of `update`, `purge` and `use` check the caller's right on the cache.
    update: { summary: 'Changes a build cache. A list replaces the one before', access: 'authenticated' },
    delete: 'Removes a build cache with its entries and its grants',
    purge: {
      summary: 'Removes what one job, token, account or node has written so far, on every machine',
      access: 'authenticated',
      fields: purgeFields,
      reply: z.object({ summary: z.string().meta({ description: 'What is removed, and when' }) }),
      audit: 'purge {purged} from the build cache {key}',
    },
    use: {
      summary: 'Shows the hit rate, the size and the time saved, by tool and by machine',
      route: 'GET /caches/{key}/use',
      access: 'authenticated',
      reply: cacheUseShape,
    },
  },
} as const satisfies ListedResource<ShownCache>
