/**
 * Opens and accesses files by descriptor. Each operation takes one switch to the thread pool. Every failure is a RegistryError that does
 * not mention the path; its cause is the file system's own error.
 */
import {
  close,
  closeSync,
  constants,
  fdatasync,
  fstatSync,
  fsync,
  ftruncate,
  open,
  read,
  readSync,
  rename,
  type Stats,
  unlink,
  write,
} from 'node:fs'
import { promisify } from 'node:util'
import { RegistryError } from '../../runtime/errors.js'

const { O_CREAT, O_EXCL, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_RDWR } = constants

/** Makes the bytes of a file, or the names in a folder, durable. It is a parameter of the store so that tests can make it fail. */
export type Sync = (descriptor: number, what: 'bytes' | 'names') => Promise<void>

/** Opens an existing regular file; undefined if it does not exist. Throws `corrupt` if a link or device is in its place. */
export async function openFile(path: string, access: 'read' | 'write'): Promise<number | undefined> {
  // O_NONBLOCK: opening a pipe that somebody put there must not wait for its other end. It has no effect on regular files.
  const flags = (access === 'read' ? O_RDONLY : O_RDWR) | O_NOFOLLOW | O_NONBLOCK
  const descriptor = await openAsync(path, flags).catch((error: unknown) => {
    if (codeOf(error) === 'ENOENT') return undefined
    if (['ELOOP', 'ENXIO', 'EISDIR'].includes(codeOf(error))) throw notPlain(error)
    throw diskError(error)
  })
  if (descriptor === undefined) return undefined
  if (fstatSync(descriptor).isFile()) return descriptor
  await closeFile(descriptor)
  throw notPlain(undefined)
}

/** Creates a file for reading and writing; undefined if the name is taken. */
export async function createFile(path: string): Promise<number | undefined> {
  return openAsync(path, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW, 0o640).catch((error: unknown) => {
    if (codeOf(error) === 'EEXIST') return undefined
    throw diskError(error)
  })
}

/** Synchronous: for an open descriptor, the system answers from memory. */
export function statOf(descriptor: number): Stats {
  return fstatSync(descriptor)
}

/** Fills `into`, beginning at `position` in the file. Reads fewer bytes only at the end of the file. */
export async function readFully(descriptor: number, into: Uint8Array, position: number): Promise<number> {
  for (let done = 0; ;) {
    const { bytesRead } = await readAsync(descriptor, into, done, into.length - done, position + done).catch(rethrow)
    done += bytesRead
    if (bytesRead === 0 || done === into.length) return done
  }
}

/**
 * Reads a part of a file synchronously. It is meant for parts in the system's page cache: if the disk must be read, the whole process
 * waits.
 */
export function readNow(
  descriptor: number,
  position: number,
  length: number,
  into: Uint8Array | undefined,
): Uint8Array | undefined {
  const bytes = into && into.length >= length ? into.subarray(0, length) : Buffer.allocUnsafeSlow(length)
  try {
    return readSync(descriptor, bytes, 0, length, position) === length ? bytes : undefined
  } catch (error) {
    throw diskError(error)
  }
}

export async function writeFully(descriptor: number, bytes: Uint8Array, position: number): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    const { bytesWritten } = await writeAsync(descriptor, bytes, done, bytes.length - done, position + done).catch(
      rethrow,
    )
    done += bytesWritten
  }
}

export async function truncateFile(descriptor: number, size: number): Promise<void> {
  await truncateAsync(descriptor, size).catch(rethrow)
}

export async function closeFile(descriptor: number): Promise<void> {
  await closeAsync(descriptor).catch(rethrow)
}

/** Synchronous. For small files and for files that keep their name: closing them neither frees nor flushes anything. */
export function closeNow(descriptor: number): void {
  try {
    closeSync(descriptor)
  } catch (error) {
    throw diskError(error)
  }
}

async function renameFile(from: string, to: string): Promise<void> {
  await renameAsync(from, to).catch(rethrow)
}

/** Removes a file, if it exists. */
export async function removeFile(path: string): Promise<void> {
  await unlinkAsync(path).catch((error: unknown) => {
    if (codeOf(error) !== 'ENOENT') throw diskError(error)
  })
}

/** Uses the operating system's sync. */
export async function syncToDisk(descriptor: number, what: 'bytes' | 'names'): Promise<void> {
  await (what === 'bytes' ? fdatasyncAsync(descriptor) : fsyncAsync(descriptor)).catch(rethrow)
}

export function diskError(error: unknown): RegistryError {
  if (error instanceof RegistryError) return error
  const [message, code] = SENTENCES[codeOf(error)] ?? ['The disk that holds the blobs failed', 'disk_failed']
  return new RegistryError('unavailable', message, { code, cause: error, retryAfter: 60 })
}

const openAsync = promisify(open)
const readAsync = promisify(read)
const writeAsync = promisify(write)
const truncateAsync = promisify(ftruncate)
const closeAsync = promisify(close)
const renameAsync = promisify(rename)
const unlinkAsync = promisify(unlink)
const fdatasyncAsync = promisify(fdatasync)
const fsyncAsync = promisify(fsync)

const FULL: [string, string] = ['The disk that holds the blobs is full', 'disk_full']
const TOO_MANY: [string, string] = ['Too many files are open', 'too_many_files']
const SENTENCES: Record<string, [string, string]> = {
  ENOSPC: FULL,
  EDQUOT: FULL,
  EROFS: ['The disk that holds the blobs is read-only', 'disk_read_only'],
  EMFILE: TOO_MANY,
  ENFILE: TOO_MANY,
}

function rethrow(error: unknown): never {
  throw diskError(error)
}

function notPlain(cause: unknown): RegistryError {
  return new RegistryError('corrupt', 'Something that is not a plain file lies in the place of a blob', { cause })
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : ''
}

/** A file in incoming/ for bytes that have no name yet. It is either placed under its final name or discarded. */
export class TemporaryFile {
  readonly path: string
  readonly descriptor: number
  #open = true

  /** Takes ownership of the descriptor. */
  constructor(path: string, descriptor: number) {
    this.path = path
    this.descriptor = descriptor
  }

  static async create(path: string): Promise<TemporaryFile> {
    const descriptor = await createFile(path)
    if (descriptor === undefined) throw new RegistryError('conflict', 'A temporary name was taken')
    return new TemporaryFile(path, descriptor)
  }

  /** Closes the descriptor only once, because its number may have been reused for another file. */
  close(): void {
    if (!this.#open) return
    this.#open = false
    closeNow(this.descriptor)
  }

  /** Moves the file to its final name. The descriptor stays open. */
  async rename(to: string): Promise<void> {
    await renameFile(this.path, to)
  }

  /** Used after errors, so it reports none itself. Files that it cannot delete are deleted at the next start. */
  async discard(): Promise<void> {
    try {
      this.close()
    } catch {
      // The descriptor is free even if closing it failed.
    }
    await removeFile(this.path).catch(() => undefined)
  }
}

/**
 * A folder whose names can be made durable. Calls that arrive during a sync share the next one, which begins after all of them and
 * therefore covers their renames.
 */
export class SyncedFolder {
  readonly #path: string
  readonly #sync: Sync
  #descriptor: Promise<number> | undefined
  #running: Promise<void> | undefined
  #next: Promise<void> | undefined

  constructor(path: string, sync: Sync) {
    this.#path = path
    this.#sync = sync
  }

  /** When this resolves, all names that were added or removed before the call are durable. */
  sync(): Promise<void> {
    // Windows cannot sync a folder.
    if (process.platform === 'win32') return Promise.resolve()
    if (!this.#running) return this.#run()
    this.#next ??= this.#running.then(ignore, ignore).then(() => {
      this.#next = undefined
      return this.#run()
    })
    return this.#next
  }

  async close(): Promise<void> {
    await (this.#next ?? this.#running)?.then(ignore, ignore)
    const descriptor = await this.#descriptor?.then(
      (opened) => opened,
      () => undefined,
    )
    this.#descriptor = undefined
    if (descriptor !== undefined) await closeFile(descriptor)
  }

  #run(): Promise<void> {
    const run = this.#open()
      .then((descriptor) => this.#sync(descriptor, 'names'))
      .finally(() => {
        if (this.#running === run) this.#running = undefined
      })
    this.#running = run
    return run
  }

  #open(): Promise<number> {
    this.#descriptor ??= promisify(open)(this.#path, 'r').catch((error: unknown) => {
      this.#descriptor = undefined
      throw diskError(error)
    })
    return this.#descriptor
  }
}

/** Makes the names in a folder durable once. */
export async function syncFolder(path: string, sync = syncToDisk): Promise<void> {
  const folder = new SyncedFolder(path, sync)
  try {
    await folder.sync()
  } finally {
    await folder.close()
  }
}

function ignore(): void {}

/** Whether the disk failed. Bytes on their way into a cache can still be passed on then. */
export function isDiskFailure(error: unknown): boolean {
  return error instanceof RegistryError && (error.code.startsWith('disk_') || error.code === 'too_many_files')
}

/** Whether the disk could not deliver some bytes, as with a bad sector or a wrong checksum of the file system. */
export function isUnreadable(error: unknown): boolean {
  return ['EIO', 'EBADMSG'].includes(codeOf(diskError(error).cause))
}
