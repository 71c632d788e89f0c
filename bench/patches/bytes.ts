/** The bytes that cross a thin line for new versions, at a node with default settings that has fetched the first version. */
import { statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import type { Measured, Row } from '../bench.js'
import { get } from '../rig/rest.js'
import { median } from '../statistics.js'
import { costOf, type FarNode, figuresOf, THIN_MBIT, type TransferCost } from './far-offices.js'
import { nightlyLayers } from './nightly-image.js'
import { PUBLISHERS } from './publishers.js'
import { type PackageSeries, packageFile, SERIES } from './series.js'
import type { PatchSetup } from './setup.js'

interface VersionCost extends TransferCost {
  size: number
}

export async function imageBytes({ offices, tag, inputs, quick, say }: PatchSetup): Promise<Row[]> {
  const nights = quick ? 3 : 20
  const node = await offices.addNode(THIN_MBIT)
  const costs: VersionCost[] = []
  for (let night = 0; night <= nights; night++) {
    const layers = await nightlyLayers(inputs, night)
    await tag.push(layers)
    const cost = { ...(await tag.pull(node)), size: sum(layers.map((layer) => statSync(layer).size)) }
    say(`night ${night}: ${describe(cost)}`)
    costs.push(cost)
  }
  const what = `${nights} nightly builds of an image: bytes over the line ÷ whole new layers`
  return [{ ...updatesRow(what, costs), must: { be: 'at most', value: 0.1 } }]
}

export async function packageBytes(setup: PatchSetup): Promise<Row[]> {
  const node = await setup.offices.addNode(THIN_MBIT)
  for (const format of Object.keys(PUBLISHERS))
    await setup.offices.rest.createRepository(`${format}-local`, format, true)
  const rows: Measured[] = []
  const onePerFormat = new Map(SERIES.map((series) => [series.format, series])).values()
  for (const series of setup.quick ? onePerFormat : SERIES) rows.push(await seriesRow(setup, node, series))
  const what = `${rows.length} series of packages: bytes over the line ÷ whole new versions, median`
  const value = median(rows.map((row) => row.value))
  return [{ what, value, unit: 'x', must: { be: 'at most', value: 0.25 }, raw: {}, notes: [] }, ...rows]
}

async function seriesRow(
  { offices, inputs, quick, say }: PatchSetup,
  node: FarNode,
  series: PackageSeries,
): Promise<Measured> {
  const { format, name } = series
  const versions = quick ? series.versions.slice(0, 2) : series.versions
  const costs: VersionCost[] = []
  for (const [at, version] of versions.entries()) {
    const file = await packageFile(inputs, series, at)
    const bytes = await readFile(file)
    const url = node.url + (await PUBLISHERS[format](offices.rest, name, version, file))
    await offices.settled()
    const download = async (): Promise<void> => {
      if (!(await get(url)).body.equals(bytes)) throw new Error(`${url} sent wrong bytes`)
    }
    const cost = { ...(await costOf(node, download)), size: bytes.length }
    say(`${name} ${version}: ${describe(cost)}`)
    costs.push(cost)
  }
  return updatesRow(`${name} (${format}), ${versions[0]} to ${versions.at(-1)}`, costs)
}

/** The first version has no base, and does not count. */
function updatesRow(what: string, [, ...updates]: readonly VersionCost[]): Measured {
  const value = sum(updates.map(({ line }) => line)) / sum(updates.map(({ size }) => size))
  const raw = { 'whole, MB': updates.map(({ size }) => size / 1e6), ...figuresOf(updates) }
  return { what, value, unit: 'x', raw, notes: [] }
}

function describe({ line, size, rebuilt }: VersionCost): string {
  const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(2)} MB`
  return `${megabytes(line)} over the line for ${megabytes(size)}, of which ${megabytes(rebuilt)} were rebuilt`
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
