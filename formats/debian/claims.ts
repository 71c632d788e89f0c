/**
 * apt installs a package that provides a name if the package of that name is missing in the suite, withheld, or too old for a dependency.
 * `Replaces` and `Conflicts` never make apt choose a package.
 */
import type { EntryShape } from '../../protocol/format/index-set.js'
import { canonicalName } from './name.js'

export const withoutClaims: NonNullable<EntryShape['withoutClaims']> = (stanza, isTaken) =>
  stanza.replace(/(?<=^|\n)Provides[ \t]*:([^\n]*(?:\n[ \t][^\n]*)*)\n?/gi, (field, provided: string) => {
    const all = provided.split(',').map((one) => one.trim())
    const kept = all.filter((one) => !isTaken(canonicalName(one.split(/[\s(:]/, 1)[0] ?? '')))
    if (kept.length === all.length) return field
    return kept.length === 0 ? '' : `Provides: ${kept.join(', ')}\n`
  })
