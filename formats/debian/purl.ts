/** Scanners look for advisories under the source package, and in the release that a package was built for. */
import type { PackageUrlRules } from '../../protocol/format/purl.js'
import { advisories } from './advisories.js'

export const purl: PackageUrlRules = {
  type: 'deb',
  isOfDistribution: true,
  details: (own) => {
    const [source = own] = advisories.distribution?.knownAs(own) ?? []
    const [release = ''] = advisories.distribution?.releasesOf(own.version) ?? []
    const vendor = release.startsWith('Ubuntu') ? 'ubuntu' : 'debian'
    const [number] = /[\d.]+/.exec(release) ?? []
    const built = source.version === own.version ? '' : `@${source.version}`
    const upstream = source.package === own.package && built === '' ? undefined : source.package + built
    return { vendor, qualifiers: { upstream, distro: number && `${vendor}-${number}` } }
  },
}
