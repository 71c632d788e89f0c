/**
 * Keeps the files of large blobs open while clients read parts of them, up to a limit, and remembers which leaves were verified. So a part
 * is read again without opening, hashing or waiting. What is remembered holds for a limited time and while the file is unchanged, as in
 * trust.ts.
 */
import { LRUCache } from 'lru-cache'
import { LEAF_BYTES, leafCount } from '../../contract/log/merkle.js'
import type { Digest, StoredBlob } from '../../contract/records/files.js'
import { BlockingReads } from '../blobs/blocking-reads.js'
import { closeFile, openFile, readNow, statOf } from '../blobs/descriptor.js'
import type { BlobLayout } from '../blobs/layout.js'
import { missing } from './trees.js'
import { type FileCheck, type FileState, isSettled, type Trust } from './trust.js'

/** Copying a larger part would delay other requests for too long. */
const PART_BYTES = 256 * 1024
/** Minimum time between two `fstat` calls on a file, which cost more than reading a part. */
const LOOK_MS = 100

export class OpenFiles {
  readonly #layout: BlobLayout
  readonly #trust: Trust
  readonly #files: LRUCache<Digest, OpenFile>

  constructor(layout: BlobLayout, trust: Trust, max: number) {
    this.#layout = layout
    this.#trust = trust
    this.#files = new LRUCache({ max, dispose: (file) => file.leave() })
  }

  /** The caller must call `leave` when it has finished reading. Throws `unavailable` if there is no such file. */
  async enter(stored: StoredBlob): Promise<OpenFile> {
    const known = this.#known(stored)
    if (known) return known.enter()
    const descriptor = await openFile(this.#layout.blob(stored.digest), 'read')
    if (descriptor === undefined) throw missing(stored)
    const file = new OpenFile(descriptor, stored, this.#trust)
    this.#files.set(stored.digest, file.enter())
    return file
  }

  has(stored: StoredBlob): boolean {
    return this.#known(stored) !== undefined
  }

  /** Whether the file is open and every leaf was verified. */
  hasAll(stored: StoredBlob): boolean {
    return this.#known(stored)?.isVerified(0, stored.size) === true
  }

  /** Reads a part without waiting. undefined: this would take too long. `into`: memory that may be used for the bytes. */
  read(stored: StoredBlob, start: number, end: number, into?: Uint8Array): Uint8Array | undefined {
    return end - start > PART_BYTES ? undefined : this.#known(stored)?.readNow(start, end, into)
  }

  /** Closes a deleted file, so that its disk space is freed. */
  forget(digest: Digest): void {
    this.#files.delete(digest)
  }

  close(): void {
    this.#files.clear()
  }

  /** A file that was unlinked is not read again: its blob was deleted or replaced. */
  #known({ digest, root }: StoredBlob): OpenFile | undefined {
    const file = this.#files.get(digest)
    if (file?.root === root && file.refresh()) return file
    if (file) this.#files.delete(digest)
    return undefined
  }
}

export class OpenFile {
  readonly descriptor: number
  readonly root: string
  readonly #size: number
  readonly #trust: Trust
  /** For each leaf, 1 if it was verified, else 0. */
  readonly #verified: Uint8Array
  /** State of the file before the verified leaves were read. */
  #check: FileCheck
  /** Includes the cache that keeps the file open. */
  #users = 1
  #lookedMs = Number.NEGATIVE_INFINITY
  readonly #blocking = new BlockingReads()

  constructor(descriptor: number, { root, size }: StoredBlob, trust: Trust) {
    this.descriptor = descriptor
    this.root = root
    this.#size = size
    this.#trust = trust
    this.#verified = new Uint8Array(leafCount(size))
    this.#check = this.#begin(statOf(descriptor))
  }

  enter(): this {
    this.#users++
    return this
  }

  leave(): void {
    // Asynchronous, because closing a deleted file frees its disk space, which can take long.
    if (--this.#users === 0) closeFile(this.descriptor).catch(() => undefined)
  }

  /** Forgets which leaves were verified if the file has changed. False if it was unlinked or has another length. */
  refresh(): boolean {
    const now = this.#trust.nowMs
    if (Math.abs(now - this.#lookedMs) < LOOK_MS && this.#trust.isYoung(this.#check.atMs)) return true
    this.#lookedMs = now
    const state = statOf(this.descriptor)
    if (state.nlink === 0 || state.size !== this.#size) return false
    if (isSettled(this.#check) && this.#trust.holds(this.#check, state)) return true
    this.#check = this.#begin(state)
    return true
  }

  /** If the whole blob was verified before, all of its leaves are. */
  #begin(state: FileState): FileCheck {
    const whole = this.#trust.checkOf(this.root, state)
    this.#verified.fill(whole ? 1 : 0)
    return whole ?? this.#trust.begin(state)
  }

  /** For `note`. Must be read before the leaf is. */
  get check(): FileCheck {
    return this.#check
  }

  /** Remembers that the leaves from `start` to `end` were verified. */
  note(start: number, end: number, check: FileCheck): void {
    if (check === this.#check && isSettled(check))
      this.#verified.fill(1, start / LEAF_BYTES, Math.ceil(end / LEAF_BYTES))
  }

  /** Whether every leaf of the part was verified. Must be called right after `refresh`. */
  isVerified(start: number, end: number): boolean {
    for (let leaf = Math.floor(start / LEAF_BYTES); leaf * LEAF_BYTES < end; leaf++)
      if (this.#verified[leaf] !== 1) return false
    return end <= this.#size
  }

  readNow(start: number, end: number, into?: Uint8Array): Uint8Array | undefined {
    if (!this.isVerified(start, end)) return undefined
    return this.#blocking.run(() => readNow(this.descriptor, start, end - start, into))
  }
}
