/** Alpine's advisories are about the origins that packages are built from. A version does not tell its release, but its folder may. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { AdvisorySupport } from '../../protocol/format/advisories.js'
import type { PackageUrlRules } from '../../protocol/format/purl.js'
import { firstFields, readEntry } from './entry.js'

const BRANCH = /(?:^|\/)v?(3\.\d{1,3})\//

export const advisories: AdvisorySupport = {
  ecosystems: ['Alpine'],
  archives: ['Alpine'],
  distribution: {
    knownAs: (version) => [{ package: originOf(version), version: version.version }],
    releasesOf: (_, meta = '') => {
      const branches = new Set(isEntry(meta) ? [...readEntry(meta).keys()].map((path) => BRANCH.exec(path)?.[1]) : [])
      return branches.size === 0 || branches.has(undefined) ? undefined : [...branches].map((one) => `Alpine:v${one}`)
    },
  },
}

export const purl: PackageUrlRules = {
  type: 'apk',
  isOfDistribution: true,
  details: (version) => {
    const origin = originOf(version)
    return { vendor: 'alpine', qualifiers: { upstream: origin === version.package ? undefined : origin } }
  },
}

function originOf({ package: name, meta }: Pick<Manifest, 'package' | 'meta'>): string {
  return (isEntry(meta) ? firstFields(meta).o : meta) || name
}

/** The `meta` of a package in an image is only its origin (installed.ts). */
function isEntry(meta: string): boolean {
  return meta.startsWith('{')
}
