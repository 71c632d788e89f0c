/** Replies of REST about plugins. */
import { z } from 'zod'
import { pageOf } from './page.js'
import { time } from './records.js'

const described = {
  name: z.string(),
  version: z.string(),
  description: z.string(),
  kinds: z.array(z.enum(['validator', 'integration', 'page'])),
  wants: z.array(z.string()).meta({ description: 'What the plugin sees and may do, in words' }),
  sha256: z.string(),
  origin: z.string().nullable().meta({ description: 'The URL that the code came from' }),
  settings: z.array(
    z.object({
      name: z.string(),
      type: z.enum(['text', 'number', 'boolean', 'list', 'url', 'secret']),
      about: z.string(),
      is_required: z.boolean(),
      is_set: z.boolean(),
      value: z
        .unknown()
        .meta({ description: 'Or the default. Always null for a secret; only administrators see a URL' }),
    }),
  ),
}

export const pluginShape = z
  .object({
    ...described,
    is_enabled: z.boolean(),
    repositories: z.array(z.string()),
    deadline_ms: z.number(),
    when_broken: z.enum(['refuse', 'hold', 'pass']),
    only_reports: z
      .boolean()
      .default(false)
      .meta({ description: 'The validator refuses nothing, and logs what it would' }),
    installed_at: time,
    failing_since: time.nullable(),
    failure: z.string().nullable().meta({ description: 'Why its last run failed' }),
  })
  .meta({ id: 'Plugin' })

export const pluginList = pageOf(pluginShape)

export const pluginPreviewShape = z
  .object({
    ...described,
    installed_version: z.string().nullable().meta({ description: 'The version that this one would replace' }),
    new_wants: z.array(z.string()).meta({ description: 'The wants that the installed version does not have' }),
  })
  .meta({ id: 'PluginPreview' })

export const pluginLogList = pageOf(z.object({ id: z.string(), at: time, is_failure: z.boolean(), text: z.string() }))

/** The result of the job that tries a validator. */
export const pluginTrialShape = z.object({
  versions: z.number(),
  pass: z.number(),
  refuse: z.number(),
  hold: z.number(),
  fail: z.number(),
  is_complete: z.boolean(),
  /** Downloads in the last 30 days of the versions that would not pass. */
  downloads: z.number().default(0),
  findings: z.array(
    z.object({
      repository: z.string(),
      package: z.string(),
      version: z.string(),
      verdict: z.string(),
      reason: z.string(),
      downloads: z.number().default(0),
    }),
  ),
})

export const pluginFactList = z.object({
  items: z.array(z.object({ plugin: z.string(), label: z.string(), value: z.string(), url: z.string().nullable() })),
  is_complete: z.boolean().meta({ description: 'false: a plugin is still at work; ask again' }),
})
