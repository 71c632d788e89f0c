/** Texts with an OpenPGP signature around them (RFC 9580, section 7). No signature is checked here. */
import type { OpenPgpSignature } from '../../protocol/format/signatures.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'

const SIGNED = /^-----BEGIN PGP SIGNED MESSAGE-----\n(?:[^\n]+\n)*\n(.*?)\n(-----BEGIN PGP SIGNATURE-----\n.*)/s

/** The text inside the signature, or the whole text if there is none. */
export function unsigned(bytes: Uint8Array): Uint8Array {
  const text = Buffer.from(bytes).toString('latin1').replaceAll('\r\n', '\n')
  const signed = SIGNED.exec(text)?.[1]
  return signed === undefined ? bytes : Buffer.from(signed.replace(/^- /gm, ''), 'latin1')
}

/** The text in the form that was signed, and its signatures; undefined: it is not signed. */
export function signedText(bytes: Uint8Array): { content: Uint8Array; signatures: string } | undefined {
  const text = Buffer.from(bytes).toString('latin1').replaceAll('\r\n', '\n')
  const [, signed, signatures] = SIGNED.exec(text) ?? []
  if (signed === undefined || signatures === undefined) return undefined
  const lines = signed.split('\n').map((line) => withoutTrailingBlanks(line.replace(/^- /, '')))
  return { content: Buffer.from(lines.join('\r\n'), 'latin1'), signatures }
}

/** `check` gets the signed part alone, and says whether it names the file that the signature is wanted for. */
export function clearSignatures(bytes: Uint8Array, check: (signed: Uint8Array) => boolean): OpenPgpSignature[] {
  const found = signedText(bytes)
  if (!found || !check(found.content)) return []
  const packets = Buffer.from(found.signatures, 'latin1')
  return [{ scheme: 'openpgp', packets, type: 'text', content: () => singleChunk(found.content) }]
}

/** A regular expression would take quadratic time for a long run of blanks. */
function withoutTrailingBlanks(line: string): string {
  let end = line.length
  while (line[end - 1] === ' ' || line[end - 1] === '\t') end--
  return line.slice(0, end)
}
