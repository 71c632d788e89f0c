/**
 * The last warnings and errors of a primary or node, for the support bundle. They are kept in the data folder, so that they outlast the
 * process, wherever its standard output goes. A full file replaces the one before it. Lines that the disk refuses are dropped.
 */
import { appendFileSync, renameSync, statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { DestinationStream } from './log.js'
import { standardOutput } from './standard-output.js'

const CURRENT = 'warnings.log'
const PREVIOUS = 'warnings.log.1'
const FULL_BYTES = 128 * 1024
/** pino writes the level first: 40 is warn, 50 error and 60 fatal. */
const GRAVE = /^\{"level":[456]0,/

/** Passes all lines on to `to`. */
export function keepingWarnings(data: string, to: DestinationStream = standardOutput): DestinationStream {
  const path = join(data, CURRENT)
  return {
    write(line: string): void {
      to.write(line)
      if (!GRAVE.test(line) || line.length > FULL_BYTES) return
      try {
        appendFileSync(path, line, { mode: 0o600 })
        if (statSync(path).size > FULL_BYTES) renameSync(path, join(data, PREVIOUS))
      } catch {
        // A part goes on without its log.
      }
    },
  }
}

/** JSON lines, the oldest first. */
export async function keptWarnings(data: string): Promise<string[]> {
  const texts = await Promise.all([PREVIOUS, CURRENT].map((name) => readFile(join(data, name), 'utf8').catch(() => '')))
  return texts.flatMap((text) => text.split('\n').slice(0, -1))
}
