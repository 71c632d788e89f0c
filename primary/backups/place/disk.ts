/**
 * How backups use the disk. The main thread answers requests, and leaves waiting to the thread pool. Other threads wait themselves: handing
 * a small file over to the pool takes longer than writing it.
 */
import { execFile } from 'node:child_process'
import * as fs from 'node:fs'
import { release } from 'node:os'
import { promisify } from 'node:util'
import { isMainThread } from 'node:worker_threads'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type Sync, syncToDisk } from '../../../protocol/stores/blobs/descriptor.js'
import type { BufferPool } from '../../../protocol/stores/disk/writing.js'
import type { VaultRange } from './files.js'

interface DiskCalls {
  open(path: string, flags: string, mode?: number): number | Promise<number>
  close(descriptor: number): void | Promise<void>
  rename(from: string, to: string): void | Promise<void>
  /** Returns the number of bytes. */
  read(descriptor: number, into: Uint8Array, position: number): number | Promise<number>
  write(descriptor: number, parts: readonly Uint8Array[]): number | Promise<number>
}

const [read, writev] = [promisify(fs.read), promisify(fs.writev)]

const pooled: DiskCalls = {
  open: promisify(fs.open),
  close: promisify(fs.close),
  rename: promisify(fs.rename),
  read: async (descriptor, into, position) => (await read(descriptor, into, 0, into.length, position)).bytesRead,
  write: async (descriptor, parts) => (await writev(descriptor, parts)).bytesWritten,
}

const direct: DiskCalls = {
  open: fs.openSync,
  close: fs.closeSync,
  rename: fs.renameSync,
  read: (descriptor, into, position) => fs.readSync(descriptor, into, 0, into.length, position),
  write: fs.writevSync,
}

export const disk = isMainThread ? pooled : direct

/** Reads a file. A chunk is valid until the next one is requested. Throws `missing` and `corrupt`, which call the file `name`. */
export async function* chunksOf(
  path: string,
  buffers: BufferPool,
  name: string,
  { start, end }: VaultRange = { start: 0, end: Number.POSITIVE_INFINITY },
): AsyncGenerator<Uint8Array, void, undefined> {
  const buffer = buffers.take()
  let descriptor: number | undefined
  try {
    descriptor = await disk.open(path, 'r')
    for (let at = start; at < end;) {
      const filled = await disk.read(descriptor, buffer.subarray(0, Math.min(buffer.length, end - at)), at)
      if (filled === 0) return
      at += filled
      yield buffer.subarray(0, filled)
    }
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ENOTDIR') throw new RegistryError('missing', `${name} is missing`, { cause })
    if (code === 'EIO') throw new RegistryError('corrupt', `${name} cannot be read`, { cause })
    throw cause
  } finally {
    buffers.give(buffer)
    if (descriptor !== undefined) await disk.close(descriptor)
  }
}

export const LARGE_BYTES = 1024 * 1024
/** Older kernels do not report bytes that could not be written. */
const REPORTS = process.platform === 'linux' && versionOf(release()) >= 5.08

const run = promisify(execFile)

/**
 * Makes many files durable at a time. A sync of a small file takes the disk about as long as one of a whole file system, and copies of
 * packages are mostly small files. Those that arrive during a sync share the next one. Large files are synced one by one, so that the disk
 * writes while others are being encrypted. All files must be on the file system of `folder`.
 */
export function groupedSync(folder: string): Sync {
  let running: Promise<unknown> = Promise.resolve()
  let next: Promise<boolean> | undefined
  /** Calls that arrive before it begins share it. */
  const join = (): Promise<boolean> => {
    next ??= running.then(() => {
      next = undefined
      const syncing = run('sync', ['-f', folder]).then(
        () => true,
        () => false,
      )
      running = syncing
      return syncing
    })
    return next
  }
  return async (descriptor, what) => {
    const isLarge = what === 'bytes' && fs.fstatSync(descriptor).size >= LARGE_BYTES
    // After a failure, each file tells whether its own bytes were lost.
    if (!REPORTS || isLarge || !(await join())) await syncToDisk(descriptor, what)
  }
}

/** Such as 5.08 for "5.8.0-generic". */
function versionOf(text: string): number {
  const [major = 0, minor = 0] = text.split('.').map(Number)
  return major + minor / 100
}
