/**
 * A token that may only read the configuration must learn nothing about its secrets, not even whether a guess is right. In its rehearsal,
 * one constant stands in for every stored secret, and for every value that a file has in the place of one.
 */

import type { ConfigurationSection } from '../../../protocol/rest/resources/section.js'
import { type FieldValues, STAND_IN } from '../../../protocol/rest/resources/section.js'
import { replacedAt, type ValuePath, valueAt } from './references.js'

export function standInAt({ fields }: ConfigurationSection, [field = '']: ValuePath): string {
  return fields?.[field]?.standIn ?? STAND_IN
}

/** `paths`: the places of secrets, with dots. Those that are empty stay so. */
export function withStandIns(
  declared: ConfigurationSection,
  values: FieldValues,
  paths: readonly string[],
): FieldValues {
  return paths
    .map((path) => path.split('.'))
    .reduce((all, path) => (valueAt(all, path) ? replacedAt(all, path, standInAt(declared, path)) : all), values)
}
