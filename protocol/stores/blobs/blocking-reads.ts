/**
 * Limits the harm of synchronous reads, which block the process if the data is not in the page cache. After one that took longer than
 * `SLOW_MS`, reads are left to the thread pool for ten times as long as it took, so a slow disk blocks the process for a tenth of the time
 * at most.
 */
const SLOW_MS = 1
const PAUSE = 10

export class BlockingReads {
  #pausedUntilMs = 0

  /** Returns undefined during a pause. */
  run<T>(read: () => T): T | undefined {
    const began = performance.now()
    if (began < this.#pausedUntilMs) return undefined
    const result = read()
    const tookMs = performance.now() - began
    if (tookMs > SLOW_MS && diskWasRead()) this.#pausedUntilMs = began + tookMs * PAUSE
    return result
  }
}

let diskReads = 0

/** Whether this process has read from the disk since the last call. If not, a read was slow because the processor was busy. */
function diskWasRead(): boolean {
  const before = diskReads
  diskReads = process.resourceUsage().fsRead
  return diskReads !== before
}
