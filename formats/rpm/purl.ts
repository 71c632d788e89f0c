/** A package URL has the epoch and the architecture beside the version. Scanners look for advisories under the source package, too. */

import type { PackageUrlRules } from '../../protocol/format/purl.js'
import { textOr } from '../text/facts.js'
import { firstFields } from './entry.js'

export const purl: PackageUrlRules = {
  isOfDistribution: true,
  details: ({ version: recorded, meta }) => {
    const [, epoch, version = recorded, arch] = /^(?:(\d+):)?(.[^-]*-.+)\.(\w+)$/.exec(recorded) ?? []
    const source = textOr(firstFields(meta).sourceRpm)
    return { version, qualifiers: { arch, epoch, upstream: source?.endsWith('.rpm') ? source : undefined } }
  },
}
