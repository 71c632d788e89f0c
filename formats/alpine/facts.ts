/** What the stanza of a package says about it. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionDependency, VersionFacts } from '../../protocol/format/facts.js'
import { distinctDependencies } from '../text/builds.js'
import { factsOf, KEPT_DEPENDENCIES, linksOf, textOr, textsIn } from '../text/facts.js'
import { fieldOf, firstFields, readEntry, type StanzaFields } from './entry.js'
import { architectureOf, NOARCH } from './name.js'

export function facts({ meta, files }: Manifest): VersionFacts {
  const fields = firstFields(meta)
  const architectures = new Set(files.flatMap(({ path }) => (path.endsWith('.apk') && architectureOf(path)) || []))
  return factsOf({
    description: textOr(fields.T),
    licence: textOr(fields.L),
    authors: textsIn([fields.m]),
    links: linksOf({ homepage: fields.U }),
    dependencies: distinctDependencies(
      [...readEntry(meta).values()].flatMap((stanza) => dependenciesIn({ D: fieldOf(Buffer.from(stanza), 'D') })),
    ),
    platforms: architectures.has(NOARCH) ? [] : [...architectures].sort(),
  })
}

/** Conflicts, which begin with '!', are left out. */
export function dependenciesIn({ D = '' }: StanzaFields): VersionDependency[] {
  return D.split(' ', KEPT_DEPENDENCIES).flatMap((word) => {
    const [name] = /^[^!<>=~][^<>=~]*/.exec(word) ?? []
    return name === undefined ? [] : { name, range: word.slice(name.length), kind: 'runtime' }
  })
}
