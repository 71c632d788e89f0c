/**
 * Keeps inputs from their first byte until they have been read: ordinary ones in memory, large ones in files. An input asks for a reading
 * process only when it is complete, so that a slow sender keeps nobody waiting.
 */
import { randomUUID } from 'node:crypto'
import { type FileHandle, mkdir, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RegistryError } from '../errors.js'

export interface WaitingInput {
  /** The bytes, or the path of the file that holds them. */
  content: Buffer | string
  /** Must be called once. */
  leave(): Promise<void>
}

const MIB = 1024 * 1024
const ORDINARY_BYTES = 2 * MIB
/** Once this much waits in memory, further inputs go to files unless they are small. */
const MEMORY_BYTES = 32 * MIB
const SMALL_BYTES = 64 * 1024
const MOST_BYTES_OF_CLIENT = 1024 * MIB
const MOST_BYTES = 4096 * MIB

class WaitingRoom {
  #folder: string | undefined
  readonly #bytesOf = new Map<string, number>()
  #bytes = 0
  #bytesInMemory = 0

  /** Keeps files in this folder instead of the system's temporary one, which may be in memory. Removes what a killed process left there. */
  async useFolder(folder: string): Promise<() => Promise<void>> {
    await rm(folder, { recursive: true, force: true })
    this.#folder = folder
    return async () => {
      if (this.#folder === folder) this.#folder = undefined
    }
  }

  /** Throws `throttled` if too much waits already, and `unavailable` if no file can be written. */
  async admit(chunks: AsyncIterable<Uint8Array>, client: string): Promise<WaitingInput> {
    const parts: Buffer[] = []
    let [size, inMemory] = [0, 0]
    let path: string | undefined
    let file: FileHandle | undefined
    const keepInMemory = (bytes: number): void => {
      this.#bytesInMemory += bytes - inMemory
      inMemory = bytes
    }
    const leave = async (): Promise<void> => {
      this.#count(client, -size)
      keepInMemory(0)
      if (path !== undefined) await rm(path, { force: true }).catch(() => undefined)
    }
    try {
      for await (const chunk of chunks) {
        size += chunk.length
        if (!this.#count(client, chunk.length) && size > SMALL_BYTES) throw crowded()
        if (!file && size <= (this.#bytesInMemory < MEMORY_BYTES ? ORDINARY_BYTES : SMALL_BYTES)) {
          // A chunk is valid only until the next one is requested.
          parts.push(Buffer.from(chunk))
          keepInMemory(size)
          continue
        }
        path ??= join(this.#folder ?? tmpdir(), `cairn-reading-${randomUUID()}`)
        file ??= await this.#create(path).catch(noRoom)
        for (const part of [...parts.splice(0), chunk]) await file.appendFile(part).catch(noRoom)
        keepInMemory(0)
      }
      return { content: path ?? Buffer.concat(parts, size), leave }
    } catch (error) {
      await leave()
      throw error
    } finally {
      parts.length = 0
      await file?.close().catch(() => undefined)
    }
  }

  /** An empty file in the same folder, to append to and to read. It has no name, so closing it frees its room. */
  async scratchFile(): Promise<FileHandle> {
    const path = join(this.#folder ?? tmpdir(), `cairn-reading-${randomUUID()}`)
    const file = await this.#create(path)
    await rm(path).catch(() => undefined)
    return file
  }

  /** Returns whether there is room. */
  #count(client: string, bytes: number): boolean {
    const own = (this.#bytesOf.get(client) ?? 0) + bytes
    if (own > 0) this.#bytesOf.set(client, own)
    else this.#bytesOf.delete(client)
    this.#bytes += bytes
    return own <= MOST_BYTES_OF_CLIENT && this.#bytes <= MOST_BYTES
  }

  async #create(path: string): Promise<FileHandle> {
    if (this.#folder !== undefined) await mkdir(this.#folder, { recursive: true })
    return open(path, 'ax+', 0o600)
  }
}

export const waitingRoom: WaitingRoom = new WaitingRoom()

function crowded(): RegistryError {
  return new RegistryError('throttled', 'Too many large documents are waiting to be read', { retryAfter: 5 })
}

function noRoom(cause: unknown): never {
  throw new RegistryError('unavailable', 'There is no room on the disk for a large document', { cause })
}
