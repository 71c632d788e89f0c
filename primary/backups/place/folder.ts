/** Backups in a folder of a disk. */
import { randomUUID } from 'node:crypto'
import { access, mkdir, readdir, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type Sync, syncFolder, syncToDisk } from '../../../protocol/stores/blobs/descriptor.js'
import { BufferPool, READ_BYTES } from '../../../protocol/stores/disk/writing.js'
import { chunksOf, disk, groupedSync, LARGE_BYTES } from './disk.js'
import type { ListedVaultFile, VaultFiles, VaultRange } from './files.js'

const WRITE_BYTES = 1024 * 1024
/** Small files that are made durable together. Each is open until then, since its descriptor tells whether bytes were lost. */
const GROUP = 256
/** Fewer files are synced one by one. A sync of the file system starts a process, which stalls this one for several milliseconds. */
const LEAST_GROUPED = 32
/** Marks files that are being written. */
const UNFINISHED = '.unfinished'
/** Age at which an unfinished file was left behind by a crash. */
const ABANDONED_MS = 86_400_000

interface Draft {
  descriptor: number
  path: string
  target: string
}

export class FolderFiles implements VaultFiles {
  readonly #root: string
  /** Folders with names that may not be durable yet. */
  readonly #unsettled = new Set<string>()
  readonly #made = new Set<string>()
  readonly #buffers = new BufferPool(READ_BYTES)
  readonly #groupedSync: Sync
  /** Small files that have no name yet. */
  #drafts: Draft[] = []
  #naming: Promise<void> = Promise.resolve()
  #next: Promise<void> | undefined
  /** Why files that had been accepted were lost. */
  #loss: unknown

  constructor(root: string) {
    this.#root = root
    this.#groupedSync = groupedSync(root)
  }

  async write(path: string, bytes: AsyncIterable<Uint8Array>): Promise<void> {
    const target = join(this.#root, path)
    const draft = `${target}.${randomUUID().slice(-12)}${UNFINISHED}`
    try {
      await this.#makeFolder(dirname(target))
      const descriptor = await disk.open(draft, 'wx', 0o600)
      let size = 0
      try {
        for await (const parts of gathered(bytes)) size += await writeAll(descriptor, parts)
      } catch (error) {
        await disk.close(descriptor)
        throw error
      }
      const written = { descriptor, path: draft, target }
      if (size >= LARGE_BYTES) return await this.#name([written])
      this.#drafts.push(written)
      if (this.#drafts.length >= GROUP) await this.#nameDrafts()
    } catch (error) {
      await rm(draft, { force: true }).catch(() => undefined)
      throw explained(error)
    }
  }

  read(path: string, range?: VaultRange): AsyncGenerator<Uint8Array, void, undefined> {
    return chunksOf(join(this.#root, path), this.#buffers, `${path} in the backup`, range)
  }

  async has(path: string): Promise<boolean> {
    const target = join(this.#root, path)
    const isThere = await access(target).then(
      () => true,
      () => false,
    )
    if (isThere) this.#unsettled.add(dirname(target))
    return isThere
  }

  async *list(folder: string): AsyncGenerator<ListedVaultFile, void, undefined> {
    const entries = await readdir(join(this.#root, folder), { withFileTypes: true }).catch((error) => {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
      throw explained(error)
    })
    for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const path = join(folder, entry.name)
      if (entry.isDirectory()) yield* this.list(path)
      else {
        const found = await stat(join(this.#root, path)).catch(() => undefined)
        if (!found) continue
        if (!entry.name.endsWith(UNFINISHED)) yield { path, size: found.size, writtenAtMs: found.mtimeMs }
        else if (Date.now() - found.mtimeMs > ABANDONED_MS) await this.delete(path)
      }
    }
  }

  async delete(path: string): Promise<void> {
    if (this.#drafts.length > 0) await this.#nameDrafts()
    await rm(join(this.#root, path), { force: true }).catch((error) => {
      throw explained(error)
    })
  }

  async settle(): Promise<void> {
    await this.#nameDrafts()
    if (this.#loss !== undefined) throw explained(this.#loss)
    const folders = [...this.#unsettled]
    this.#unsettled.clear()
    await Promise.all(folders.map((folder) => syncFolder(folder, this.#syncFor(folders))))
  }

  async close(): Promise<void> {
    await this.#nameDrafts().catch(() => undefined)
  }

  #syncFor({ length }: readonly unknown[]): Sync {
    return length < LEAST_GROUPED ? syncToDisk : this.#groupedSync
  }

  /** Names all drafts. Those that are written meanwhile form the next group. */
  #nameDrafts(): Promise<void> {
    if (this.#next) return this.#next
    const next = this.#naming.then(async () => {
      this.#next = undefined
      await this.#name(this.#drafts.splice(0))
    })
    this.#next = next
    this.#naming = next.catch((error: unknown) => {
      this.#loss ??= error
    })
    return next
  }

  /** Bytes are durable before they get their name. */
  async #name(drafts: readonly Draft[]): Promise<void> {
    try {
      // A failed sync is never repeated: the system may have dropped the bytes.
      const synced = await Promise.allSettled(
        drafts.map(({ descriptor }) => this.#syncFor(drafts)(descriptor, 'bytes')),
      )
      for (const { descriptor } of drafts) await disk.close(descriptor)
      for (const one of synced) if (one.status === 'rejected') throw one.reason
      for (const { path, target } of drafts) {
        await disk.rename(path, target)
        this.#unsettled.add(dirname(target))
      }
    } catch (error) {
      for (const { path } of drafts) await rm(path, { force: true }).catch(() => undefined)
      throw error
    }
  }

  async #makeFolder(folder: string): Promise<void> {
    if (this.#made.has(folder)) return
    const first = await mkdir(folder, { recursive: true, mode: 0o700 })
    if (first !== undefined)
      for (let made = folder; made.length >= first.length; made = dirname(made)) this.#unsettled.add(dirname(made))
    this.#made.add(folder)
  }
}

/** Several chunks at a time, so that the thread pool is asked less often. */
async function* gathered(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array[], void, undefined> {
  let parts: Uint8Array[] = []
  let size = 0
  for await (const chunk of bytes) {
    parts.push(chunk)
    size += chunk.length
    if (size < WRITE_BYTES) continue
    yield parts
    parts = []
    size = 0
  }
  if (size > 0) yield parts
}

/** Returns the number of bytes. */
async function writeAll(descriptor: number, parts: readonly Uint8Array[]): Promise<number> {
  const size = parts.reduce((sum, { length }) => sum + length, 0)
  let written = await disk.write(descriptor, parts)
  // A disk that is almost full accepts a part of the bytes. The next write then fails with the reason.
  while (written < size) written += await disk.write(descriptor, [Buffer.concat(parts).subarray(written)])
  return size
}

const SENTENCES: Record<string, [sentence: string, code: string]> = {
  ENOSPC: ['The disk that holds the backups is full', 'disk_full'],
  EDQUOT: ['The disk that holds the backups is full', 'disk_full'],
  ENOTDIR: ['The place of the backups is not a folder', 'disk_refused'],
  EROFS: ['The disk that holds the backups is read-only', 'disk_read_only'],
  EACCES: ['The folder with the backups cannot be written to by this user', 'disk_refused'],
}

function explained(error: unknown): unknown {
  const { code } = error as NodeJS.ErrnoException
  if (error instanceof RegistryError || code === undefined) return error
  const [sentence, name] = SENTENCES[code] ?? ['The disk that holds the backups failed', 'disk_failed']
  return new RegistryError('unavailable', sentence, { code: name, cause: error })
}
