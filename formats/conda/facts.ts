/** What the builds of a version say about it, taken together. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionDependency, VersionFacts } from '../../protocol/format/facts.js'
import { decodeFacts, factsOf, fieldsIn, KEPT_DEPENDENCIES, textsIn } from '../text/facts.js'
import { isObject } from '../text/json.js'
import { parsePath } from './name.js'

export function facts(version: Manifest): VersionFacts {
  const entry = fieldsIn(version.meta)
  const specs = Object.values(entry).flatMap((record) => (isObject(record) ? textsIn(record.depends) : []))
  return factsOf({
    ...decodeFacts(entry),
    licence: licenceOf(version.meta),
    dependencies: dependenciesIn(specs),
    platforms: places(version).filter((subdir) => subdir !== 'noarch'),
  })
}

export function places({ files }: Manifest): string[] {
  return [...new Set(files.flatMap(({ path }) => parsePath(path)?.subdir ?? []))].sort()
}

/** All licences apply where builds differ. A block asks this of every version of a channel, so the entry is searched and not parsed. */
export function licenceOf(meta: string): string | undefined {
  const members = new Set(meta.match(/"license":"(?:[^"\\]|\\.)+"/g))
  const all = [...members].flatMap((member) => textsIn([fieldsIn(`{${member}}`).license]))
  return all.length < 2 ? all[0] : all.map((one) => `(${one})`).join(' AND ')
}

/** The ranges of different builds become alternatives. Names that begin with two underscores are properties of the machine. */
function dependenciesIn(specs: readonly string[]): VersionDependency[] {
  const ranges = new Map<string, Set<string>>()
  for (const spec of new Set(specs)) {
    const [, name, written = ''] = /^(?!__)([\w.-]+) *([<>=!~]* *[^ ]*)/.exec(spec) ?? []
    if (name === undefined) continue
    // A single `=` means "begins with".
    const range = written.replace(/^=([\w.]+)$/, '$1.*')
    ranges.set(name, (ranges.get(name) ?? new Set()).add(range))
  }
  return [...ranges]
    .slice(0, KEPT_DEPENDENCIES)
    .map(([name, all]) => ({ name, range: all.has('') ? '' : [...all].join('|'), kind: 'runtime' }))
}
