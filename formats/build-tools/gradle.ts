/** Gradle's HTTP build cache. After one refused write, Gradle stops using the cache for the rest of the build. */

import { constants, gunzipSync } from 'node:zlib'
import type { BuildTool } from '../../protocol/format/build-tool.js'

/** This many compressed bytes hold the file METADATA, and unpack to a megabyte at most. */
const METADATA_BYTES = 1024

export const gradle: BuildTool = {
  name: 'gradle',
  entryAt: (path) =>
    /^[0-9a-f]{32,128}$/.test(path) ? { key: path, isNeverEmpty: true, buildMsIn: executionMs } : undefined,
}

/** An entry is a gzipped tar archive, whose first file lists properties of the task. */
function executionMs(beginning: Uint8Array): number | undefined {
  if (beginning[0] !== 0x1f) return undefined
  try {
    const archive = gunzipSync(beginning.subarray(0, METADATA_BYTES), { finishFlush: constants.Z_SYNC_FLUSH })
    const [, ms] = /^executionTime=(\d{1,12})\r?$/m.exec(archive.toString('latin1', 0, 8192)) ?? []
    return ms === undefined ? undefined : Number(ms)
  } catch {
    return undefined
  }
}
