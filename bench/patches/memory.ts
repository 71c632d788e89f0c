/** The peak memory of the primary while it makes the patch for a large layer, and of the node while it applies that patch. */
import { stat, writeFile } from 'node:fs/promises'
import type { Row } from '../bench.js'
import { untilIdle } from '../rig/fleet-state.js'
import { memory } from '../rig/proc.js'
import { FASTEST_MBIT, figuresOf, THIN_MBIT } from './far-offices.js'
import { largeLayer } from './large-layer.js'
import type { PatchSetup } from './setup.js'

const MIB = 1_048_576
/** Writing this to /proc/PID/clear_refs resets the peak of a process to its current memory. */
const RESET_PEAK = '5'
/** A patch leaves the pieces with changed files to the line. */
const LEAST_REBUILT = 0.9

export async function layerMemory({ offices, tag, inputs, quick, full, say }: PatchSetup): Promise<Row[]> {
  const mebibytes = full ? 2048 : quick ? 32 : 256
  const [base, layer] = await Promise.all([
    largeLayer(inputs, mebibytes * MIB, 0),
    largeLayer(inputs, mebibytes * MIB, 1),
  ])
  const node = await offices.addNode(FASTEST_MBIT)
  await tag.push([base])
  await tag.pull(node)
  await tag.push([layer])
  say('the node has the base')
  // The memory that the transfers so far have left behind must not count as idle.
  await offices.primary.process.stop()
  await offices.restart()
  await node.restart({ CAIRN_DOWNLOAD_RATE: String((THIN_MBIT * 1e6) / 8) })
  const pids = { primary: offices.primary.process.pid, node: node.process.pid }
  await untilIdle(Object.values(pids))
  const ends = await Promise.all(
    Object.entries(pids).map(async ([name, pid]) => {
      await writeFile(`/proc/${pid}/clear_refs`, RESET_PEAK)
      return { name, pid, idle: (await memory(pid)).rss }
    }),
  )
  const cost = await tag.pull(node)
  const { size } = await stat(layer)
  if (cost.rebuilt < size * LEAST_REBUILT)
    throw new Error(`the node rebuilt only ${cost.rebuilt} of ${size} bytes from a patch`)
  return Promise.all(
    ends.map(
      async ({ name, pid, idle }): Promise<Row> => ({
        what: `a gzip layer of ${mebibytes} MiB crosses as a patch: peak memory of the ${name} above idle`,
        value: ((await memory(pid)).peak - idle) / MIB,
        unit: 'MiB',
        must: { be: 'at most', value: 256 },
        raw: { 'idle, MiB': [idle / MIB], ...figuresOf([cost]) },
        notes: [],
      }),
    ),
  )
}
