/** Turns what the inventory has found in layers and files into components, and the files that it cannot read into gaps. */

import type { Format } from '../../../protocol/format/format.js'
import type { CatalogueView } from '../../../protocol/registry/catalogue/view.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { PackageInImage } from '../inventory/image-inventory.js'
import type { Inventory } from '../inventory/inventory.js'
import type { ImageSystem } from '../inventory/system.js'
import { identityOf } from './identity.js'
import type { LargeSbomTurn } from './large-sboms.js'
import type { SbomComponent } from './sbom.js'

/** A repository as one reader sees it. */
export interface SbomSource {
  view: CatalogueView
  format: Format
  inventory: Pick<Inventory, 'layers' | 'named' | 'filesOf' | 'isOnlyDescribed'>
  ecosystems: readonly Format[]
  turn: LargeSbomTurn
  signal: AbortSignal
}

/** One component for each package, sorted. `root` is the prefix of each path. */
export async function componentsOf(
  { inventory, view, ecosystems }: SbomSource,
  packages: readonly PackageInImage[],
  { root, system }: { root: string; system?: ImageSystem | undefined },
): Promise<SbomComponent[]> {
  const components = new Map<string, SbomComponent>()
  for (const one of await inventory.named(packages, view.principal)) {
    if (pace.isDue) await pace.rest()
    const identity = identityOf(ecosystems.find(({ name }) => name === one.format) ?? { name: one.format }, one, system)
    const key = identity.purl ?? `${one.format} ${one.package} ${one.version}`
    const { licences, supplier, digest } = one
    const hashes = digest === undefined ? {} : { hashes: { sha256: digest } }
    if (!components.has(key))
      components.set(key, { kind: 'library', ...identity, licences, supplier, ...hashes, places: [] })
    components.get(key)?.places?.push(root + one.place)
  }
  return [...components.keys()].sort().flatMap((key) => components.get(key) ?? [])
}

/** `what`: the subject of the gap's sentence. */
export async function orGap<T>(gaps: string[], what: string, reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading
  } catch (error) {
    if (!(error instanceof RegistryError) || error.kind === 'throttled') throw error
    gaps.push(`${what} was not read: ${error.message}`)
    return undefined
  }
}
