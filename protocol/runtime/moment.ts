/**
 * Reads the times that people type: ISO 8601, with or without seconds, with a `T` or a space. A time without a zone is UTC, and a day alone
 * is its beginning. Everything else is refused, since a misread time can cost what was published after it.
 */
import { RegistryError } from './errors.js'

const SHAPE = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:[.,]\d{1,9})?)?) ?(?:Z|([+-]\d\d)(?::?(\d\d))?)?)?$/i
export const EXPECTED_TIME = 'a time such as 2026-12-22T14:30:00Z'

/** Returns ISO 8601 in UTC. Throws `invalid`. `name`: what the time was given for, such as `--to-time`. */
export function readMoment(text: string, name: string): string {
  const moment = momentIn(text)
  if (moment !== undefined) return moment
  throw new RegistryError('invalid', `${name} takes ${EXPECTED_TIME}, not ${text}`, { code: 'usage' })
}

/** Returns ISO 8601 in UTC. undefined: it is no time. */
export function momentIn(text: string): string | undefined {
  const [, day = '', clock = '00:00', hours = '+00', minutes = '00'] = SHAPE.exec(text.trim()) ?? []
  const ms = Date.parse(`${day}T${clock.replace(',', '.')}${hours}:${minutes}`)
  // JavaScript takes 30 February for 2 March.
  const isDay = !Number.isNaN(ms) && new Date(`${day}T00:00Z`).toISOString().startsWith(day)
  return isDay ? new Date(ms).toISOString() : undefined
}
