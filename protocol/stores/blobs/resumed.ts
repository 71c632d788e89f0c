/** A body that goes on where it broke off. The caller makes sure that each continuation belongs to the same version of the file. */
import { setTimeout as delay } from 'node:timers/promises'
import { RegistryError } from '../../runtime/errors.js'

export interface ResumedParts {
  /** The offset of the first byte. */
  start: number
  /** The bytes from `start` on, if they were requested already. */
  first?: AsyncIterable<Uint8Array>
  /** Requests the bytes from an offset on. undefined: this version cannot be had any more. */
  open: (at: number) => Promise<AsyncIterable<Uint8Array> | undefined>
  /** Whether another attempt may succeed after this error. */
  isPassing: (error: unknown) => boolean
  pause?: (ms: number) => Promise<unknown>
}

/** The pauses before the attempts that follow a failure. They begin anew whenever the body has gained `PROGRESS_BYTES`. */
const PAUSES_MS = [0, 250, 1000, 4000]
const PROGRESS_BYTES = 65_536
const INTERRUPTED = 'interrupted'

/** Ends a request on purpose, because its turn or its line is needed for something else. It counts as no failure. */
export function interruption(): RegistryError {
  return new RegistryError('unavailable', 'The download gave way to others', { code: INTERRUPTED, retryAfter: 1 })
}

export function isInterruption(error: unknown): boolean {
  return error instanceof RegistryError && error.code === INTERRUPTED
}

/** Throws the last error if the body cannot be continued. */
export async function* resumed(parts: ResumedParts): AsyncGenerator<Uint8Array, void, undefined> {
  const { open, isPassing, pause = delay } = parts
  let { start: at, first: body } = parts
  let [failures, failedAt] = [0, at]
  let last: unknown = new RegistryError('unavailable', 'This part of the file cannot be fetched', { retryAfter: 1 })
  for (; ; body = undefined) {
    try {
      body ??= await open(at)
      if (!body) break
      for await (const chunk of body) {
        at += chunk.length
        yield chunk
      }
      return
    } catch (error) {
      last = error
    }
    if (isInterruption(last)) continue
    if (at - failedAt >= PROGRESS_BYTES) [failures, failedAt] = [0, at]
    const pauseMs = PAUSES_MS[failures++]
    if (pauseMs === undefined || !isPassing(last)) break
    if (pauseMs > 0) await pause(pauseMs)
  }
  throw last
}
