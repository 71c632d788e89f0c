/** A forecast of growth in replies of REST, and the words in which the console and the command tell it. */
import { z } from 'zod'
import { time } from './records.js'

/** Older primaries do not say what their forecast rests on. */
export const forecastShape = z.object({
  growth_bytes_per_day: z
    .number()
    .nullable()
    .meta({ description: 'Mean growth of up to 28 whole days; null while fewer than 3 are known' }),
  full_at: time
    .nullable()
    .meta({ description: 'At this growth; null if that is unknown or more than ten years away. Now, if it is full' }),
  basis_days: z.number().optional().meta({ description: 'Number of days that the growth is the mean of' }),
  left_out: z
    .array(z.object({ day: z.iso.date(), days: z.number(), bytes: z.number() }))
    .optional()
    .meta({ description: 'One exceptional rise and one fall that do not count as growth, each with its first day' }),
})

export type Forecast = z.output<typeof forecastShape>

const MONTHS = 'January February March April May June July August September October November December'.split(' ')

/** For example '8 March 2027', in UTC. */
export function dateWords(iso: string): string {
  const date = new Date(iso)
  return `${date.getUTCDate()} ${MONTHS[date.getUTCMonth()]} ${date.getUTCFullYear()}`
}

/** Answers "When is it full?" with a date, or says why there is none. */
export function fullWords({ full_at, growth_bytes_per_day: growth }: Forecast, roomBytes: number): string {
  if (roomBytes <= 0) return 'Full'
  if (full_at !== null) return dateWords(full_at)
  if (growth === null) return 'Too early to tell'
  return growth > 0 ? 'Not within ten years' : 'Not growing'
}

/** Sentences that say what a forecast rests on. `size` writes a number of bytes. */
export function basisWords(
  { growth_bytes_per_day: growth, basis_days: days, left_out = [] }: Omit<Forecast, 'full_at'>,
  size: (bytes: number) => string,
): string {
  const change = (bytes: number) => `${bytes < 0 ? 'a fall' : 'a rise'} of ${size(Math.abs(bytes))}`
  const exceptions = left_out.map(
    (one) => `${change(one.bytes)} ${one.days === 1 ? 'on' : `in ${one.days} days from`} ${dateWords(one.day)}`,
  )
  const without = exceptions.length === 0 ? '' : ` Left out as exceptional: ${exceptions.join(', and ')}.`
  if (growth === null) return `A forecast needs three whole days of history.${without}`
  const trend =
    growth === 0
      ? 'The size stayed the same'
      : `The size ${growth > 0 ? 'grew' : 'fell'} by ${size(Math.abs(growth))} a day`
  return `${trend}${days === undefined ? '' : `, on average over ${days} days`}.${without}`
}
