/**
 * Makes and applies patches as streams, each in a thread of its own (patch-worker.ts), whose memory goes with it. Only a few threads run at
 * a time. Nothing is verified here: the caller compares what a patch gives with the file's record.
 */
import { on } from 'node:events'
import { Worker } from 'node:worker_threads'
import type { Bytes } from '../../runtime/bytes.js'
import { RegistryError } from '../../runtime/errors.js'
import { Slots } from '../../runtime/slots.js'
import type { RebuiltPart } from './codec/frames.js'
import { damagedPatch, MOST_BYTES } from './codec/symbols.js'

export type PatchInput = Pick<Bytes, 'size' | 'read'>

export interface PatchJob {
  task: 'make' | 'apply'
  baseBytes: number
  /** The size of the new file. */
  size: number
  gapBytes?: number | undefined
}

/** Memory that both threads share: the bytes that were read, whether they are there, and the number of parts on their way. */
export interface PatchSignals {
  memory: Uint8Array
  filled: Int32Array
  untaken: Int32Array
}

/** The `other` input is the new file while a patch is made, and the patch while it is applied. */
export interface PatchRead {
  input: 'base' | 'other'
  position: number
  length: number
}

export type PatchMessage = PatchRead | { part: RebuiltPart } | { isDone: true }
type InputFiller = (into: Uint8Array, position: number, signal: AbortSignal) => Promise<void>

const threads = { make: new Slots(4, 256), apply: new Slots(4, 256) }
/** A thread may compute for this long, and a millisecond longer for so many bytes of the two files. Waiting for input does not count. */
const [LEAST_MS, BYTES_PER_MS] = [60_000, 1000]

/** `gapBytes`: the patch leaves out the pieces of this size for which the base is no help. Default: it stands for the whole file. */
export async function* makePatch(
  base: PatchInput,
  file: PatchInput,
  { gapBytes, signal }: { gapBytes?: number; signal: AbortSignal },
): AsyncGenerator<Uint8Array, void, undefined> {
  const job: PatchJob = { task: 'make', baseBytes: base.size, size: file.size, gapBytes }
  for await (const part of inThread(job, { base: ranges(base), other: ranges(file) }, signal))
    if (typeof part !== 'number') yield part
}

/** Yields the `size` bytes of the new file, and a number for each gap. The bytes stay valid. Throws `corrupt`, and what the inputs throw. */
export async function* applyPatch(
  base: PatchInput,
  patch: AsyncIterable<Uint8Array>,
  { size, signal }: { size: number; signal: AbortSignal },
): AsyncGenerator<RebuiltPart, void, undefined> {
  const chunks = patch[Symbol.asyncIterator]()
  try {
    yield* inThread(
      { task: 'apply', baseBytes: base.size, size },
      { base: ranges(base), other: inOrder(chunks) },
      signal,
    )
  } finally {
    // This is not awaited, since the thread's last read may still wait for the sender.
    chunks.return?.().catch(() => undefined)
  }
}

async function* inThread(
  job: PatchJob,
  inputs: Record<PatchRead['input'], InputFiller>,
  signal: AbortSignal,
): AsyncGenerator<RebuiltPart, void, undefined> {
  await threads[job.task].enter(signal)
  const stop = new AbortController()
  const abort = (): void => stop.abort(signal.reason)
  signal.addEventListener('abort', abort)
  let worker: Worker | undefined
  try {
    signal.throwIfAborted()
    const shared = { memory: new Uint8Array(new SharedArrayBuffer(MOST_BYTES)), filled: counter(), untaken: counter() }
    worker = new Worker(new URL('./patch-worker.js', import.meta.url), {
      workerData: { job, ...shared },
      resourceLimits: { maxYoungGenerationSizeMb: 12 },
    })
    let deadline = performance.now() + LEAST_MS + (job.baseBytes + job.size) / BYTES_PER_MS
    const answer = async ({ input, position, length }: PatchRead): Promise<void> => {
      const begun = performance.now()
      if (begun > deadline)
        throw new RegistryError('unavailable', 'The patch takes too long', { code: 'reading_timeout' })
      await inputs[input](shared.memory.subarray(0, length), position, stop.signal)
      deadline += performance.now() - begun
      add(shared.filled, 1)
    }
    worker.on('error', (error) => stop.abort(new RegistryError('corrupt', error.message, { cause: error })))
    worker.on('message', (message: PatchMessage) => {
      if ('input' in message) answer(message).catch((error: unknown) => stop.abort(error))
    })
    for await (const [message] of on(worker, 'message', { signal: stop.signal }) as AsyncIterable<[PatchMessage]>) {
      if ('isDone' in message) return
      if (!('part' in message)) continue
      const begun = performance.now()
      yield message.part
      deadline += performance.now() - begun
      add(shared.untaken, -1)
    }
  } catch (error) {
    throw stop.signal.aborted ? stop.signal.reason : error
  } finally {
    signal.removeEventListener('abort', abort)
    stop.abort()
    await worker?.terminate()
    threads[job.task].leave()
  }
}

function ranges(input: PatchInput): InputFiller {
  return async (into, start, signal) => {
    let filled = 0
    for await (const chunk of input.read({ start, end: start + into.length }, signal)) {
      into.set(chunk, filled)
      filled += chunk.length
    }
    if (filled < into.length) throw new RegistryError('corrupt', 'A file is shorter than its record says')
  }
}

/** The first chunk is requested at once, so that the sender starts while this side does. */
function inOrder(chunks: AsyncIterator<Uint8Array>): InputFiller {
  let first: Promise<IteratorResult<Uint8Array>> | undefined = chunks.next()
  first.catch(() => undefined)
  let rest: Uint8Array = new Uint8Array()
  return async (into) => {
    for (let filled = 0; filled < into.length;) {
      if (rest.length === 0) {
        const next = await (first ?? chunks.next())
        first = undefined
        if (next.done) throw damagedPatch('it ends too early')
        rest = next.value
      }
      const part = rest.subarray(0, into.length - filled)
      into.set(part, filled)
      filled += part.length
      rest = rest.subarray(part.length)
    }
  }
}

function counter(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(4))
}

function add(shared: Int32Array, amount: number): void {
  Atomics.add(shared, 0, amount)
  Atomics.notify(shared, 0)
}
