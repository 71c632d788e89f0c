/** An archive describes its own package, too, which must not be listed as the package's content. */

import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import type { Format } from '../../../protocol/format/format.js'
import { canonicalName } from '../../../protocol/registry/advisories/affects.js'
import type { PackageInImage } from './image-inventory.js'

/** The packages in a file with this digest, without the one that the file belongs to. `names`: its recorded and its shown name. */
export function withoutItself(
  format: Format,
  packages: readonly PackageInImage[],
  names: readonly VersionKey[],
  digest: string,
): PackageInImage[] {
  return packages.filter((found) => {
    if (found.format !== format.name || format.isPlain) return true
    // The repositories of distributions may record a package under the name of its file.
    if (found.digest === digest || format.purl?.isOfDistribution) return false
    if (found.isOfArchive && found.place.split('!/').length === 2) return false
    return !names.some((own) => isSame(format, own, found))
  })
}

function isSame(format: Format, own: VersionKey, found: PackageInImage): boolean {
  const [ownName, name] = [canonicalName(format, own.package), canonicalName(format, found.package)]
  // The package `Acme.Shop` has assemblies such as `Acme.Shop.Data`, with versions of their own.
  if (found.isUnidentified && found.digest === undefined) return `${name}.`.startsWith(`${ownName}.`)
  if (name !== ownName) return false
  return own.version === found.version || format.grammar?.compare?.(own.version, found.version) === 0
}
