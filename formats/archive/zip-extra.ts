/**
 * Parses the extra fields of a zip directory header: 64-bit sizes for entries that need them, and a second name, which must equal the
 * first.
 */
import { brokenZip, UTF8 } from './zip-range.js'

/** The size and position of an entry, in bytes. */
export interface Extra {
  size: number
  compressed: number
  offset: number
}

export const MAX_32 = 0xffff_ffff

/** The actual numbers. `said`: the numbers in the header, where the largest 32-bit value means that an extra field has the actual one. */
export function parseExtra(fields: Buffer, said: Extra & { name: string }): Extra {
  let wide: Extra | undefined
  // Some tools pad with fewer bytes than the header of a field has.
  for (let at = 0; at + 4 <= fields.length;) {
    const content = at + 4
    const end = content + fields.readUInt16LE(at + 2)
    if (end > fields.length) throw brokenZip('has an entry with a broken extra field')
    const id = fields.readUInt16LE(at)
    const field = fields.subarray(content, end)
    if (id === UNICODE_NAME) checkName(field, said.name)
    if (id === ZIP64) {
      if (wide) throw brokenZip('has an entry with two 64-bit fields')
      wide = readSizes64(field, said)
    }
    at = end
  }
  const { size, compressed, offset } = wide ?? said
  if (size === MAX_32 || compressed === MAX_32 || offset === MAX_32)
    throw brokenZip('has an entry without the 64-bit field that it needs')
  return { size, compressed, offset }
}

/** Throws `invalid` for numbers beyond the safe integer range. */
export function readUInt64(bytes: Buffer, at: number): number {
  const value = bytes.readBigUInt64LE(at)
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) throw brokenZip('names an impossible size')
  return Number(value)
}

const ZIP64 = 0x0001
const UNICODE_NAME = 0x7075
/** A version byte and a checksum precede the name. */
const UNICODE_HEADER = 5

/** The field contains only the numbers that do not fit into the header, always in this order (APPNOTE 4.5.3). */
function readSizes64(field: Buffer, said: Extra): Extra {
  const wide = { size: said.size, compressed: said.compressed, offset: said.offset }
  let at = 0
  for (const name of ['size', 'compressed', 'offset'] as const) {
    if (said[name] !== MAX_32) continue
    if (at + 8 > field.length) throw brokenZip('has an entry with a broken 64-bit field')
    wide[name] = readUInt64(field, at)
    at += 8
  }
  return wide
}

/** Some readers use this field instead of the name in the header. */
function checkName(field: Buffer, name: string): void {
  let other: string | undefined
  try {
    other = UTF8.decode(field.subarray(UNICODE_HEADER))
  } catch {
    // A name that is not UTF-8 differs from the one in the header.
  }
  if (other !== name) throw brokenZip('has an entry with two names')
}
