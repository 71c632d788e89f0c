/** Replies of REST about the space that repositories, packages and versions occupy. */
import { z } from 'zod'
import { pageOf } from './page.js'
import { time } from './records.js'

const bytes = z.number().meta({ description: 'Total size of all files, in bytes' })

const own = z.number().meta({
  description: 'Bytes that deleting this would free. The rest is also used elsewhere, in repositories that you may see',
})

const lastUse = time
  .nullable()
  .meta({ description: 'Time of the last download, exact to an hour; null if none is known' })

export const repositoryUsageShape = z
  .object({
    repository: z.string(),
    files: z.number(),
    bytes,
    stored_bytes: z
      .number()
      .meta({ description: 'Like `bytes`, with files of the same content counted once. Quotas limit this figure' }),
    own_bytes: own,
    grown_bytes: z
      .number()
      .nullable()
      .meta({ description: 'Growth of `stored_bytes` in the last `days` days; null if that is not known' }),
    quota_bytes: z.number().nullable(),
    last_download_at: lastUse,
  })
  .meta({ id: 'RepositoryUsage' })

const packageUsageShape = z
  .object({ package: z.string(), files: z.number(), bytes, own_bytes: own, last_download_at: lastUse })
  .meta({ id: 'PackageUsage' })

const versionUsageShape = z
  .object({ version: z.string(), tags: z.array(z.string()), published_at: time, bytes, own_bytes: own })
  .meta({ id: 'VersionUsage' })

const storeShape = z.object({ bytes: z.number(), at: time }).nullable().meta({
  description:
    'Size of the content store after the last garbage collection, including removed files that can still be restored',
})

export const repositoryUsageList = pageOf(repositoryUsageShape).extend({ store: storeShape })

export const packageUsageList = pageOf(packageUsageShape)

export const versionUsageList = pageOf(versionUsageShape)
