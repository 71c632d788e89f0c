/** Lists the packages inside the files of a package, such as the libraries in a war. Nothing is fetched from upstreams. */
import type { ShownVersion } from '../../../protocol/catalogue/reader.js'
import { ignoreRefusal } from '../../../protocol/catalogue/view.js'
import type { PackageFile, RecordedFile } from '../../../protocol/records/files.js'
import { imageBudget } from '../inventory/image-budget.js'
import { inventoryOf, type PackageInImage } from '../inventory/image-inventory.js'
import { withoutItself } from '../inventory/itself.js'
import { NO_FILE } from '../inventory/version-inventory.js'
import { componentsOf, orGap, type SbomSource } from './found.js'
import type { SbomComponent } from './sbom.js'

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
  const stored: RecordedFile[] = []
  for (const file of files) {
    const found = 'offered' in file ? await held.file(file.path).catch(ignoreRefusal) : file
    if (found) stored.push(found)
  }
  if (stored.length === 0) gaps.push(NO_FILE)
  const budget = imageBudget()
  let packages: PackageInImage[] = []
  for (const file of stored) {
    signal.throwIfAborted()
    const name = file.path.slice(file.path.lastIndexOf('/') + 1)
    const read = () =>
      orGap(
        gaps,
        `The file ${name}`,
        inventory.layers.contentsOf(file.digest, () => held.open(file), { name }),
      )
    const found = await inventoryOf([file.digest], read, budget, name)
    for (const gap of found.gaps) gaps.push(gap)
    const names = [record, { package: record.package, version: label }]
    packages = packages.concat(withoutItself(format, found.packages, names, file.digest))
  }
  if (packages.length > LARGE) await turn.wait()
  return componentsOf(source, packages, { root: '' })
}
