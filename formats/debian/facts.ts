/** What the control file of a package says about it. A version may have packages for several architectures, which mostly agree. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionDependency, VersionDependencyKind, VersionFacts } from '../../protocol/format/facts.js'
import { distinctDependencies } from '../text/builds.js'
import { factsOf, fieldsIn, KEPT_DEPENDENCIES, linksOf, textOr } from '../text/facts.js'
import { isObject, type JsonObject } from '../text/json.js'
import { canonicalName } from './name.js'

const KINDS: readonly (readonly [string, VersionDependencyKind])[] = [
  ['pre-depends', 'runtime'],
  ['depends', 'runtime'],
  // These name source packages whose code is compiled into the package.
  ['built-using', 'runtime'],
  ['static-built-using', 'runtime'],
  ['recommends', 'optional'],
  ['suggests', 'optional'],
  ['build-depends', 'build'],
]

const MOST_ALTERNATIVES = 20

export function facts({ meta }: Manifest): VersionFacts {
  const { artifacts } = fieldsIn(meta)
  const texts = isObject(artifacts) ? textsIn(artifacts) : []
  const [first, ...others] = texts.map(fieldsOf)
  if (!first) return {}
  const [summary, ...lines] = first.get('description')?.split('\n') ?? []
  const keywords = [first.get('section')].filter((one) => one !== undefined)
  const maintainer = textOr(first.get('maintainer'))
  return factsOf({
    description: textOr(summary),
    keywords,
    authors: maintainer === undefined ? [] : [maintainer],
    links: linksOf({ homepage: first.get('homepage'), source: first.get('vcs-browser') }),
    dependencies: distinctDependencies(
      KINDS.flatMap(([field, kind]) => [first, ...others].flatMap((one) => relationsIn(one.get(field), kind))),
    ),
    platforms: [...new Set([first, ...others].map((one) => one.get('architecture')))].filter(
      (one) => one !== undefined && one !== 'all',
    ) as string[],
    // A single dot stands for an empty line.
    readme: textOr(lines.map((line) => line.replace(/^ ?\.?$|^ /, '')).join('\n')),
  })
}

/** Binary packages come before the source package, which describes how they are built. */
function textsIn(artifacts: JsonObject): string[] {
  const all = Object.entries(artifacts)
  const binaries = all.filter(([file]) => !file.endsWith('.dsc'))
  return (binaries.length > 0 ? binaries : all).flatMap(([, one]) =>
    isObject(one) && typeof one.text === 'string' ? [one.text] : [],
  )
}

/** Returns the fields, keyed by their names in lower case. */
function fieldsOf(text: string): Map<string, string> {
  const fields = text.split(/\n(?![ \t])/).map((line): [string, string] => {
    const colon = line.indexOf(':')
    return [line.slice(0, Math.max(0, colon)).toLowerCase(), line.slice(colon + 1).trim()]
  })
  return new Map(fields)
}

/** apt prefers the first of several alternatives, so the others are optional: `a (>= 1) | b, c:any [amd64]`. */
function relationsIn(value: string | undefined, kind: VersionDependencyKind): VersionDependency[] {
  return (value ?? '').split(',', KEPT_DEPENDENCIES).flatMap((choice) =>
    choice.split('|', MOST_ALTERNATIVES).flatMap((relation, at) => {
      const [, name, range = ''] =
        /^\s*([A-Za-z0-9][A-Za-z0-9.+-]*)(?::[\w-]+)?\s*(?:\(([^)]*)\))?/.exec(relation) ?? []
      return name === undefined
        ? []
        : [{ name: canonicalName(name), range: range.trim(), kind: at === 0 ? kind : 'optional' }]
    }),
  )
}
