/** Lists the packages inside the files of a package, such as the libraries in a war. Nothing is fetched from upstreams. */

import type { PackageFile } from '../../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import { holderOf } from '../../../protocol/registry/catalogue/holder.js'
import type { ShownVersion } from '../../../protocol/registry/catalogue/reader.js'
import { ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import type { VersionFile } from '../../packages/repositories/version-files.js'
import { ONLY_DESCRIBED } from '../inventory/described-only.js'
import { hasFilesElsewhere, inFolder, NO_FILE } from '../inventory/file-choice.js'
import { imageBudget } from '../inventory/image-budget.js'
import { inventoryOf, type PackageInImage } from '../inventory/image-inventory.js'
import { withoutItself } from '../inventory/itself.js'
import { componentsOf, orGap, type SbomSource } from './found.js'
import type { SbomComponent } from './sbom.js'

interface PackedFiles {
  files: Omit<VersionFile, 'addedAt'>[]
  gaps: string[]
}

/** More packages than this make a large SBOM. */
const LARGE = 5000

/** `files`: the files that the reader may see. An upstream's file counts only if somebody has downloaded it. */
export async function packedContents(
  source: SbomSource,
  { record, label }: ShownVersion,
  files: readonly PackageFile[],
  gaps: string[],
): Promise<SbomComponent[]> {
  const { view, format, inventory, turn, signal } = source
  const held = view.repository.held()
  const chosen = await (hasFilesElsewhere(format) ? filesElsewhere(source, record) : storedAmong(source, files))
  gaps.push(...chosen.gaps)
  if (await lacksCode(source, record)) gaps.push(ONLY_DESCRIBED)
  const budget = imageBudget()
  let packages: PackageInImage[] = []
  for (const { file, name, folder } of chosen.files) {
    signal.throwIfAborted()
    const read = () =>
      orGap(
        gaps,
        `The file ${name}`,
        inventory.layers.contentsOf(file.digest, () => held.open(file), { name }),
      )
    const found = await inventoryOf([file.digest], read, budget, name)
    for (const gap of found.gaps) gaps.push(gap)
    const names = [record, { package: record.package, version: label }]
    packages = packages.concat(inFolder(folder, withoutItself(format, found.packages, names, file.digest)))
  }
  if (packages.length > LARGE) await turn.wait()
  return componentsOf(source, packages, { root: '' })
}

async function lacksCode({ view, format, inventory }: SbomSource, record: VersionRecord): Promise<boolean> {
  if (!format.grammar?.roleOf || view.repository.record.type === 'local') return false
  const { scope, snapshot } = await holderOf(view, record)
  const key = { scope: snapshot?.source.scope ?? scope, package: record.package, version: record.version }
  return inventory.isOnlyDescribed(key)
}

async function storedAmong({ view }: SbomSource, named: readonly PackageFile[]): Promise<PackedFiles> {
  const files: PackedFiles['files'] = []
  for (const one of named) {
    const file = 'offered' in one ? await view.repository.held().file(one.path).catch(ignoreRefusal) : one
    if (file) files.push({ file, name: file.path.slice(file.path.lastIndexOf('/') + 1), folder: '' })
  }
  return { files, gaps: files.length === 0 ? [NO_FILE] : [] }
}

async function filesElsewhere({ view, format, inventory }: SbomSource, record: VersionRecord): Promise<PackedFiles> {
  const { files, gaps } = await inventory.filesOf(await holderOf(view, record), format, record)
  const visible = files.filter(({ file }) => view.maySeeMetadata(file.path))
  const hidden = visible.length < files.length ? ['The version has files that you may not see'] : []
  return { files: visible, gaps: [...gaps, ...hidden] }
}
