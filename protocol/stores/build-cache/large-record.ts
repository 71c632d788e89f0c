/** Writes and reads the records that have files of their own, a block at a time. */

import { crc32 } from 'node:zlib'
import { RegistryError } from '../../runtime/errors.js'
import { closeFile, closeNow, createFile, openFile, readFully, writeFully } from '../blobs/descriptor.js'

const BLOCK_BYTES = 512 * 1024
/** Fresh blocks for a thousand entries a second would keep the collector busy. */
const SPARE_BLOCKS = 16
const spareBlocks: Buffer[] = []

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
 * The body of a large record. Its last block is withheld if the checksum is wrong, so no reader gets all of a wrong body. Throws `corrupt`
 * then. A chunk is valid only until the next one is requested.
 */
export async function* largeBody(path: string, size: number, bodyCrc: number): AsyncGenerator<Uint8Array, void> {
  const descriptor = await openFile(path, 'read')
  if (descriptor === undefined) throw damaged()
  const block = takeBlock()
  try {
    for (let at = 0, crc = 0; at < size; at += BLOCK_BYTES) {
      const chunk = block.subarray(0, size - at)
      const isWhole = (await readFully(descriptor, chunk, at)) === chunk.length
      crc = crc32(chunk, crc)
      if (!isWhole || (at + chunk.length === size && crc !== bodyCrc)) throw damaged()
      yield chunk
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
