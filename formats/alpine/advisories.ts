/** Alpine's advisories are about the origins that packages are built from. A version does not tell its release. */
import type { AdvisorySupport } from '../../protocol/format/advisories.js'

export const advisories: AdvisorySupport = {
  ecosystems: ['Alpine'],
  distribution: {
    knownAs: ({ package: name, version, meta }) => [{ package: meta || name, version }],
    releasesOf: () => undefined,
  },
}
