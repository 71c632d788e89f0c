/** Decodes an HTML form (application/x-www-form-urlencoded) like `URLSearchParams`, which would take seconds in one piece for a pasted file. */
import { Budget } from './budget.js'
import { pace } from './pace.js'

const MOST_FIELDS = 20_000
const SLICE_BYTES = 64 * 1024
const [LF, CR, SPACE, PERCENT, AMPERSAND, PLUS, EQUALS] = [0x0a, 0x0d, 0x20, 0x25, 0x26, 0x2b, 0x3d]
const HEX_DIGITS = Int8Array.from({ length: 256 }, (_, code) =>
  '0123456789abcdef'.indexOf(String.fromCharCode(code).toLowerCase()),
)

/** Overwrites `bytes`. `isText`: turns CR LF into LF, since browsers send every line break so. Throws `too_large`. */
export async function decodeForm(bytes: Buffer, isText: boolean): Promise<URLSearchParams> {
  const budget = new Budget('The form', { fields: MOST_FIELDS })
  const form = new URLSearchParams()
  for (let start = 0; start < bytes.length;) {
    budget.spend('fields')
    const found = bytes.indexOf(AMPERSAND, start)
    const field = bytes.subarray(start, found < 0 ? undefined : found)
    start += field.length + 1
    if (field.length === 0) continue
    const equals = field.includes(EQUALS) ? field.indexOf(EQUALS) : field.length
    form.append(await decoded(field.subarray(0, equals), isText), await decoded(field.subarray(equals + 1), isText))
  }
  return form
}

async function decoded(bytes: Buffer, isText: boolean): Promise<string> {
  const digitAt = (at: number): number => HEX_DIGITS[bytes[at] ?? 0] ?? -1
  let length = 0
  for (let at = 0; at < bytes.length;) {
    if (pace.isDue) await pace.rest()
    for (const end = Math.min(bytes.length, at + SLICE_BYTES); at < end; at++) {
      let byte = bytes[at] ?? 0
      if (byte === PLUS) byte = SPACE
      else if (byte === PERCENT && digitAt(at + 1) >= 0 && digitAt(at + 2) >= 0) {
        byte = digitAt(at + 1) * 16 + digitAt(at + 2)
        at += 2
      }
      if (isText && byte === LF && bytes[length - 1] === CR) length--
      bytes[length++] = byte
    }
  }
  return bytes.toString('utf8', 0, length)
}
