/** What the entry or the archive of a version says about it. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { ArrivedUpstreamFile } from '../../protocol/format/arrived-file.js'
import type { VersionDependency, VersionDependencyKind, VersionFacts } from '../../protocol/format/facts.js'
import { factsOf, fieldsIn, linksOf, objectsIn, personOf, textOr, textsIn } from '../text/facts.js'
import { isObject, type JsonObject, parseLongJson, stringIn } from '../text/json.js'

export function facts({ meta }: Manifest): VersionFacts {
  const entry = fieldsIn(meta)
  const { source, issues, docs } = isObject(entry.support) ? entry.support : {}
  const successor = textOr(entry.abandoned)
  return factsOf({
    description: textOr(entry.description),
    licence: licenceOf(entry),
    keywords: textsIn(entry.keywords),
    authors: objectsIn(entry.authors).flatMap((one) => personOf(one) ?? []),
    links: linksOf({ homepage: entry.homepage, source, issues, documentation: docs }),
    dependencies: [
      ...dependenciesIn(entry, 'require', 'runtime'),
      ...dependenciesIn(entry, 'require-dev', 'development'),
    ],
    deprecated: successor ? `Use ${successor} instead` : entry.abandoned === true ? '' : undefined,
    labels: [`type=${textOr(entry.type, 100) ?? 'library'}`],
  })
}

/** Lock files name builds that the upstream no longer lists, and blocks by licence must hold for those, too. */
export async function factsIn({ entry }: ArrivedUpstreamFile): Promise<VersionFacts> {
  const bytes = (await entry(/^(?:\.\/)?composer\.json$/)) ?? (await entry(/^(?:\.\/)?[^/]+\/composer\.json$/))
  const manifest = bytes && (await parseLongJson(bytes, 'composer.json'))
  const licence = isObject(manifest) ? licenceOf(manifest) : undefined
  return licence === undefined ? {} : { licence }
}

/** Several licences are alternatives. */
export function licenceOf({ license }: JsonObject): string | undefined {
  return textOr(textsIn([license].flat()).join(' OR '))
}

/** Names without a vendor, such as `php` and `ext-json`, stand for the platform. */
function dependenciesIn(entry: JsonObject, field: string, kind: VersionDependencyKind): VersionDependency[] {
  const links = entry[field]
  return Object.entries(isObject(links) ? links : {})
    .filter(([name]) => name.includes('/'))
    .map(([name, range]) => ({
      name: name.toLowerCase(),
      range: stringIn(range === 'self.version' ? entry.version : range),
      kind,
    }))
}
