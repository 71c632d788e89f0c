/** Unpacks one file in this thread (unpacking.ts). The libraries for xz and zstd are WebAssembly, whose memory goes with the thread. */
import { ReadableStream } from 'node:stream/web'
import { parentPort, workerData } from 'node:worker_threads'
import xz from 'xz-decompress'
import { ZSTDDecoder } from 'zstddec/stream'
import { unpackBzip2 } from './bzip2.js'
import type { Packing, UnpackingMessage, UnpackingOrder } from './unpacking.js'

/** Content is sent in parts of this size, since each message costs more than its bytes. */
const PART_BYTES = 256 * 1024
/** Parts that the other thread has not taken. */
const MAX_SENT = 8
/** Frames without content in one chunk. The library also returns nothing, again and again, after an error. */
const MAX_EMPTY = 1000

const unpackers: Record<Packing, (chunks: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>> = {
  xz: unpackXz,
  zst: unpackZstd,
  bz2: unpackBzip2,
}
const decoderMemory = watchMemory()
const chunks: (Uint8Array | undefined)[] = []
let hasChunk = () => {}
let sent = 0
let isTaken = () => {}

parentPort?.on('message', (order: UnpackingOrder) => {
  if (order === 'taken') {
    sent--
    return isTaken()
  }
  chunks.push(order === 'end' ? undefined : order)
  hasChunk()
})

try {
  let part = Buffer.allocUnsafeSlow(PART_BYTES)
  let filled = 0
  for await (const piece of unpackers[workerData as Packing](arriving())) {
    for (let at = 0; at < piece.length;) {
      if (filled === PART_BYTES) {
        await send(part)
        part = Buffer.allocUnsafeSlow(PART_BYTES)
        filled = 0
      }
      const fitting = piece.subarray(at, at + PART_BYTES - filled)
      part.set(fitting, filled)
      filled += fitting.length
      at += fitting.length
    }
  }
  await send(part.subarray(0, filled))
  say('complete')
} catch (error) {
  say({ failure: String(error) })
}

async function send(part: Buffer<ArrayBuffer>): Promise<void> {
  say({ bytes: part, memory: decoderMemory() }, [part.buffer])
  sent++
  while (sent > MAX_SENT)
    await new Promise<void>((resolve) => {
      isTaken = resolve
    })
}

/** Returns a function that tells how many bytes the decoder has reserved. Neither library tells, or takes a limit. */
function watchMemory(): () => number {
  type Instantiated = { instance?: { exports: { memory: { buffer: ArrayBuffer } } } }
  const { WebAssembly: wasm } = globalThis as unknown as {
    WebAssembly: { instantiate(...given: unknown[]): Promise<Instantiated> }
  }
  const instantiate = wasm.instantiate.bind(wasm)
  let made: Instantiated | undefined
  wasm.instantiate = async (...given) => {
    const result = await instantiate(...given)
    // Node's own HTTP parser is loaded in any thread that uses `Response`. It passes a compiled module, and gets a bare instance.
    if (result.instance) made = result
    return result
  }
  return () => made?.instance?.exports.memory.buffer.byteLength ?? Number.POSITIVE_INFINITY
}

function say(message: UnpackingMessage, moved: ArrayBuffer[] = []): void {
  parentPort?.postMessage(message, moved)
}

async function* arriving(): AsyncGenerator<Uint8Array, void, undefined> {
  for (;;) {
    if (chunks.length === 0)
      await new Promise<void>((resolve) => {
        hasChunk = resolve
      })
    const chunk = chunks.shift()
    if (!chunk) return
    const { length } = chunk
    yield chunk
    say(length)
  }
}

async function* unpackXz(packed: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  const pieces = lastByteAlone(packed)
  let isLast = false
  // Reads nothing ahead, so that it is known how much the library has needed.
  const source = new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const { done, value } = await pieces.next()
        if (done) return controller.close()
        isLast = value.isLast
        controller.enqueue(value.bytes)
      },
    },
    { highWaterMark: 0 },
  )
  yield* new xz.XzReadableStream(
    source as globalThis.ReadableStream<Uint8Array>,
  ) as unknown as ReadableStream<Uint8Array>
  // Other programs would go on reading, and unpack what was not looked at here.
  if (!isLast) throw new Error('data behind the end')
}

/** A decoder that needs the last byte has read everything. */
async function* lastByteAlone(
  packed: AsyncIterable<Uint8Array>,
): AsyncGenerator<{ bytes: Uint8Array; isLast: boolean }, void, undefined> {
  let last = new Uint8Array()
  for await (const chunk of packed) {
    if (chunk.length === 0) continue
    for (const bytes of [last, chunk.subarray(0, -1)]) if (bytes.length > 0) yield { bytes, isLast: false }
    last = chunk.slice(-1)
  }
  yield { bytes: last, isLast: true }
}

async function* unpackZstd(packed: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  const decoder = new ZSTDDecoder()
  await decoder.init()
  const ready: Uint8Array[] = []
  let empty = 0
  const check = (part: Uint8Array): Uint8Array => {
    if (part.length === 0 && ++empty > MAX_EMPTY) throw new Error('no content')
    return part
  }
  const parts = decoder.decodeStreaming(shifting(ready))
  let isEmpty = true
  for await (const chunk of packed) {
    ready.push(chunk)
    empty = 0
    isEmpty = false
    // The library cannot wait. It finishes a chunk only when the next one is there.
    while (ready.length > 0) {
      const { done, value } = parts.next()
      if (done) throw new Error('data behind the end')
      yield check(value)
    }
  }
  if (isEmpty) throw new Error('no data')
  for (const part of parts) yield check(part)
}

function* shifting(chunks: Uint8Array[]): Generator<Uint8Array, void, undefined> {
  for (let chunk = chunks.shift(); chunk; chunk = chunks.shift()) yield chunk
}
