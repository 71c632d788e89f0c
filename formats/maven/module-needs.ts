/** The dependencies in Gradle's module file. Gradle reads that file in place of the POM, and its variants may need more than the POM tells. */
import type { VersionDependency } from '../../protocol/format/facts.js'
import { objectsIn, textOr } from '../text/facts.js'
import { isObject, parseJson } from '../text/json.js'

export const MODULE_LIMIT = 1024 * 1024
const MOST_VALUES = 100_000

/** A build chooses one of the variants, so all dependencies count as optional. Throws `invalid` and `too_large`. */
export function dependenciesOfModule(content: Buffer): VersionDependency[] {
  const module = parseJson(content, 'The module file', MOST_VALUES)
  const found = new Map<string, VersionDependency>()
  for (const variant of objectsIn(isObject(module) && module.variants))
    for (const { group, module: artifact, version } of objectsIn(variant.dependencies)) {
      const range = isObject(version) ? textOr(version.strictly ?? version.requires ?? version.prefers) : undefined
      if (range === undefined || typeof group !== 'string' || typeof artifact !== 'string') continue
      found.set(`${group}:${artifact} ${range}`, { name: `${group}:${artifact}`, range, kind: 'optional' })
    }
  return [...found.values()]
}
