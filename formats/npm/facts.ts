/** What a manifest says about a version. The README is that of the newest version, because the registry keeps one for the package. */

import type { Manifest, Package } from '../../protocol/contract/records/packages.js'
import type { VersionDependency, VersionDependencyKind, VersionFacts } from '../../protocol/format/facts.js'
import { factsOf, fieldsIn, linksOf, objectsIn, personOf, readmeOr, textOr, textsIn } from '../text/facts.js'
import { isObject } from '../text/json.js'
import { licenceIn } from './grammar.js'

const KINDS: readonly (readonly [string, VersionDependencyKind])[] = [
  ['dependencies', 'runtime'],
  ['optionalDependencies', 'optional'],
  ['peerDependencies', 'peer'],
  ['devDependencies', 'development'],
]

export function facts({ meta }: Manifest, notes: Pick<Package, 'meta'> | undefined): VersionFacts {
  const entry = fieldsIn(meta)
  const { homepage, repository, bugs, deprecated } = entry
  const kept = fieldsIn(notes?.meta ?? '')
  const people = [entry.author, ...(Array.isArray(entry.contributors) ? entry.contributors : [])]
  return factsOf({
    description: textOr(entry.description),
    licence: textOr(licenceIn(entry)),
    keywords: textsIn(entry.keywords),
    authors: people.map(personOf).filter((one) => one !== undefined),
    links: linksOf({
      homepage,
      source: isObject(repository) ? repository.url : repository,
      issues: isObject(bugs) ? bugs.url : bugs,
    }),
    dependencies: dependenciesIn(entry),
    // Older clients write a boolean. An empty text takes the deprecation back.
    deprecated: deprecated === true ? '' : textOr(deprecated),
    platforms: platformsOf(entry.os, entry.cpu),
    labels: objectsIn(kept.maintainers).map(({ name }) => `maintainer=${name}`),
    readme: readmeOr(entry.readme) ?? readmeOr(kept.readme),
  })
}

function dependenciesIn(entry: Record<string, unknown>): VersionDependency[] {
  const found = new Map<string, VersionDependency>()
  for (const [field, kind] of KINDS) {
    const ranges = entry[field]
    // npm repeats optional dependencies among the others.
    if (isObject(ranges))
      for (const [name, range] of Object.entries(ranges))
        if (typeof range === 'string' && (kind === 'optional' || !found.has(name)))
          found.set(name, dependencyOn(name, range, kind))
  }
  return [...found.values()]
}

/** With `"mini": "npm:minimist@1.2.5"`, npm installs minimist under the name mini. */
function dependencyOn(name: string, range: string, kind: VersionDependencyKind): VersionDependency {
  const [, real, wanted = ''] = /^npm:(@?[^@]+)(?:@(.*))?$/is.exec(range) ?? []
  return real === undefined ? { name, range, kind } : { name: real, range: wanted, kind }
}

/** `os` and `cpu` are lists of names, or of excluded names with a `!`. */
function platformsOf(os: unknown, cpu: unknown): string[] {
  const [systems, processors] = [textsIn(os), textsIn(cpu)]
  if (systems.length === 0) return processors
  if (processors.length === 0) return systems
  return systems.flatMap((system) => processors.map((processor) => `${system}/${processor}`))
}
