/** Writes and reads the records that have files of their own, a block at a time. */

import { createHash } from 'node:crypto'
import { RegistryError } from '../../runtime/errors.js'
import { pace } from '../../runtime/reading/pace.js'
import { BlockingReads } from '../blobs/blocking-reads.js'
import {
  closeFile,
  closeNow,
  createFile,
  openFile,
  readFully,
  readNow,
  statOf,
  writeFully,
} from '../blobs/descriptor.js'

const BLOCK_BYTES = 256 * 1024
/** The last chunk of a reply is copied before it is sent (http/writer.ts), so it is kept this small. */
const LAST_BYTES = 1024
const BEGINNING_BYTES = 2048
/** Other requests get their turn after this much of a body. */
const PACED_BYTES = 4 * BLOCK_BYTES
/** Fresh blocks for a thousand entries a second would keep the collector busy. */
const SPARE_BLOCKS = 64
const spareBlocks: Buffer[] = []
const reads = new BlockingReads()

function takeBlock(): Buffer {
  return spareBlocks.pop() ?? Buffer.allocUnsafeSlow(BLOCK_BYTES)
}

function returnBlock(block: Buffer): void {
  if (spareBlocks.length < SPARE_BLOCKS) spareBlocks.push(block)
}

/** Gathers a record in one block, and begins a file only if that does not suffice. */
export class RecordWriter {
  length = 0
  readonly #block = takeBlock()
  #filled = 0
  #beginning: Buffer | undefined
  #descriptor: number | undefined
  readonly #beforeWriting: (bytes: number) => string

  /** `beforeWriting` makes room for so many more bytes, or throws. It returns the path of the file. */
  constructor(beforeWriting: (bytes: number) => string) {
    this.#beforeWriting = beforeWriting
  }

  /** What has not been flushed. It is valid until `close`. */
  get gathered(): Buffer {
    return this.#block.subarray(0, this.#filled)
  }

  /** The first bytes of the record. */
  get beginning(): Uint8Array {
    return this.#beginning ?? this.gathered
  }

  async add(chunk: Uint8Array): Promise<void> {
    for (let at = 0; at < chunk.length;) {
      if (this.#filled === BLOCK_BYTES) await this.flush()
      const part = chunk.subarray(at, at + BLOCK_BYTES - this.#filled)
      this.#block.set(part, this.#filled)
      this.#filled += part.length
      this.length += part.length
      at += part.length
    }
  }

  async flush(): Promise<void> {
    const path = this.#beforeWriting(this.#filled)
    this.#beginning ??= Buffer.from(this.#block.subarray(0, BEGINNING_BYTES))
    this.#descriptor ??= await createFile(path)
    if (this.#descriptor === undefined) throw new RegistryError('unavailable', 'The name of a new file was taken')
    await writeFully(this.#descriptor, this.gathered, this.length - this.#filled)
    this.#filled = 0
  }

  close(): void {
    returnBlock(this.#block)
    if (this.#descriptor !== undefined) closeNow(this.#descriptor)
  }
}

/**
 * The body of a large record. Its last block is withheld unless all is right, so no reader gets the whole of a wrong body. Throws `corrupt`
 * then. `proof`: the body's digest, or the time of change that the file had when it was compared with that. A chunk is valid only until the
 * next one is requested.
 */
export async function* largeBody(
  path: string,
  size: number,
  proof: { digest: string } | { ctimeMs: number },
): AsyncGenerator<Uint8Array, void> {
  const descriptor = await openFile(path, 'read')
  if (descriptor === undefined) throw damaged()
  const [block, hash] = [takeBlock(), createHash('sha256')]
  const isRight = () =>
    'digest' in proof ? hash.digest('hex') === proof.digest : statOf(descriptor).ctimeMs === proof.ctimeMs
  try {
    for (let at = 0; at < size; at += BLOCK_BYTES) {
      const chunk = block.subarray(0, size - at)
      const isRead = reads.run(() => readNow(descriptor, at, chunk.length, chunk))
      if (!isRead && (await readFully(descriptor, chunk, at)) < chunk.length) throw damaged()
      if ('digest' in proof) hash.update(chunk)
      if (at + chunk.length < size) yield chunk
      else if (!isRight()) throw damaged()
      else yield* [chunk.subarray(0, -LAST_BYTES), chunk.subarray(-LAST_BYTES)].filter(({ length }) => length > 0)
      if (at % PACED_BYTES === 0 && at > 0) await pace.rest()
    }
    // After an early end, the connection may still hold the block.
    returnBlock(block)
  } finally {
    closeFile(descriptor).catch(() => undefined)
  }
}

function damaged(): RegistryError {
  return new RegistryError('corrupt', 'An entry of a build cache is damaged or gone')
}
