/**
 * apk chooses among all packages that provide a name by their version, so one that declares `p:NAME=99` wins over the package NAME itself.
 * Libraries and commands (`so:`, `cmd:`) and paths are no names of packages.
 */
import type { EntryShape } from '../../protocol/format/index-set.js'

export const withoutClaims: NonNullable<EntryShape['withoutClaims']> = (stanza, isTaken) =>
  stanza.replace(/(?<=^|\n)p:([^\n]*)\n?/g, (line, provided: string) => {
    const all = provided.split(' ')
    const kept = all.filter((one) => {
      const [name = ''] = one.split(/[<>=~@]/, 1)
      return /[:/]/.test(name) || !isTaken(name)
    })
    if (kept.length === all.length) return line
    return kept.length === 0 ? '' : `p:${kept.join(' ')}\n`
  })
