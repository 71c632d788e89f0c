/** A real project's second build on another machine of the site, beside the same build from the tool's own warm cache. */
import { hash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { delimiter, dirname, join } from 'node:path'
import type { Context, Row } from '../bench.js'
import { runs } from '../projects/project.js'
import { pairCount } from '../rate.js'
import { untilIdle, untilPeers } from '../rig/fleet-state.js'
import { inputsFolder } from '../rig/inputs.js'
import { office } from '../rig/office.js'
import { freePort } from '../rig/ports.js'
import type { Rig } from '../rig/rig.js'
import { median, pairs } from '../statistics.js'
import { createCache, newSeries, nodeOf, sendEntries, usedBytes } from './setup.js'
import { TIMED_TOOLS, type TimedTool } from './tools.js'

interface TimedBuild {
  seconds: number
  compiled: number
  /** The SHA-256 of the output. */
  digest: string
}

export async function cachedBuilds(context: Context): Promise<Row[]> {
  const { rig, say } = context
  const inputs = await inputsFolder(rig)
  const fleet = await office(rig, { nodes: 1, env: { CAIRN_SITE: 'office' } })
  const filler = nodeOf(fleet, 0)
  const cache = await createCache(fleet, ['node-1'])
  const warmUp = newSeries(1000, 10_000)
  await sendEntries(cache.at(filler), 'write', warmUp)
  let nodes = 1
  /** A node keeps what it has fetched, so each build gets a new one. It has served other entries before, as a node in use would have. */
  const newNode = async () => {
    const node = await fleet.join(`node-${++nodes}`)
    await fleet.settled([node])
    await untilPeers(node.url, 1, 60_000)
    await sendEntries(cache.at(node), 'hit', warmUp, { clients: 4 })
    return node
  }

  const rows: Row[] = []
  for (const tool of TIMED_TOOLS) {
    const { name, command } = tool.client
    const what = `${name} builds ${tool.project}: on another machine of the site ÷ from its own cache`
    if (!command) {
      rows.push({ what, skipped: `${name} is not installed; .ci/install installs it` })
      continue
    }
    say(`${name} builds ${tool.project}`)
    const warm = await rig.directory()
    const locally = () => timedBuild(rig, tool, inputs, warm, {})
    const through = async (url: string) =>
      timedBuild(rig, tool, inputs, await rig.directory(), tool.remote(url, cache.token))
    const [cold, first] = [await locally(), await through(filler.url)]
    if (!(cold.compiled > 0 && first.compiled > 0)) throw new Error(`${name} has not counted what it compiled`)
    await untilIdle([filler.process.pid, fleet.primary.process.pid])
    const secondsOf = ({ seconds, compiled, digest }: TimedBuild) => {
      if (compiled !== 0) throw new Error(`${name} had ${compiled} misses in a second build`)
      if (digest !== cold.digest) throw new Error(`${name} has built another output from a cache`)
      return seconds
    }
    const [fetched, again]: [number[], number[]] = [[], []]
    const elsewhere = async () => {
      const node = await newNode()
      const before = await usedBytes(node)
      const seconds = secondsOf(await through(node.url))
      fetched.push(((await usedBytes(node)) - before) / 1024 ** 2)
      again.push(secondsOf(await through(node.url)))
      await node.process.stop()
      return seconds
    }
    const { ours, theirs, ratios } = await pairs(pairCount(context), elsewhere, async () => secondsOf(await locally()))
    const raw = {
      ratio: ratios,
      'another machine s': ours,
      'own cache s': theirs,
      'a further machine, whose node has the entries, s': again,
      'MiB from the neighbour': fetched,
      'first build s, without and with Cairn': [cold.seconds, first.seconds],
    }
    const notes = [`The first build had ${first.compiled} misses. The later ones had none, and equal outputs.`]
    rows.push({ what, value: median(ratios), unit: 'x', must: { be: 'at most', value: 1.2 }, raw, notes })
  }
  return rows
}

/** Builds in a new checkout with a new home. `local` is the folder of the tool's own cache. */
async function timedBuild(
  rig: Rig,
  tool: TimedTool,
  inputs: string,
  local: string,
  remote: Record<string, string>,
): Promise<TimedBuild> {
  const [cwd, home] = [await rig.directory(), await rig.directory()]
  await tool.checkOut(cwd, inputs)
  const env = {
    HOME: home,
    PATH: `${process.env.PATH}${delimiter}${dirname(tool.client.command?.[0] ?? '')}`,
    SCCACHE_SERVER_PORT: String(await freePort()),
    ...tool.variables(cwd, local),
    ...remote,
  }
  const shell = (script: string) => runs('sh', ['-c', script], { cwd, env })
  const finish = async () => (tool.finish ? shell(tool.finish) : '')
  const startedAt = performance.now()
  const printed = await shell(tool.build).catch(async (error: unknown) => {
    await finish().catch(() => undefined)
    throw error
  })
  const seconds = (performance.now() - startedAt) / 1000
  const compiled = tool.compiled(printed + (await finish()))
  return { seconds, compiled, digest: hash('sha256', await readFile(join(cwd, 'output'))) }
}
