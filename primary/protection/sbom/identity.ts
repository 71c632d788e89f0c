/** Names a package as scanners need it: its version as its ecosystem writes it, and a package URL with all that is known. */

import type { Format } from '../../../protocol/format/format.js'
import type { InstalledPackage } from '../../../protocol/format/installed.js'
import { packageUrl } from '../../../protocol/format/purl.js'
import type { ImageSystem } from '../inventory/system.js'
import type { SbomComponent } from './sbom.js'

/** `system`: where the package is installed. */
export function identityOf(
  format: Pick<Format, 'name' | 'purl'>,
  { package: name, version: recorded, meta = '', architecture, isUnidentified }: InstalledPackage,
  system?: ImageSystem,
): Pick<SbomComponent, 'name' | 'version' | 'purl'> {
  const details = format.purl?.details?.({ package: name, version: recorded, meta })
  const { version = recorded, vendor } = details ?? {}
  const qualifiers = { ...details?.qualifiers }
  const distribution = format.purl?.isOfDistribution ? system : undefined
  if (format.purl?.isOfDistribution) qualifiers.arch ??= architecture
  if (distribution) qualifiers.distro = [distribution.id, distribution.version].filter(Boolean).join('-')
  const url = packageUrl(format, { package: name, version }, { vendor: distribution?.id ?? vendor, qualifiers })
  return {
    name,
    version: qualifiers.epoch === undefined ? version || undefined : `${qualifiers.epoch}:${version}`,
    purl: isUnidentified ? undefined : url,
  }
}
