/** Headers that tell how old a reply with data from an upstream is. */
import type { UpstreamFreshness } from './freshness.js'

/**
 * RFC 9111 section 5.5 deprecates warnings, but clients that know them show them. `code`: from RFC 7234, unless the format needs another
 * one.
 */
export function ageHeaders(
  { stale, ageSeconds, warning }: UpstreamFreshness = { stale: false },
  code = 110,
): Record<string, string> {
  return {
    ...(ageSeconds === undefined ? {} : { age: String(ageSeconds) }),
    ...(stale ? { warning: warning ? `299 - "${warning}"` : `${code} - "Response is Stale"` } : {}),
  }
}
