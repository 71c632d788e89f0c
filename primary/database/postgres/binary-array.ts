/**
 * Arrays as parameters in the binary form of the wire protocol. The driver would write bytes in hexadecimal and escape each quote of a text,
 * and the server would have to undo both.
 */

/** The numbers by which Postgres knows these types. */
const BYTEA = 17
const TEXT = 25

/** For a parameter of the type `bytea[]`. */
export function binaryArray(items: readonly (Uint8Array | null)[]): Buffer {
  return arrayOf(BYTEA, items)
}

/** For a parameter of the type `text[]`. */
export function textArray(items: readonly string[]): Buffer {
  return arrayOf(TEXT, items)
}

function arrayOf(type: number, items: readonly (Uint8Array | string | null)[]): Buffer {
  // One dimension, whether there are nulls, the type of the items, their number, and the index of the first one.
  const header = [1, Number(items.includes(null)), type, items.length, 1]
  const sizes = items.map((item) => (item === null ? -1 : Buffer.byteLength(item)))
  const bytes = Buffer.allocUnsafe(sizes.reduce((sum, size) => sum + 4 + Math.max(0, size), header.length * 4))
  let at = 0
  for (const field of header) at = bytes.writeInt32BE(field, at)
  for (const [i, item] of items.entries()) {
    at = bytes.writeInt32BE(sizes[i] ?? -1, at)
    if (typeof item === 'string') at += bytes.write(item, at)
    else if (item) {
      bytes.set(item, at)
      at += item.length
    }
  }
  return bytes
}
