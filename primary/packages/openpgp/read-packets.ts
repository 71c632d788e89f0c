/** Reads OpenPGP packets and their ASCII armour (RFC 9580, sections 3, 4 and 6). */
import { RegistryError } from '../../../protocol/runtime/errors.js'

export interface Packet {
  tag: number
  body: Buffer
}

/** The contents of all armoured blocks of a kind. Throws `invalid` if there are none. */
export function unarmour(text: string, kind: 'PUBLIC KEY BLOCK' | 'SIGNATURE'): Buffer {
  const [, ...begun] = text.split(new RegExp(`^-----BEGIN PGP ${kind}-----\\r?\\n`, 'm'))
  const end = `\n-----END PGP ${kind}-----`
  const blocks = begun.flatMap((rest) => (rest.includes(end) ? [rest.slice(0, rest.indexOf(end))] : []))
  if (blocks.length === 0) throw malformed(`There is no PGP ${kind.toLowerCase()}`)
  return Buffer.concat(
    blocks.map((block) => {
      // The headers end with an empty line, and the checksum begins with '='.
      const lines = block.replaceAll('\r', '').split('\n')
      const content = lines.slice(lines.findIndex((line) => line.trim() === '') + 1)
      return Buffer.from(content.filter((line) => !line.startsWith('=')).join(''), 'base64')
    }),
  )
}

/** Throws `invalid`. */
export function* packetsIn(bytes: Buffer): Generator<Packet, void, undefined> {
  let at = 0
  while (at < bytes.length) {
    const head = byteAt(bytes, at++)
    if ((head & 0x80) === 0) throw malformed('That is no OpenPGP data')
    const isNew = (head & 0x40) !== 0
    const tag = isNew ? head & 0x3f : (head >> 2) & 0x0f
    const [size, length] = isNew ? lengthAt(bytes, at) : oldLengthAt(bytes, at, head & 3)
    at += size
    if (at + length > bytes.length) throw malformed('The OpenPGP data is incomplete')
    yield { tag, body: bytes.subarray(at, at + length) }
    at += length
  }
}

/** The length of a packet or subpacket: how many bytes tell it, and what they tell. */
export function lengthAt(bytes: Buffer, at: number): [size: number, length: number] {
  const first = byteAt(bytes, at)
  if (first < 192) return [1, first]
  if (first < 224) return [2, ((first - 192) << 8) + byteAt(bytes, at + 1) + 192]
  if (first === 255) return [5, numberAt(bytes, at + 1, 4)]
  throw malformed('OpenPGP data of unknown length is not supported')
}

/** A number that follows its length in bits, and where the next one begins. */
export function multiPrecisionAt(bytes: Buffer, at: number): [number: Buffer, next: number] {
  const next = at + 2 + Math.ceil(numberAt(bytes, at, 2) / 8)
  if (next > bytes.length) throw malformed('The OpenPGP data is incomplete')
  return [bytes.subarray(at + 2, next), next]
}

export function malformed(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'openpgp_invalid' })
}

function oldLengthAt(bytes: Buffer, at: number, type: number): [size: number, length: number] {
  if (type === 3) throw malformed('OpenPGP data of unknown length is not supported')
  const size = 2 ** type
  return [size, numberAt(bytes, at, size)]
}

export function numberAt(bytes: Buffer, at: number, size: number): number {
  if (at + size > bytes.length) throw malformed('The OpenPGP data is incomplete')
  return bytes.readUIntBE(at, size)
}

function byteAt(bytes: Buffer, at: number): number {
  return numberAt(bytes, at, 1)
}
