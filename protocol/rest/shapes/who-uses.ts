/** The REST replies about the uses of a version and about saved lock files. */

import { z } from 'zod'
import { usingBuildShape } from './builds.js'
import { refusalShape } from './explanation.js'
import { FORMER_UNBLOCK_NAMES, withFormerSchemas } from './former-names.js'
import { outcomeFields } from './outcome.js'
import { pageOf } from './page.js'
import { time } from './records.js'

const version = z.object({ repository: z.string(), format: z.string(), package: z.string(), version: z.string() })
const certain = z.boolean().meta({ description: 'False: the advisory or the requirement does not tell for sure' })
const uses = z.object({ format: z.string(), package: z.string(), version: z.string() })
const dependent = version.extend({ needs: z.string(), range: z.string(), kind: z.string(), is_certain: certain })

export const lockFileShape = z
  .object({
    id: z.string(),
    name: z.string(),
    repository: z.string(),
    owner: z.string(),
    project: z.string().nullable(),
    saved_at: time,
  })
  .meta({ id: 'LockFile' })

export const savedLockFileShape = lockFileShape.extend({
  versions: z.int(),
  unchecked: z.int().meta({ description: 'Entries without a version, and included files. They are left out' }),
})

export const lockFileList = pageOf(lockFileShape)

const moreTags = z.int().default(0).meta({ description: 'The number of further tags, which are left out' })
const container = version.extend({ contains: uses, path: z.string(), is_certain: certain })

export const containersShape = z.object({
  images: z.array(
    container.extend({
      tags: z.array(z.string()).meta({ description: 'Its own, and those of the indexes around it' }),
      more_tags: moreTags,
      platform: z.string().nullable().default(null),
    }),
  ),
  containing_packages: z.array(container).default([]).meta({ description: 'Such as wars, and packages with bundles' }),
})

export const containerList = containersShape.extend({
  has_more: z.boolean(),
  unread: z.int().meta({ description: 'Versions whose contents wait to be read, or were not read whole' }),
})

const examples = (description: string) => z.array(z.string()).meta({ description: `Up to three ${description}` })

export const usedNameShape = z.object({
  format: z.string(),
  package: z.string(),
  likeness: z.enum(['name', 'word', 'part', 'typo']).meta({ description: 'What the text has of the name' }),
  stored_in: examples('repositories that store it'),
  inside: examples('images and packages that contain it'),
  needed_by: examples('packages that depend on it'),
  locked_in: examples('saved lock files that name it'),
})

export const usedNameList = z.object({ items: z.array(usedNameShape), has_more: z.boolean() })

export const whoUsesShape = z
  .object({
    outcome: outcomeFields.outcome.default('unknown'),
    gaps: outcomeFields.gaps.default([]),
    examined: outcomeFields.examined.default(null),
    advisories: z.array(z.object({ id: z.string(), summary: z.string(), severity: z.string() })),
    similar: z
      .array(usedNameShape.extend({ q: z.string().meta({ description: 'The same question about this package' }) }))
      .default([])
      .meta({
        description: 'Up to ten other packages in use whose names resemble the one asked for, the closest first',
      }),
    formats: z.array(z.string()).meta({ description: 'The formats in which something was found, or that were named' }),
    held: z
      .array(
        version.extend({
          is_certain: certain,
          tags: z.array(z.string()).default([]).meta({ description: 'For images' }),
          more_tags: moreTags,
          refusal: refusalShape.nullable(),
          downloads: z.number(),
          downloaded_since: z.string().nullable(),
          downloaded_at: time.nullable(),
          nodes: z.array(z.string()).nullable().meta({ description: 'Nodes that have it. null: they were not asked' }),
        }),
      )
      .meta({ description: 'The matching versions that repositories store' }),
    silent_nodes: z.int().meta({ description: 'Nodes that are away, or did not answer within two seconds' }),
    ...containersShape.shape,
    unread_images: z.int().meta({ description: 'Images that wait to be read, or were not read whole' }),
    unread_packages: z.int().default(0).meta({ description: 'The same for other versions' }),
    dependents: z.array(dependent),
    indirect_dependents: z
      .array(dependent.extend({ through: z.array(uses.omit({ format: true })) }))
      .default([])
      .meta({
        description: '`through` leads down to a direct dependent; `range` and `kind` are about its first entry',
      }),
    builds: z
      .array(usingBuildShape)
      .default([])
      .meta({ description: 'Builds that have it as an input, the newest first' }),
    lock_files: z.array(lockFileShape.extend({ names: uses, is_certain: certain })),
    projects: z.array(z.string()),
    downloaders: z
      .array(
        z.object({
          user: z.string().nullable(),
          address: z.string(),
          package: z.string(),
          version: z.string(),
          count: z.number(),
          downloaded_at: time,
        }),
      )
      .nullable()
      .meta({ description: 'null: that is not recorded, or only administrators and auditors may see it' }),
    blocked_in: z.array(z.string()).meta({ description: 'Repositories with a block for exactly this question' }),
    partly_blocked_in: z
      .array(z.string())
      .default([])
      .meta({ description: 'Repositories that block only some of an index and the images of its platforms' }),
    name_blocked_in: z
      .array(z.string())
      .default([])
      .meta({ description: 'For a question about some versions: repositories that block all versions of the name' }),
    blocked_earlier: z
      .array(z.string())
      .default([])
      .meta({ description: 'Digests of images that were blocked by this tag before it moved, and still are' }),
    can_unblock: z
      .boolean()
      .default(true)
      .meta({ description: 'Unblocking lifts a rule. If not, any block here is that of another index or platform' }),
    block_reach: z
      .object({
        repositories: z.array(z.string()).meta({ description: 'Repositories that are made later inherit it, too' }),
        every_version_of: z.array(z.string()).meta({ description: 'The names whose versions would all be blocked' }),
      })
      .optional()
      .meta({ description: 'What a block of this question would reach' }),
    has_more: z.boolean().meta({ description: 'A list is longer than `limit`' }),
    is_complete: z.boolean().meta({
      description:
        'False while the newest changes are still being read, and if the dependencies of a stored version are not known. `gaps` has everything that the answer may lack',
    }),
  })
  .meta({ id: 'WhoUses' })

export const blockedShape = z.object({
  repositories: z.array(z.string()),
  rule: z.string().optional().meta({ description: 'The id of the rule of the registry' }),
  blocked_images: z
    .array(z.string())
    .optional()
    .meta({ description: 'Digests of the image and its platforms that are blocked now, by this block or another' }),
  unseen_images: z.array(z.string()).optional().meta({
    description: 'Blocked digests that no repository stores. If one is an index, its platforms are not blocked',
  }),
  ...withFormerSchemas(FORMER_UNBLOCK_NAMES, {
    unblocked_images: z.array(z.string()).optional().meta({ description: 'Digests whose last block was lifted' }),
  }),
})
