/** Converts a time from outside to ISO 8601 in UTC. Returns undefined when it is not a valid time. */
export function isoTime(value: unknown): string | undefined {
  const ms = typeof value === 'string' && value.length < 64 ? Date.parse(value) : Number.NaN
  return Number.isNaN(ms) ? undefined : new Date(ms).toISOString()
}

/** Like `isoTime`, for the date of a version in an upstream's index. Servers that do not know it write the year 1, 1900 or 1970. */
export function plausibleTime(value: unknown): string | undefined {
  const time = isoTime(value)
  return time !== undefined && time >= '1990' ? time : undefined
}
