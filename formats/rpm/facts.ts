/** What the header of a package says about it. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionDependency, VersionDependencyKind, VersionFacts } from '../../protocol/format/facts.js'
import { factsOf, KEPT_DEPENDENCIES, linksOf, objectsIn, textOr } from '../text/facts.js'
import type { JsonObject } from '../text/json.js'
import { firstDependencies, firstFields } from './entry.js'

const KINDS: readonly (readonly [string, VersionDependencyKind])[] = [
  ['requires', 'runtime'],
  ['recommends', 'optional'],
  ['suggests', 'optional'],
]
const SIGNS: Readonly<Record<string, string>> = { LT: '<', GT: '>', EQ: '=', LE: '<=', GE: '>=' }

export function facts({ meta }: Manifest): VersionFacts {
  const { summary, description, url, licence, packager, vendor, arch } = firstFields(meta)
  const needed = firstDependencies(meta, KEPT_DEPENDENCIES)
  const author = textOr(packager) ?? textOr(vendor)
  const platform = textOr(arch)
  return factsOf({
    description: textOr(summary) ?? textOr(description),
    licence: textOr(licence),
    authors: author === undefined ? [] : [author],
    links: linksOf({ homepage: url }),
    dependencies: KINDS.flatMap(([field, kind]) => objectsIn(needed[field]).flatMap((one) => dependencyOf(one, kind))),
    platforms: platform === undefined || platform === 'noarch' ? [] : [platform],
    readme: textOr(description),
  })
}

function dependencyOf({ name, flags, version }: JsonObject, kind: VersionDependencyKind): VersionDependency[] {
  if (typeof name !== 'string') return []
  const sign = typeof flags === 'string' ? SIGNS[flags] : undefined
  return [{ name, range: sign === undefined ? '' : `${sign} ${String(version ?? '')}`.trim(), kind }]
}
