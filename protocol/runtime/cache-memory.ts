/** Divides the memory that a process has for its caches (CAIRN_CACHE_MEMORY) among them. All sizes are in bytes. */

export interface CacheShares {
  /** Stamps, verdicts and other small results, for all repositories together (memo.ts). */
  memos: number
  /** What is needed to repeat recent replies. */
  replies: number
  /** Rendered indexes. They also borrow what the listings leave unused, and more of them are kept on disk. */
  indexes: number
  /** The listings of upstreams. */
  listings: number
}

const DEFAULT_BYTES = 96 * 1024 * 1024
const LEAST_BYTES = 16 * 1024 * 1024

export function cacheShares(bytes = DEFAULT_BYTES): CacheShares {
  const quarter = Math.floor(Math.max(bytes, LEAST_BYTES) / 4)
  return { memos: quarter, replies: quarter, indexes: quarter, listings: quarter }
}
