/** Checks that the subject of a verified signature is the file and the name that are being verified. */
import { quoted } from '../../../formats/text/quoted.js'
import type { SignedSubject } from '../../../protocol/format/signatures.js'
import { unverified } from './verdict.js'

export interface NamedDigests {
  name: string | undefined
  digests: Readonly<Record<string, unknown>>
}

/** `digest`: in the form 'sha256:…'. */
export function namedDigest(name: string | undefined, digest: string): NamedDigests {
  const [algorithm = '', hex, more] = digest.split(':')
  return { name, digests: more === undefined ? { [algorithm]: hex } : {} }
}

export function requireAbout(wanted: SignedSubject, named: readonly NamedDigests[]): void {
  const own = Object.entries(wanted.digests).filter(([, hex]) => hex !== undefined)
  const same = named.filter(({ digests }) => own.some(([algorithm, hex]) => digests[algorithm] === hex))
  if (same.length === 0) throw unverified('The signature is about other bytes')
  if (!same.some(({ name }) => wanted.isName(name)))
    throw unverified(`The signature is about another name, ${quoted(same[0]?.name ?? '')}`)
}
