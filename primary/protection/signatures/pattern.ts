/**
 * Patterns for issuers, sources and builders. A pattern covers the whole text. A star at its end stands for any rest, and any other star
 * stays within one part of an address. A star never completes a name, since anybody can register `acme-evil` beside `acme`.
 */
import { matches } from '../../../protocol/runtime/glob.js'

const SEPARATORS = /([/@])/

export function fitsPattern(pattern: string, text: string | undefined): boolean {
  if (text === undefined) return false
  const [wanted, found] = [pattern.split(SEPARATORS), text.split(SEPARATORS)]
  const isLongEnough = pattern.endsWith('*') ? found.length >= wanted.length : found.length === wanted.length
  return isLongEnough && wanted.every((part, i) => matches(part, found[i] ?? ''))
}

/** Whether a star is part of a name. Only the Git reference of a workflow may have one there, as in `@refs/tags/v*`. */
export function hasOpenName(pattern: string): boolean {
  const [address = ''] = /:\/\/[^/]+\/[^@]*(@)?/.exec(pattern)?.[1] ? pattern.split('@', 1) : [pattern]
  return /[^/]\*|\*[^/@.]/.test(address)
}

/** Normalises the address of a source repository, which attestations and people write with various prefixes and suffixes. */
export function plainSource(address: string): string {
  return address
    .replace(/^git\+/, '')
    .replace(/(:\/\/[^/]+\/[^@#]*).*/s, '$1')
    .replace(/(?:\.git)?\/?$/, '')
}
