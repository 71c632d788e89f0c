/** Decides whether clients waited long, and says for what. The cause is not guessed: it is what took most of the time that they waited. */
import { amount } from '../../../protocol/runtime/amount.js'
import type { NodeFigures } from './figures.js'

/** Slow means that half of all reads took this long, or one in twenty did. */
const SLOW_MS = { median: 100, p95: 1000 }
/** Fewer requests allow no judgement. */
const FEWEST_REQUESTS = 20
/** Large files take long everywhere. A site that gets 50 Mbit/s over all its waiting is not slow. */
const FAST_BYTES_PER_MS = 6250

/** Returns sentences, or null for a site that is not slow. `hasFullCache`: one of its nodes evicts files to make room. */
export function slownessOf(figures: NodeFigures | null, hasFullCache: boolean): string | null {
  if (!figures || figures.requests < FEWEST_REQUESTS) return null
  const [median, p95] = [figures.wait_median_ms ?? 0, figures.wait_p95_ms ?? 0]
  const waited = Object.entries(figures.waited_ms).sort(([, a], [, b]) => b - a)
  const allMs = waited.reduce((sum, [, ms]) => sum + ms, 0)
  const [cause, ms] = waited[0] ?? ['', 0]
  if ((median < SLOW_MS.median && p95 < SLOW_MS.p95) || figures.served_bytes >= allMs * FAST_BYTES_PER_MS) return null
  return `${Math.floor((100 * ms) / allMs)} % of the waiting was for ${causeWords(cause, figures, hasFullCache)}`
}

function causeWords(cause: string, figures: NodeFigures, hasFullCache: boolean): string {
  const { round_trip_ms: roundTripMs, hit_rate: hitRate, served_from: bytes, waited_ms: ms } = figures
  const distance = roundTripMs === null ? '' : `, which is ${Math.round(roundTripMs)} ms away`
  const speed = (source: keyof typeof bytes) =>
    `They came at ${amount(Math.round((1000 * bytes[source]) / ms[source]))}/s`
  const hits = `the hit rate was ${Math.floor(100 * (hitRate ?? 0) + 1e-9)} %`
  const remedy = hasFullCache
    ? 'The cache is full, so a larger one should help.'
    : 'A sync policy can fetch them ahead.'
  // The nodes of a site fetch each file once, so those that get it from a neighbour wait for the line too.
  const isPassedOn = figures.line_from.primary + figures.line_from.upstreams >= figures.from_peers_bytes / 2
  switch (cause) {
    case 'primary':
      return `files from the primary${distance}. ${speed(cause)}, and ${hits}. ${remedy}`
    case 'peer':
      return `files ${isPassedOn ? `that other nodes passed on from the primary${distance}` : 'from other nodes'}. ${speed(cause)}, and ${hits}. ${remedy}`
    case 'upstream':
      return `files that the primary had to fetch from an upstream. ${speed(cause)}, and ${hits}.`
    case 'cache':
      return `files in the node’s own cache. ${speed(cause)}, so look at its disk, its processor and the local network.`
    default:
      return `lists of versions and other answers that are no file. A node confirms many of those with the primary${distance}.`
  }
}
