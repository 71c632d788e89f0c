/** The key of a cache is written into addresses and settings files, so the commands take only characters that need no escaping. */
import { usageError } from '../exit-code.js'

export function cacheKey(text: string): string {
  if (/^\w[\w.-]{0,127}$/.test(text)) return text
  throw usageError('The key of a cache consists of letters, digits, dots, hyphens and underscores')
}
