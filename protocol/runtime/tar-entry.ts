/** Writes one file of a tar archive. It has no owner and no time of its own, so equal files give equal bytes. The build uses this, too. */

const BLOCK = 512
/** npm gives all files this time, 1985-10-26. */
const TIME = 499_162_500

/** `name` has at most 100 bytes. An archive ends with 1024 zeros. */
export function tarEntry(name: string, content: Uint8Array, mode = 0o644): Buffer {
  if (Buffer.byteLength(name) > 100) throw new Error(`The name ${name} is too long for a tar archive`)
  const entry = Buffer.alloc(BLOCK + Math.ceil(content.length / BLOCK) * BLOCK)
  const octal = (value: number, digits: number) => `${value.toString(8).padStart(digits, '0')}\0`
  entry.write(name)
  entry.write(`${octal(mode, 7)}${octal(0, 7).repeat(2)}${octal(content.length, 11)}${octal(TIME, 11)}        0`, 100)
  entry.write('ustar\x0000', 257)
  const checksum = entry.subarray(0, BLOCK).reduce((sum, byte) => sum + byte)
  entry.write(octal(checksum, 6), 148)
  entry.set(content, BLOCK)
  return entry
}
