/** Counts the bytes on a line in both directions, by the kernel's counters. */
import type { WideLine } from '../rig/lines.js'
import { pause } from '../rig/until.js'

/** Heartbeats stay below this. */
const QUIET_BYTES_PER_SECOND = 4000
const LONGEST_WAIT_SECONDS = 60

export async function bytesOn(line: WideLine): Promise<number> {
  return (await line.received()) + (await line.sent())
}

/** Returns the counter once the line has been quiet for a second, so that it includes what was still under way. */
export async function bytesOnceQuiet(line: WideLine): Promise<number> {
  let bytes = await bytesOn(line)
  for (let second = 0; second < LONGEST_WAIT_SECONDS; second++) {
    const before = bytes
    await pause(1000)
    bytes = await bytesOn(line)
    if (bytes - before < QUIET_BYTES_PER_SECOND) break
  }
  return bytes
}
