/**
 * Standard output as the destination of log lines. Lines that cannot be written, because the disk is full or the reader is gone, are
 * dropped: a part goes on without its log. (pino's own destination ends the process, and then waits for room for ever.)
 */
import { writeSync } from 'node:fs'

const STANDARD_OUTPUT = 1
const PAUSE_MS = 10
/** How often a write is retried while the reader is slow, before the line is dropped. */
const MAX_PAUSES = 100

export const standardOutput = {
  write(line: string): void {
    const bytes = Buffer.from(line)
    let pauses = 0
    for (let at = 0; at < bytes.length;)
      try {
        at += writeSync(STANDARD_OUTPUT, bytes, at)
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN' || ++pauses > MAX_PAUSES) return
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PAUSE_MS)
      }
  },
}
