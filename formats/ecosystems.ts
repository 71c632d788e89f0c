/** The ecosystems whose packages are found in images: those of the formats, and those that Cairn has no repositories for. */
import type { Format } from '../protocol/format.js'
import { advisories } from './alpine/advisories.js'
import { installed } from './alpine/installed.js'
import { compareVersions } from './alpine/version.js'

const WITHOUT_REPOSITORIES: readonly Format[] = [
  {
    name: 'alpine',
    routes: [],
    hashes: [],
    installed,
    advisories,
    grammar: { compare: compareVersions },
    purl: {
      type: 'apk',
      isOfDistribution: true,
      details: ({ package: name, meta }) => ({
        vendor: 'alpine',
        qualifiers: { upstream: meta === name ? undefined : meta },
      }),
    },
  },
]

/** A format from a module takes the place of the ecosystem of its name. */
export function ecosystemsOf(formats: readonly Format[]): Format[] {
  return [...formats, ...WITHOUT_REPOSITORIES.filter(({ name }) => !formats.some((format) => format.name === name))]
}
