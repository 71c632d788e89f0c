/**
 * An entry on the disk:
 *
 *     body | head as JSON | signature | u16 length of the head | u16 length of the signature | u32 CRC of all but the body
 *
 * The head comes last, because it names the body's digest. Nothing is synced, since an entry can be built again. So reads compare the
 * CRC and the digest, and whatever a crash or the disk has damaged is a miss.
 */

import { crc32 } from 'node:zlib'
import type { SignedJson } from '../../contract/trust/signed.js'
import type { EntryHead } from '../../contract/wire/cache-entries.js'

/** In bytes. All that follows the body fits into this. */
export const LONGEST_ENDING = 4096
const TRAILER_BYTES = 8

export interface RecordEnding {
  head: EntryHead
  /** The signature is '' for an entry that this machine has accepted. It signs such an entry when it passes it on. */
  signed: SignedJson
}

export function encodeEnding({ text, signature }: SignedJson): Buffer {
  const textBytes = Buffer.byteLength(text)
  const ending = Buffer.allocUnsafe(textBytes + signature.length + TRAILER_BYTES)
  let at = ending.write(text + signature)
  at = ending.writeUInt16BE(textBytes, at)
  at = ending.writeUInt16BE(signature.length, at)
  ending.writeUInt32BE(crc32(ending.subarray(0, at)), at)
  return ending
}

/** `bytes`: the last bytes of a record, at least its whole ending. undefined: it is damaged. */
export function decodeEnding(bytes: Buffer): RecordEnding | undefined {
  const trailerAt = bytes.length - TRAILER_BYTES
  if (trailerAt < 0) return undefined
  const signatureAt = trailerAt - bytes.readUInt16BE(trailerAt + 2)
  const textAt = signatureAt - bytes.readUInt16BE(trailerAt)
  if (textAt < 0 || textAt === signatureAt) return undefined
  if (crc32(bytes.subarray(textAt, -4)) !== bytes.readUInt32BE(trailerAt + 4)) return undefined
  const text = bytes.toString('utf8', textAt, signatureAt)
  return {
    // The head was checked before it was written.
    head: JSON.parse(text) as EntryHead,
    signed: { text, signature: bytes.toString('latin1', signatureAt, trailerAt) },
  }
}
