/** Limits the cost of reading one image, with all its layers and all images of its index. sbom.md lists these limits. */
import type { InstalledPackage } from '../../../protocol/format/installed.js'
import { Budget } from '../../../protocol/runtime/reading/budget.js'

const GIB = 1024 ** 3

const IMAGE = {
  layers: 5000,
  /** Files of layers, entries of jars, and records of databases, whether they name a package or not. */
  entries: 10_000_000,
  bytes: 256 * GIB,
  /** Bytes that readers unpack from single files, such as jars within jars. */
  'nested bytes': 8 * GIB,
  packages: 50_000,
  /** The text that stays in memory. */
  'characters of names and paths': 16_000_000,
}
/** The contents of a layer are stored and parsed in one piece. */
const LAYER = { ...IMAGE, 'characters of names and paths': 12_000_000 }

export type ImageCost = keyof typeof IMAGE
export type ImageBudget = Budget<ImageCost>

export const TEXT = 'characters of names and paths'
/** The costs of a layer that count for each image that has it, even if upper layers hide its packages. */
export const WORK = ['entries', 'bytes', 'nested bytes'] as const
export type LayerCosts = Record<(typeof WORK)[number] | typeof TEXT, number>

export function imageBudget(): ImageBudget {
  return new Budget('The image', IMAGE)
}

/** A layer is read once for all images, so it has a budget of its own. */
export function layerBudget(): ImageBudget {
  return new Budget('The layer', LAYER)
}

export function costsOfLayer(budget: ImageBudget): LayerCosts {
  const spent = (cost: ImageCost) => LAYER[cost] - budget.left(cost)
  return {
    entries: spent('entries'),
    bytes: spent('bytes'),
    'nested bytes': spent('nested bytes'),
    [TEXT]: spent(TEXT),
  }
}

/** Throws `too_large` if any limit has been passed. */
export function refuseSpent(budget: ImageBudget): void {
  for (const cost of Object.keys(IMAGE) as ImageCost[]) budget.spend(cost, 0)
}

/** Even the shortest text takes some memory. */
export function textCostOf(kept: string | InstalledPackage): number {
  return 24 + JSON.stringify(kept).length
}
