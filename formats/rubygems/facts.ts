/** What the record of a gem says about it: its line in the compact index, and what was read from its specification. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionDependency, VersionFacts } from '../../protocol/format/facts.js'
import { decodeFacts, factsOf, fieldsIn, linksOf, textOr, textsIn } from '../text/facts.js'
import type { GemSpec } from './gemspec.js'
import { ANY_PLATFORM, parseVersionKey } from './name.js'

export function facts({ meta, version }: Manifest): VersionFacts {
  const entry = fieldsIn(meta)
  const authors = textOr(entry.authors)
  const { platform } = parseVersionKey(version)
  return factsOf({
    description: textOr(entry.summary),
    licence: textOr(textsIn(entry.licenses).join(' OR ')),
    authors: authors === undefined ? [] : [authors],
    dependencies: dependenciesIn(typeof entry.line === 'string' ? entry.line : ''),
    platforms: platform === ANY_PLATFORM ? [] : [platform],
    ...decodeFacts(entry),
  })
}

/** The facts that the record of a gem does not contain otherwise. */
export function factsOfSpec({ description, homepage, metadata }: GemSpec): VersionFacts {
  const more = new Map(metadata)
  return factsOf({
    description: textOr(description),
    links: linksOf({
      homepage,
      source: more.get('source_code_uri'),
      issues: more.get('bug_tracker_uri'),
      documentation: more.get('documentation_uri'),
    }),
  })
}

/** The line is `1.0.0 rack:~> 2.0&< 3,thor:>= 0|checksum:…`. */
function dependenciesIn(line: string): VersionDependency[] {
  const [, needed = ''] = /^\S+ ([^|]*)\|/.exec(line) ?? []
  return needed.split(',').flatMap((one) => {
    const colon = one.indexOf(':')
    const range = one.slice(colon + 1).replaceAll('&', ', ')
    return colon < 1
      ? []
      : [{ name: one.slice(0, colon), range: range === '>= 0' ? '' : range, kind: 'runtime' as const }]
  })
}
