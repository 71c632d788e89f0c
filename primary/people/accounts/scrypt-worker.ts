/**
 * Derives keys in a separate thread, so that file reads, which share the process's thread pool, do not wait for it. Where
 * threads have their own priority, this one gets a low priority, so that requests are served first.
 */
import { scryptSync } from 'node:crypto'
import { readlinkSync } from 'node:fs'
import { setPriority } from 'node:os'
import { parentPort } from 'node:worker_threads'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { KeyRequest, KeyResult } from './key-derivation.js'

/** A third of the usual share when all processors are busy. With much less, log-ins on a busy machine take minutes. */
const NICE = 5

lowerPriority()
const turn = new SerialQueue()
parentPort?.on('message', (request: KeyRequest) => {
  void turn.run(async () => parentPort?.postMessage(await derive(request)))
})

async function derive(request: KeyRequest): Promise<KeyResult> {
  const { id, password } = request
  try {
    if ('salt' in request) return { id, key: scryptSync(password, request.salt, request.bytes, request.options) }
    const { foreignCheck } = await import('./foreign/hash.js')
    return { id, key: Uint8Array.of((await foreignCheck(request.foreign)?.(Buffer.from(password))) ? 1 : 0) }
  } catch (error) {
    return { id, failure: error instanceof Error ? error.message : String(error) }
  }
}

/** Lowers this thread's priority on Linux, where each thread has its own. Other systems keep their default. */
function lowerPriority(): void {
  try {
    setPriority(Number(readlinkSync('/proc/thread-self').split('/').at(-1)), NICE)
  } catch {
    // This system has no per-thread priority.
  }
}
