/**
 * Manages the names of blobs on disk: how bytes get a name, keep it through a crash, and lose it. A name appears only after its bytes are
 * synced, and `place` returns only after the name is synced too. Small blobs lie in packs instead (packs/packs.ts).
 *
 * After a failed sync, nothing more is accepted until a restart: the system
 * may have dropped the bytes that it could not write, and another sync would succeed without them.
 */
import { futimesSync, lstatSync, renameSync } from 'node:fs'
import { lstat, mkdir, readdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import { HASH_BYTES, LEAF_BYTES } from '../../contract/log/merkle.js'
import type { Digest } from '../../contract/records/files.js'
import { RegistryError } from '../../runtime/errors.js'
import { failpoint } from '../../runtime/failpoint.js'
import {
  closeFile,
  diskError,
  openFile,
  readFully,
  removeFile,
  type Sync,
  SyncedFolder,
  statOf,
  TemporaryFile,
  writeFully,
} from '../blobs/descriptor.js'
import { BlobLayout, isDigest, isFan, PACKED_BYTES, TREE_ABOVE_BYTES } from '../blobs/layout.js'
import type { ListedBlob } from '../blobs/store.js'
import { Packs, type PacksOptions } from '../packs/packs.js'

export interface ShelfOptions extends PacksOptions {
  sync: Sync
  /** Whether small blobs are written to packs. */
  usesPacks: boolean
}

export class Shelf {
  readonly packs: Packs
  readonly #usesPacks: boolean
  readonly layout: BlobLayout
  readonly #root: string
  readonly #sync: Sync
  readonly #folders = new Map<string, SyncedFolder>()
  /** Folders below blobs/ whose names are durable. */
  readonly #fans = new Set<string>()
  #failure: RegistryError | undefined

  constructor(root: string, options: ShelfOptions) {
    this.#root = root
    this.#sync = options.sync
    this.#usesPacks = options.usesPacks
    this.layout = new BlobLayout(root)
    const durability = {
      syncBytes: (descriptor: number) => this.syncBytes(descriptor),
      syncNames: () => this.folder(this.layout.packs).sync(),
      syncInventory: () => this.folder(this.layout.inventory).sync(),
      refuseAfterFailure: () => this.#refuseAfterFailure(),
    }
    this.packs = new Packs(this.layout, durability, options)
  }

  /** Creates the folders and deletes files that a crash left in incoming/. */
  async start(): Promise<void> {
    const { blobs, packs, inventory, incoming, uploads } = this.layout
    try {
      let made = false
      for (const folder of this.#usesPacks ? [blobs, packs, incoming, uploads] : [blobs, incoming, uploads])
        made = (await mkdir(folder, { recursive: true, mode: 0o750 })) !== undefined || made
      // A store of an earlier version must also start on a disk without room for this folder.
      if (this.#usesPacks) await mkdir(inventory, { mode: 0o750 }).catch(() => undefined)
      // Sync even if nothing was created: a process that was killed may have created folders without syncing them.
      for (const folder of made ? [blobs, this.#root, dirname(this.#root)] : [blobs, this.#root])
        await this.#syncOnce(folder)
      for (const name of await readdir(blobs)) if (isFan(name)) this.#fans.add(`${blobs}/${name}`)
      for (const name of await readdir(incoming)) await removeFile(`${incoming}/${name}`)
      await this.packs.start()
    } catch (error) {
      throw diskError(error)
    }
  }

  async close(): Promise<void> {
    await this.packs.close()
    for (const folder of this.#folders.values()) await folder.close()
    this.#folders.clear()
  }

  /** Whether a blob belongs in a pack. One that has a file of its own keeps it. */
  isForPack(digest: Digest, size: number): boolean {
    if (!this.#usesPacks || size > PACKED_BYTES) return false
    const path = this.layout.blob(digest)
    return !this.#fans.has(this.layout.fan(digest)) || !lstatSync(path, { throwIfNoEntry: false })
  }

  /** Creates a file for bytes that have no name yet. */
  async create(): Promise<TemporaryFile> {
    this.#refuseAfterFailure()
    return TemporaryFile.create(this.layout.temporary())
  }

  async syncBytes(descriptor: number): Promise<void> {
    await this.#guarded(descriptor, 'bytes')
  }

  /**
   * Gives bytes their final name, replacing any existing file. The descriptor stays open. After an error, the caller must discard the
   * bytes.
   */
  async place(bytes: TemporaryFile, digest: Digest, leaves: Uint8Array): Promise<void> {
    const withTree = (leaves.length / HASH_BYTES) * LEAF_BYTES > TREE_ABOVE_BYTES
    const writing = withTree ? this.#writeTree(leaves, true) : Promise.resolve(undefined)
    const [synced, written] = await Promise.allSettled([this.syncBytes(bytes.descriptor), writing])
    const tree = written.status === 'fulfilled' ? written.value : undefined
    try {
      if (synced.status === 'rejected') throw synced.reason
      if (written.status === 'rejected') throw written.reason
      await this.#ensureFan(this.layout.fan(digest))
      failpoint('bytes-synced')
      await bytes.rename(this.layout.blob(digest))
      failpoint('blob-renamed')
      await tree?.rename(this.layout.tree(digest))
    } catch (error) {
      await tree?.discard()
      throw error
    }
    await this.folder(this.layout.fan(digest)).sync()
    failpoint('names-synced')
  }

  /** Throws if the disk fails, because a failure does not mean that the blob is absent. */
  async has(digest: Digest): Promise<boolean> {
    const path = this.layout.blob(digest)
    if (await this.packs.has(digest)) return true
    const there = await lstat(path).catch(absent)
    return there?.isFile() ?? false
  }

  /**
   * Whether a file of their own already holds exactly these bytes. If so, they count as newly written and are durable when this returns. The bytes are
   * compared, not just their length, because acknowledging a damaged blob would lose the good copy that has just arrived.
   */
  async holds(digest: Digest, bytes: Uint8Array): Promise<boolean> {
    const path = this.layout.blob(digest)
    const there = lstatSync(path, { throwIfNoEntry: false })
    if (!there?.isFile() || there.size !== bytes.length) return false
    const descriptor = await openFile(path, 'write')
    if (descriptor === undefined) return false
    try {
      const held = new Uint8Array(bytes.length)
      await readFully(descriptor, held, 0)
      // Synchronous, so that a concurrent `remove` happens either completely before or completely after.
      if (Buffer.compare(held, bytes) !== 0 || !this.#isAt(path, descriptor)) return false
      futimesSync(descriptor, Date.now() / 1000, Date.now() / 1000)
    } finally {
      await closeFile(descriptor)
    }
    await this.folder(this.layout.fan(digest)).sync()
    return true
  }

  /** Writes the leaf hashes of a blob that has lost them. Not synced, because they can always be computed again. */
  async placeTree(digest: Digest, leaves: Uint8Array): Promise<void> {
    const tree = await this.#writeTree(leaves, false)
    try {
      await tree.rename(this.layout.tree(digest))
    } catch (error) {
      await tree.discard()
      throw error
    }
  }

  /** Returns false if the blob does not exist, or was written at or after `writtenBeforeMs`. */
  async remove(digest: Digest, writtenBeforeMs = Number.POSITIVE_INFINITY): Promise<boolean> {
    const removed = await Promise.all([
      this.#removeFile(digest, writtenBeforeMs),
      this.packs.delete(digest, writtenBeforeMs),
    ])
    return removed.includes(true)
  }

  async #removeFile(digest: Digest, writtenBeforeMs: number): Promise<boolean> {
    const names = [this.layout.blob(digest), this.layout.tree(digest)]
    const there = lstatSync(this.layout.blob(digest), { throwIfNoEntry: false })
    if (!there || there.mtimeMs >= writtenBeforeMs) return false
    // The files are renamed synchronously, because deleting many gigabytes takes the disk a while.
    const removed = names.filter((name) => lstatSync(name, { throwIfNoEntry: false }))
    const rubbish = removed.map((name) => {
      const path = this.layout.temporary()
      renameSync(name, path)
      return path
    })
    for (const path of rubbish) await removeFile(path)
    return true
  }

  /** Unordered. Blobs that are added or deleted meanwhile may be missed. */
  async *list(): AsyncGenerator<ListedBlob, void, undefined> {
    for await (const { name, size, mtimeMs } of this.#files())
      if (isDigest(name)) yield { digest: name, size, writtenAtMs: mtimeMs }
    yield* this.packs.list()
  }

  /** Total size of all blobs and their trees. Reads every folder. */
  async used(): Promise<number> {
    let used = this.packs.usage.blobBytes
    for await (const { size } of this.#files()) used += size
    return used
  }

  /** A folder whose names can be made durable. */
  folder(path: string): SyncedFolder {
    const folder = this.#folders.get(path) ?? new SyncedFolder(path, (fd, what) => this.#guarded(fd, what))
    this.#folders.set(path, folder)
    return folder
  }

  async #ensureFan(fan: string): Promise<void> {
    if (this.#fans.has(fan)) return
    // With `recursive`, Node reports a disk without room for another file as a folder that does not exist.
    await mkdir(fan, { mode: 0o750 }).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw diskError(error)
    })
    await this.folder(this.layout.blobs).sync()
    this.#fans.add(fan)
  }

  async #writeTree(leaves: Uint8Array, durable: boolean): Promise<TemporaryFile> {
    const tree = await this.create()
    try {
      await writeFully(tree.descriptor, leaves, 0)
      if (durable) await this.syncBytes(tree.descriptor)
      tree.close()
      return tree
    } catch (error) {
      await tree.discard()
      throw error
    }
  }

  async *#files(): AsyncGenerator<{ name: string; size: number; mtimeMs: number }, void, undefined> {
    for (const fan of this.#fans) {
      const names = (await readdir(fan).catch(absent)) ?? []
      for (let at = 0; at < names.length; at += STAT_AT_ONCE) {
        const some = names.slice(at, at + STAT_AT_ONCE)
        const stats = await Promise.all(some.map((name) => lstat(`${fan}/${name}`).catch(absent)))
        for (const [index, name] of some.entries()) {
          const stat = stats[index]
          if (stat?.isFile()) yield { name, size: stat.size, mtimeMs: stat.mtimeMs }
        }
      }
    }
  }

  #isAt(path: string, descriptor: number): boolean {
    return lstatSync(path, { throwIfNoEntry: false })?.ino === statOf(descriptor).ino
  }

  async #syncOnce(path: string): Promise<void> {
    const folder = new SyncedFolder(path, this.#sync)
    try {
      await folder.sync()
    } finally {
      await folder.close()
    }
  }

  async #guarded(descriptor: number, what: 'bytes' | 'names'): Promise<void> {
    this.#refuseAfterFailure()
    try {
      await this.#sync(descriptor, what)
    } catch (error) {
      const failure = diskError(error)
      // If the disk is full, the bytes are discarded with their file. After any other error, the state of the disk is uncertain.
      if (what === 'names' || failure.code !== 'disk_full') this.#failure ??= failure
      throw failure
    }
  }

  #refuseAfterFailure(): void {
    if (!this.#failure) return
    throw new RegistryError(
      'unavailable',
      'A write to disk failed; nothing more is accepted until the process restarts',
      {
        code: 'disk_failed',
        cause: this.#failure,
      },
    )
  }
}

const STAT_AT_ONCE = 64

function absent(error: unknown): undefined {
  if (!(error instanceof Error && 'code' in error && error.code === 'ENOENT')) throw diskError(error)
}
