/** Bytes with a recognisable pattern, in chunks whose buffer is reused, like those read from files. */
import type { Bytes } from '../../../protocol/runtime/bytes.js'

export interface Pattern extends Bytes {
  /** Number of chunks requested. */
  readonly asked: number
  /** Number of iterations that ended, by themselves or by the reader. */
  readonly ended: number
}

export function pattern(size: number, chunk = 64 * 1024): Pattern {
  let asked = 0
  let ended = 0
  return {
    size,
    source: 'cache',
    get asked() {
      return asked
    },
    get ended() {
      return ended
    },
    async *read(range = { start: 0, end: size }) {
      const buffer = Buffer.alloc(chunk)
      try {
        for (let at = range.start; at < range.end; at += chunk) {
          asked++
          const part = buffer.subarray(0, Math.min(chunk, range.end - at))
          fill(part, at)
          yield part
        }
      } finally {
        ended++
      }
    },
  }
}

export function patternBytes(start: number, end: number): Buffer {
  const bytes = Buffer.alloc(end - start)
  fill(bytes, start)
  return bytes
}

/** The pattern repeats after 251 bytes, a prime number, so a repeated, missing or overwritten chunk is detected. */
const PERIOD = 251
const REPEATED = Buffer.from(Array.from({ length: 4096 * PERIOD }, (_, i) => i % PERIOD))

function fill(bytes: Buffer, offset: number): void {
  for (let at = 0; at < bytes.length;) at += REPEATED.copy(bytes, at, (offset + at) % PERIOD)
}
