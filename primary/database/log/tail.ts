/**
 * The newest part of the signed log, on the primary's own disk. It shows when the database has lost its last commits, because a standby
 * took over or a backup was restored, and gives them back (restore.ts).
 *
 *     <dir>/tail.jsonl   <dir>/tail.old.jsonl     a signed batch on each line; the older file is replaced when the newer one is full
 *
 * Lines are appended without a sync. They survive a crash of this process; after a power loss, the database has the same changes. A
 * truncated line is skipped.
 */
import { appendFile, closeSync, createReadStream, openSync } from 'node:fs'
import { mkdir, rename, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { type Checkpoint, parseNote } from '../../../protocol/contract/log/checkpoint.js'
import type { LogItem } from '../../../protocol/contract/log/entry.js'
import { Frontier } from '../../../protocol/contract/log/merkle.js'
import type { Position } from '../../../protocol/contract/records/changes.js'

/** Some entries of the log, in order, and the checkpoint that covers them. */
export interface SignedPart {
  items: readonly LogItem[]
  note: string
  /** Notes that introduce new keys of the log, which sign from here on. */
  beginnings: readonly string[]
}

/** The end of the signed log. */
export interface SignedEnd {
  checkpoint: Checkpoint
  note: string
  /** The edge of the Merkle tree at this length. */
  frontier: Frontier
}

const MAX_FILE_BYTES = 16 * 1024 * 1024
/** Others get their turn between the pieces of a long line. A multiple of three bytes needs no padding in Base64. */
const PIECE = 3 * 128 * 1024
const appendTo = promisify(appendFile)

export class LogTail {
  readonly #dir: string
  readonly #fleet: string
  readonly #maxBytes: number
  #end: SignedEnd | undefined
  #bytes = 0

  private constructor(dir: string, fleet: string, maxBytes: number) {
    this.#dir = dir
    this.#fleet = fleet
    this.#maxBytes = maxBytes
  }

  static async open(dir: string, fleet: string, maxBytes = MAX_FILE_BYTES): Promise<LogTail> {
    const tail = new LogTail(dir, fleet, maxBytes)
    await mkdir(dir, { recursive: true, mode: 0o700 })
    for await (const { end } of tail.#read()) tail.#end = end
    tail.#bytes = await stat(tail.#path('tail')).then(
      ({ size }) => size,
      () => 0,
    )
    // The last line may be truncated; the next one must begin on a line of its own.
    if (tail.#bytes > 0) await tail.#append(['\n'])
    return tail
  }

  get end(): SignedEnd | undefined {
    return this.#end
  }

  /** Adds a signed batch. A checkpoint without new entries is written only if it is the first of its epoch. */
  async add(end: SignedEnd, { items, beginnings }: Pick<SignedPart, 'items' | 'beginnings'>): Promise<void> {
    if (items.length > 0 || this.#end?.checkpoint.epoch !== end.checkpoint.epoch) {
      if (this.#bytes > this.#maxBytes) {
        await rename(this.#path('tail'), this.#path('tail.old'))
        this.#bytes = 0
      }
      await this.#append(inPieces(lineOf(end, items, beginnings)))
    }
    this.#end = end
  }

  /** Only the writes go through the thread pool, since a trip there costs more than opening or closing the file. */
  async #append(pieces: Iterable<string>): Promise<void> {
    const descriptor = openSync(this.#path('tail'), 'a', 0o600)
    try {
      for (const piece of pieces) {
        await appendTo(descriptor, piece)
        this.#bytes += piece.length
      }
    } finally {
      closeSync(descriptor)
    }
  }

  /** The batches after a position in the newest epoch, as far as they are kept. */
  async *after(number: number): AsyncGenerator<SignedPart> {
    const epoch = this.#end?.checkpoint.epoch
    for await (const { end, part } of this.#read())
      if (end.checkpoint.epoch === epoch && end.checkpoint.number > number) yield part
  }

  async *#read(): AsyncGenerator<{ end: SignedEnd; part: SignedPart }> {
    for (const name of ['tail.old', 'tail'] as const) {
      const input = createReadStream(this.#path(name))
      try {
        for await (const line of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) {
          const found = parseLine(line)
          // The folder may hold lines of another fleet.
          if (found?.end.checkpoint.fleet === this.#fleet) yield found
        }
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
      } finally {
        input.destroy()
      }
    }
  }

  #path(name: 'tail' | 'tail.old'): string {
    return join(this.#dir, `${name}.jsonl`)
  }
}

export function isBefore(one: Position, other: Position): boolean {
  return one.epoch < other.epoch || (one.epoch === other.epoch && one.number < other.number)
}

type ItemText = [number: number, leafOrSalt: string, body?: string]

/** The JSON text of a batch, in parts. */
function* lineOf(
  { note, frontier }: SignedEnd,
  items: readonly LogItem[],
  beginnings: readonly string[],
): Generator<string, void, undefined> {
  yield `${JSON.stringify({ note, frontier, beginnings }).slice(0, -1)},"items":[`
  for (const [i, item] of items.entries()) {
    yield `${i === 0 ? '' : ','}[${item.number}`
    for (const bytes of 'leaf' in item ? [item.leaf] : [item.salt, item.body]) {
      const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
      yield ',"'
      for (let at = 0; at < buffer.length; at += PIECE) yield buffer.toString('base64', at, at + PIECE)
      yield '"'
    }
    yield ']'
  }
  yield ']}\n'
}

function* inPieces(parts: Iterable<string>): Generator<string, void, undefined> {
  let piece = ''
  for (const part of parts) {
    if (piece.length >= PIECE) {
      yield piece
      piece = ''
    }
    piece += part
  }
  yield piece
}

function itemOf([number, leafOrSalt, body]: ItemText): LogItem {
  const bytes = Buffer.from(leafOrSalt, 'base64')
  return body === undefined ? { number, leaf: bytes } : { number, salt: bytes, body: Buffer.from(body, 'base64') }
}

function parseLine(line: string): { end: SignedEnd; part: SignedPart } | undefined {
  try {
    const { note, frontier, beginnings, items } = JSON.parse(line) as {
      note: string
      frontier: unknown
      beginnings: string[]
      items: ItemText[]
    }
    const checkpoint = parseNote(note)
    if (!checkpoint) return undefined
    const end = { checkpoint, note, frontier: Frontier.fromJSON(frontier) }
    return { end, part: { note, beginnings, items: items.map(itemOf) } }
  } catch {
    return undefined
  }
}
