/** Resident memory of a node with a million entries: after they were written, and after a restart. */
import { ALLOCATOR } from '../../deploy/allocator.js'
import type { Context, Row } from '../bench.js'
import { entryMaker } from '../load/cache-entries.js'
import { PROGRAM } from '../rig/cairn.js'
import { office } from '../rig/office.js'
import { memory } from '../rig/proc.js'
import { get } from '../rig/rest.js'
import { serve } from '../rig/served.js'
import { pause, until } from '../rig/until.js'
import { createCache, newSeries, nodeOf, sendEntries, usedBytes } from './setup.js'

const MIB = 1024 ** 2
const ENTRY_BYTES = 100
const SOME = 5000
/** V8 returns the garbage of a start only after a quiet while. Until then, the idle figure is too high. */
const REST_MS = 15_000

export async function cacheMemory({ rig, quick, say }: Context): Promise<Row[]> {
  const fleet = await office(rig, { nodes: 1 })
  const node = nodeOf(fleet, 0)
  const address = (await createCache(fleet, [])).at(node)
  const atRest = async () => {
    await pause(REST_MS)
    return (await memory(node.process.pid)).rss
  }
  const neverUsed = await atRest()
  const few = newSeries(SOME, ENTRY_BYTES)
  await sendEntries(address, 'write', few)
  await sendEntries(address, 'compare', few)
  const idle = await atRest()
  const series = newSeries(quick ? 100_000 : 1_000_000, ENTRY_BYTES)
  const entries = `${series.entries.toLocaleString('en-US')} entries`
  const row = async (when: string, pid: number, more: Record<string, number[]>): Promise<Row> => {
    const { rss, peak } = await memory(pid)
    return {
      what: `memory of a node above idle with ${entries}, ${when}`,
      value: (rss - idle) / MIB,
      unit: 'MiB',
      must: { be: 'at most', value: 96 },
      raw: {
        'idle MiB': [idle / MIB],
        'MiB above the node that was never used': [(rss - neverUsed) / MIB],
        'peak MiB above idle': [(peak - idle) / MIB],
        ...more,
      },
      notes: [
        `Idle is the same node after ${SOME} writes and ${SOME} hits, and a rest. An entry has ${ENTRY_BYTES} bytes.`,
      ],
    }
  }

  say(`writing ${entries}`)
  const { requests, seconds } = await sendEntries(address, 'write', series)
  const stored = await usedBytes(node)
  const facts = { 'writes/s': [requests / seconds], 'MiB on the disk': [stored / MIB] }
  const written = await row('right after they were written', node.process.pid, facts)

  await node.process.stop()
  const args = [PROGRAM, 'node', '--data', node.data, '--host', '127.0.0.1', '--port', new URL(node.url).port]
  const oldest = `${node.url}${address.folder}/cas/${entryMaker(series)(0).digest}`
  const startedAt = performance.now()
  const env = { ...ALLOCATOR, ...process.env, CAIRN_LOG_LEVEL: 'warn' }
  const ready = `${node.url}/ready`
  const { pid } = await serve(rig, { command: process.execPath, args, env, ready, deadlineMs: 120_000 })
  const isHit = () => get(oldest, { authorization: address.authorization }).then(Boolean)
  await until(isHit, { what: 'a hit after the restart', deadlineMs: 30_000 })
  const firstHit = (performance.now() - startedAt) / 1000
  await sendEntries(address, 'compare', series, { requests: SOME })
  const restarted = await row(`after a restart and ${SOME} hits`, pid, {})
  if ((await usedBytes(node)) < stored) throw new Error('the node has lost entries in its restart')
  const what = `from the start of a node with ${entries} to its first hit`
  return [written, restarted, { what, value: firstHit, unit: 's', raw: {}, notes: [] }]
}
