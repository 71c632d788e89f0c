/**
 * The door for documents that must be read whole. A reader is a function from bytes to a small result. A small input is read in place. A
 * larger one arrives completely, waits for its turn, and is read in another process (lane.ts), where it can neither delay requests nor
 * exhaust the memory of the registry.
 */
import { readFile } from 'node:fs/promises'
import { bounded } from '../bounded.js'
import { singleChunk } from '../chunks.js'
import { RegistryError } from '../errors.js'
import { overBudget, pastLimit } from './budget.js'
import { HeapExhausted, Lane } from './lane.js'
import { pace } from './pace.js'
import { waitingRoom } from './waiting-room.js'

export interface ReaderDefinition<Options, Result> {
  /** The file that exports the reader: `new URL('./NAME.reader.js', import.meta.url)`. No two such files have the same name. */
  module: URL
  /** The subject of errors, such as 'The lock file'. It also tells the readers of one file apart. */
  what: string
  mostBytes: number
  /** The size up to which even the worst input takes only some milliseconds. Default: 64 KiB. */
  inPlaceBytes?: number
  /** Whether the input needs code of a format module. Lanes do not load modules, so it is read in place. */
  needsModule?(options: Options): boolean
  /** This function has no side effects. Options and result are data that `structuredClone` can copy. */
  read(bytes: Buffer, options: Options): Result | Promise<Result>
}

/** On whose behalf an input is read. Clients take turns. */
export interface ReadingClient {
  /** A name for an account, an address or a job. */
  client: string
  signal?: AbortSignal | undefined
}

export interface DocumentReader<Options, Result> {
  /**
   * Throws what `read` throws; `too_large` for an input past a limit (`isOverBudget`); `unavailable` or `throttled` for one that may succeed
   * later.
   */
  (input: Uint8Array | AsyncIterable<Uint8Array>, options: Options, client: ReadingClient): Promise<Result>
  readonly definition: ReaderDefinition<Options, Result>
}

const IN_PLACE_BYTES = 64 * 1024
const ARRIVAL_MS = 300_000
/** Ordinary inputs have a lane of their own, so that they never wait for large ones. The two heaps bound the memory of all reading. */
const ordinary = new Lane({ heapMiB: 96, deadlineMs: 20_000 })
const large = new Lane({ heapMiB: 224, deadlineMs: 60_000, idleMs: 2000 })

export function reader<Options, Result>(given: ReaderDefinition<Options, Result>): DocumentReader<Options, Result> {
  const definition = withDepthLimit(given)
  const { module, what, mostBytes, inPlaceBytes = IN_PLACE_BYTES } = definition
  const read = async (
    input: Uint8Array | AsyncIterable<Uint8Array>,
    options: Options,
    { client, signal }: ReadingClient,
  ): Promise<Result> => {
    const chunks = input instanceof Uint8Array ? singleChunk(input) : arriving(input, what, signal)
    const waiting = await waitingRoom.admit(limited(chunks, what, mostBytes), client)
    try {
      const { content } = waiting
      if ((typeof content !== 'string' && content.length <= inPlaceBytes) || definition.needsModule?.(options)) {
        const bytes = typeof content === 'string' ? await readFile(content) : content
        if (pace.isDue) await pace.rest()
        return await definition.read(bytes, options)
      }
      const inLane = (lane: Lane) => lane.read({ module: module.href, what, content, options }, client, signal)
      if (typeof content === 'string') return (await inLane(large)) as Result
      return (await inLane(ordinary).catch((error: unknown) => {
        if (error instanceof HeapExhausted) return inLane(large)
        throw error
      })) as Result
    } finally {
      await waiting.leave()
    }
  }
  return Object.assign(read, { definition })
}

/** Libraries walk documents by recursion, so the stack is a limit, too. */
function withDepthLimit<Options, Result>(
  definition: ReaderDefinition<Options, Result>,
): ReaderDefinition<Options, Result> {
  return {
    ...definition,
    async read(bytes, options) {
      try {
        return await definition.read(bytes, options)
      } catch (error) {
        const isTooDeep = error instanceof RangeError && error.message.includes('call stack')
        throw isTooDeep ? overBudget(`${definition.what} is nested too deeply to be read`) : error
      }
    },
  }
}

async function* limited(
  chunks: AsyncIterable<Uint8Array>,
  what: string,
  mostBytes: number,
): AsyncGenerator<Uint8Array, void, undefined> {
  let size = 0
  for await (const chunk of chunks) {
    size += chunk.length
    if (size > mostBytes) throw pastLimit(what, mostBytes, 'bytes')
    yield chunk
  }
}

async function* arriving(
  chunks: AsyncIterable<Uint8Array>,
  what: string,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, void, undefined> {
  signal?.throwIfAborted()
  const end = new AbortController()
  const late = () => new RegistryError('unavailable', `${what} did not arrive in time`, { code: 'body_timeout' })
  const timer = setTimeout(() => end.abort(late()), ARRIVAL_MS)
  const abort = (): void => end.abort(signal?.reason)
  signal?.addEventListener('abort', abort)
  try {
    yield* bounded(chunks, Number.POSITIVE_INFINITY, end.signal)
  } finally {
    clearTimeout(timer)
    signal?.removeEventListener('abort', abort)
  }
}
