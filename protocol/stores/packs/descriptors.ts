/** Keeps a limited number of packs open for reading. A descriptor is closed only after the reads that use it have ended. */
import { constants, openSync, statSync } from 'node:fs'
import { closeFile, diskError, readFully, readNow, statOf } from '../blobs/descriptor.js'

const MOST_OPEN = 512

interface SharedDescriptor {
  descriptor: number
  /** Includes the map that keeps it open. */
  users: number
}

export class PackDescriptors {
  readonly #open = new Map<string, SharedDescriptor>()
  #isClosed = false

  /** Returns fewer bytes if the file ends before, and none if it does not exist. */
  async read(path: string, position: number, length: number): Promise<Buffer> {
    const file = this.#enter(path)
    if (!file) return Buffer.alloc(0)
    try {
      const bytes = Buffer.allocUnsafeSlow(length)
      return length === 0 ? bytes : bytes.subarray(0, await readFully(file.descriptor, bytes, position))
    } finally {
      leave(file)
    }
  }

  /** Blocks the process. Returns undefined unless all bytes are there. */
  readNow(path: string, position: number, length: number): Uint8Array | undefined {
    const file = this.#enter(path)
    if (!file) return undefined
    try {
      return readNow(file.descriptor, position, length, undefined)
    } finally {
      leave(file)
    }
  }

  /** Whether reads still go to a file that was removed, moved or replaced. */
  isDetached(path: string): boolean {
    const file = this.#open.get(path)
    try {
      return file !== undefined && statSync(path, { throwIfNoEntry: false })?.ino !== statOf(file.descriptor).ino
    } catch (error) {
      throw diskError(error)
    }
  }

  forget(path: string): void {
    const file = this.#open.get(path)
    this.#open.delete(path)
    if (file) leave(file)
  }

  /** Later reads still work, but keep nothing open. */
  close(): void {
    this.#isClosed = true
    for (const path of this.#open.keys()) this.forget(path)
  }

  #enter(path: string): SharedDescriptor | undefined {
    const known = this.#open.get(path)
    if (known) {
      known.users++
      return known
    }
    const descriptor = openNow(path)
    if (descriptor === undefined) return undefined
    if (this.#isClosed) return { descriptor, users: 1 }
    if (this.#open.size >= MOST_OPEN) this.#forgetOldest()
    const file = { descriptor, users: 2 }
    this.#open.set(path, file)
    return file
  }

  /** Deleted packs are closed last, since that loses their bytes. */
  #forgetOldest(): void {
    let chosen = ''
    for (const [path, { descriptor }] of this.#open) {
      chosen = path
      if (statOf(descriptor).nlink > 0) break
    }
    this.forget(chosen)
  }
}

function openNow(path: string): number | undefined {
  try {
    return openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw diskError(error)
  }
}

function leave(file: SharedDescriptor): void {
  // Asynchronous, because closing a deleted file frees its disk space, which can take long.
  if (--file.users === 0) closeFile(file.descriptor).catch(() => undefined)
}
