/** Files as successive builds make them, for tests of patches. */

import type { Bytes } from '../../protocol/runtime/bytes.js'
import { BufferedBytes } from '../../protocol/stores/disk/disk-bytes.js'
import { Random } from './random.js'

/** Text that gzip packs to about two fifths. The same seed gives the same text. */
export function sourceText(seed: number, bytes: number): Buffer {
  const random = new Random(seed)
  const words = Array.from({ length: 3000 }, () => `${random.below(36 ** (2 + random.below(5))).toString(36)} `)
  const text = Buffer.alloc(bytes)
  for (let at = 0; at < bytes;) at += text.write(random.pick(words), at, 'latin1')
  return text
}

/** The text with a line more near its beginning, and some bytes fewer in its middle. */
export function edited(text: Buffer, line = 'a new line\n'): Buffer {
  const middle = text.length >> 1
  return Buffer.concat([
    text.subarray(0, 100),
    Buffer.from(line),
    text.subarray(100, middle),
    text.subarray(middle + 50),
  ])
}

export function inMemory(bytes: Uint8Array): Bytes {
  return new BufferedBytes(bytes, 'cache')
}
