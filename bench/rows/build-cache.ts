/** Build caches at real nodes. The README describes the parts, which `CAIRN_BENCH_PARTS` selects. */
import type { Bench, Context, Row } from '../bench.js'
import { cachedBuilds } from '../build-cache/builds.js'
import { cacheMemory } from '../build-cache/memory.js'
import { cacheMisses } from '../build-cache/miss.js'
import { cacheRates } from '../build-cache/rates.js'
import { Rig } from '../rig/rig.js'

export const buildCache: Bench = {
  name: 'build-cache',
  title: 'build caches: hits and writes beside bazel-remote, a miss far from the primary, memory, and real builds',
  run,
}

const PARTS = { rates: cacheRates, miss: cacheMisses, memory: cacheMemory, builds: cachedBuilds }

async function run(context: Context): Promise<Row[]> {
  // The servers of one part end before the next part begins.
  const rig = new Rig()
  context.rig.onClose(() => rig.close())
  const rows: Row[] = []
  for (const [section, measure] of Object.entries(PARTS)) {
    if (process.env.CAIRN_BENCH_PARTS?.split(',').includes(section) === false) continue
    rows.push(...(await measure({ ...context, rig })).map((row) => ({ ...row, section })))
    await rig.close()
  }
  return rows
}
