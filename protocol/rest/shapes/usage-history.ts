/** Replies of REST about sizes and downloads over time, and about the quotas that fill up. */
import { z } from 'zod'
import { forecastShape } from './forecast.js'

const size = z
  .number()
  .nullable()
  .meta({ description: 'Size at the end of the day, or now; null before the first file' })

const dayShape = z.object({
  day: z.iso.date().meta({ description: 'In UTC' }),
  stored_bytes: size,
  downloads: z.number(),
})

const quotaForecastShape = z
  .object({
    kind: z.enum(['repository', 'project']),
    key: z.string(),
    quota_bytes: z.number(),
    used_bytes: z.number(),
    ...forecastShape.shape,
  })
  .meta({ id: 'QuotaForecast' })

export type QuotaForecast = z.output<typeof quotaForecastShape>

export const quotaForecastList = z.object({
  items: z.array(quotaForecastShape),
  total: z.number().meta({ description: 'Number of all quotas' }),
})

export const registryHistoryShape = z
  .object({
    days: z.array(dayShape).meta({ description: 'The oldest first. Deleted repositories are left out' }),
    largest: z
      .array(z.object({ repository: z.string(), stored_bytes: z.array(size) }))
      .meta({ description: 'The largest repositories, with their sizes on the same days' }),
  })
  .meta({ id: 'RegistryHistory' })

export const repositoryHistoryShape = z
  .object({
    days: z
      .array(
        dayShape.extend({ downloads_through_virtual: z.number().meta({ description: 'Not part of `downloads`' }) }),
      )
      .meta({ description: 'The oldest first' }),
    ...forecastShape.omit({ full_at: true }).shape,
    quotas: z
      .array(quotaForecastShape)
      .meta({ description: "Its own quota, and its project's if you may see all repositories of the project" }),
  })
  .meta({ id: 'RepositoryHistory' })
