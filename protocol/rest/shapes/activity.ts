/** Replies of REST about recent activity. */
import { z } from 'zod'
import { TRAFFIC_SOURCES } from '../../process/observe/traffic.js'
import { time } from './records.js'

export const trafficList = z.object({
  items: z.array(
    z
      .object({
        hour: time.meta({ description: 'The beginning of the hour' }),
        part: z.enum(['primary', 'node']).meta({ description: 'The kind of machine that answered the clients' }),
        source: z.enum(TRAFFIC_SOURCES).meta({ description: 'The value of the X-Cairn-Source header' }),
        files: z.number(),
        bytes: z.number(),
      })
      .meta({ id: 'HourOfTraffic' }),
  ),
})

export const publishList = z.object({
  items: z.array(
    z
      .object({
        repository: z.string(),
        format: z.string(),
        package: z.string(),
        title: z.string().meta({ description: 'The name as its author wrote it' }),
        version: z.string(),
        published_at: time,
        published_by: z.string().nullable(),
        review: z
          .enum(['held', 'rejected'])
          .optional()
          .meta({ description: 'Set if the version is quarantined (`held`), or was rejected' }),
      })
      .meta({ id: 'RecentPublish' }),
  ),
})

export const popularList = z.object({
  items: z.array(
    z
      .object({
        repository: z.string(),
        format: z.string(),
        package: z.string(),
        title: z.string().meta({ description: 'The name as its author wrote it' }),
        description: z.string().nullable(),
        downloads: z.number(),
      })
      .meta({ id: 'PopularPackage' }),
  ),
})
