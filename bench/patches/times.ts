/** How long a pull of a new image takes at a node with default settings, and at one with CAIRN_PATCHES=no behind an equal line. */
import type { Measured, Row } from '../bench.js'
import { metric } from '../rig/rest.js'
import { median } from '../statistics.js'
import { type FarNode, figuresOf, THIN_MBIT, type TransferCost } from './far-offices.js'
import { nightlyLayers } from './nightly-image.js'
import { packageFile, SERIES } from './series.js'
import type { PatchSetup } from './setup.js'

interface PullPair {
  ours: TransferCost
  theirs: TransferCost
}

export async function thinLineTimes(setup: PatchSetup): Promise<Row[]> {
  const [making = [], ready = []] = await pullPairs(setup, THIN_MBIT, 2, await nights(setup, 3))
  const what = `a nightly image at ${THIN_MBIT} Mbit/s`
  const made = (await metric(setup.offices.primary.url, 'cairn_patches_made_total')) ?? 0
  const notes = [`The primary made ${made} patches for both nodes together.`]
  return [
    { ...ratioRow(`${what}, with the patches ready`, ready, 'seconds', 0.3), notes },
    ratioRow(`${what}, including the making of the patches`, making, 'seconds', 0.6),
  ]
}

export async function fastLineTimes(setup: PatchSetup): Promise<Row[]> {
  const [pairs = []] = await pullPairs(setup, 1000, 1, await nights(setup, 10))
  return overheadRows('a nightly image at 1 Gbit/s', pairs)
}

/** Each image has the tarball of another npm package as its layer, so the node holds candidates for a base, and none helps. */
export async function unrelatedTimes(setup: PatchSetup): Promise<Row[]> {
  const images: string[][] = []
  for (const series of SERIES.filter(({ format }) => format === 'npm').reverse())
    images.push([await packageFile(setup.inputs, series, 0)])
  const [pairs = []] = await pullPairs(setup, THIN_MBIT, 1, setup.quick ? images.slice(-2) : images)
  return overheadRows(`an unrelated image at ${THIN_MBIT} Mbit/s`, pairs)
}

async function nights({ inputs, quick }: PatchSetup, last: number): Promise<string[][]> {
  const images: string[][] = []
  for (let night = 0; night <= (quick ? 1 : last); night++) images.push(await nightlyLayers(inputs, night))
  return images
}

/**
 * All nodes start with the first image. They pull each later one in turn, and the rival is alternately the last and the first. Returns the
 * pairs of each node with default settings.
 */
async function pullPairs(
  { offices, tag }: PatchSetup,
  mbit: number,
  count: number,
  [first = [], ...later]: readonly string[][],
): Promise<PullPair[][]> {
  const rival = await offices.addNode(mbit, { CAIRN_PATCHES: 'no' })
  const pairs = new Map<FarNode, PullPair[]>()
  while (pairs.size < count) pairs.set(await offices.addNode(mbit), [])
  await tag.push(first)
  await Promise.all([rival, ...pairs.keys()].map(tag.pull))
  for (const [at, layers] of later.entries()) {
    await tag.push(layers)
    const early = at % 2 === 1 ? await tag.pull(rival) : undefined
    const costs = new Map<FarNode, TransferCost>()
    for (const node of pairs.keys()) costs.set(node, await tag.pull(node))
    const theirs = early ?? (await tag.pull(rival))
    if (theirs.patches > 0) throw new Error('the node with CAIRN_PATCHES=no received a patch')
    for (const [node, ours] of costs) pairs.get(node)?.push({ ours, theirs })
  }
  return [...pairs.values()]
}

function overheadRows(what: string, pairs: readonly PullPair[]): Row[] {
  return [ratioRow(what, pairs, 'seconds', 1.05), ratioRow(what, pairs, 'line', 1.01)]
}

function ratioRow(what: string, pairs: readonly PullPair[], field: 'seconds' | 'line', aim: number): Measured {
  const ratio = pairs.map(({ ours, theirs }) => ours[field] / theirs[field])
  return {
    what: `${what}: ${field === 'line' ? 'bytes' : 'time'} ÷ without patches`,
    value: median(ratio),
    unit: 'x',
    must: { be: 'at most', value: aim },
    raw: {
      ratio,
      'without patches': pairs.map(({ theirs }) => theirs[field]),
      ...figuresOf(pairs.map(({ ours }) => ours)),
    },
    notes: [],
  }
}
