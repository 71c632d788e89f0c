/** How much of its disk the cache may still use. Some room is left for everything else that a node writes, above all its records. */
import { statfsSync } from 'node:fs'

const LEFT_BYTES = 256 * 1024 * 1024
/** Share of a small disk that stays free. */
const LEFT_SHARE = 1 / 4

/** Returns bytes; negative if others have used the room that was left for them. A disk that does not report its size is not limited. */
export function spareRoom(folder: string): number {
  try {
    const { bavail, blocks, bsize } = statfsSync(folder)
    return bavail * bsize - Math.min(LEFT_BYTES, blocks * bsize * LEFT_SHARE)
  } catch {
    return Number.POSITIVE_INFINITY
  }
}
