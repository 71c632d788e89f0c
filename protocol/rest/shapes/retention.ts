/** Retention rules in REST, and what they remove. */
import { z } from 'zod'
import { pageOf } from './page.js'
import { time } from './records.js'

const MAX_RULES = 100

const glob = z.string().trim().min(1).max(300)

const days = z.number().int().min(1).max(36_500)

export const ruleShape = z
  .strictObject({
    name: z.string().trim().min(1).max(100),
    packages: glob.optional().meta({ description: 'Glob over package names; default: all' }),
    versions: glob.optional().meta({
      description:
        'Versions as in other rules: `*-SNAPSHOT`, `>=1.0 <2`; `tag:pr-*`: those with only such tags; default: all',
    }),
    untagged: z.boolean().optional().meta({ description: 'Only versions that no tag names, such as old images' }),
    keep_newest: z.number().int().min(0).max(1_000_000).default(1).meta({
      description:
        'Each package keeps this many of its highest versions, of those published last, and of those tagged last. Not for plain files',
    }),
    keep_days: days.optional().meta({ description: 'Versions that were published or tagged within this time stay' }),
    keep_downloaded_days: days.optional().meta({ description: 'Versions that were downloaded within this time stay' }),
  })
  .refine(({ keep_newest, keep_days, keep_downloaded_days }) => keep_newest > 0 || keep_days || keep_downloaded_days, {
    message: 'needs a reason to keep a version: keep_newest, keep_days or keep_downloaded_days',
  })
  .meta({ id: 'RetentionRule', description: 'Removes the versions that it concerns and has no reason to keep' })

export const policyShape = z
  .strictObject({
    keep_tags: z
      .array(glob)
      .max(MAX_RULES)
      .default([])
      .meta({ description: 'Globs: versions with such a tag always stay' }),
    keep_packages: z
      .array(glob)
      .max(MAX_RULES)
      .default([])
      .meta({ description: 'Packages that always stay: a glob over names, or name@versions' }),
    rules: z.array(ruleShape).max(MAX_RULES).default([]),
  })
  .meta({ id: 'RetentionPolicy' })

const victimShape = z
  .object({
    package: z.string(),
    version: z.string(),
    tags: z.array(z.string()),
    published_at: time,
    rule: z.string().meta({ description: 'The rule that chose it' }),
    bytes: z
      .number()
      .meta({ description: 'What the content store gets back. Bytes that other packages need do not count' }),
    path: z.string(),
  })
  .meta({ id: 'RetentionVictim' })

const removalShape = z
  .object({
    id: z.string(),
    job: z.string(),
    package: z.string(),
    version: z.string(),
    rule: z.string(),
    bytes: z.number(),
    path: z.string(),
    removed_at: time,
  })
  .meta({ id: 'RetentionRemoval' })

export const victimList = z.object({
  items: z.array(victimShape),
  next: z.string().nullable().meta({ description: 'A page can be short, and even empty, before the last one' }),
  still_looking: z.object({ count: z.number() }).optional().meta({
    description: 'Only with `with_progress`: there is no result yet. `count`: the versions or files taken up so far',
  }),
  silent_nodes: z
    .array(z.object({ node: z.string(), since: time.nullable() }))
    .meta({ description: 'Until they report their downloads, everything that they may serve counts as used' }),
  restore_days: z.number().meta({ description: 'How long removed versions can be restored' }),
})

export const removalList = pageOf(removalShape)

export const restoreJobShape = z.object({ job: z.string().meta({ description: 'Id of the job' }) })
