/**
 * Fetches a range in small parts over several lanes, and yields its bytes in order. A part begins when another has arrived, and
 * lane-queue.ts chooses its lane. The range must fit in memory.
 */
import { setMaxListeners } from 'node:events'
import { PassThrough } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import type { ByteRange } from '../../protocol/runtime/bytes.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'

export type GetRange = (range: ByteRange, signal: AbortSignal | undefined) => Promise<AsyncIterable<Uint8Array>>

const PART_BYTES = 256 * 1024
const PARTS_PER_LANE = 3

export async function* inParts(
  { start, end }: ByteRange,
  lanes: number,
  get: GetRange,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, void, undefined> {
  if (end - start <= PART_BYTES) return yield* await get({ start, end }, signal)
  const left = new AbortController()
  const stop = signal ? AbortSignal.any([signal, left.signal]) : left.signal
  setMaxListeners(0, stop)
  const queue = new ParallelQueue(lanes * PARTS_PER_LANE)
  const parts: PassThrough[] = []
  for (let at = start; at < end; at += PART_BYTES) {
    const range = { start: at, end: Math.min(end, at + PART_BYTES) }
    // The reader gets a part's error when it reaches that part.
    const part = new PassThrough({ highWaterMark: 2 * PART_BYTES }).on('error', () => undefined)
    queue.run(async () => pipeline(await get(range, stop), part)).catch((error: Error) => part.destroy(error))
    parts.push(part)
  }
  try {
    for (const part of parts) yield* part
  } finally {
    left.abort()
  }
}
