/** Makes or applies one patch in this thread (patches.ts). The thread sleeps while the main thread reads for it. */
import { parentPort, workerData } from 'node:worker_threads'
import { readFrames, writeFrames } from './codec/frames.js'
import type { SeekableFile } from './codec/symbols.js'
import type { PatchJob, PatchMessage, PatchRead, PatchSignals } from './patches.js'

/** Parts that the main thread has not taken yet. */
const MOST_UNTAKEN = 8

const { job, memory, filled, untaken } = workerData as PatchSignals & { job: PatchJob }
const base = seekable('base', job.baseBytes)
const parts =
  job.task === 'make'
    ? writeFrames(base, seekable('other', job.size), job.gapBytes)
    : readFrames(base, (into) => read('other', into, 0), job.size)
for (const made of parts) {
  const part = typeof made === 'number' ? made : new Uint8Array(made)
  Atomics.add(untaken, 0, 1)
  say({ part }, typeof part === 'number' ? [] : [part.buffer])
  while (Atomics.wait(untaken, 0, MOST_UNTAKEN) !== 'not-equal');
}
say({ isDone: true })

function seekable(input: PatchRead['input'], size: number): SeekableFile {
  return { size, read: (into, position) => read(input, into, position) }
}

function read(input: PatchRead['input'], into: Uint8Array, position: number): void {
  if (into.length === 0) return
  Atomics.store(filled, 0, 0)
  say({ input, position, length: into.length })
  while (Atomics.wait(filled, 0, 0) !== 'not-equal');
  into.set(memory.subarray(0, into.length))
}

function say(message: PatchMessage, moved: ArrayBuffer[] = []): void {
  parentPort?.postMessage(message, moved)
}
