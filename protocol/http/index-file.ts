/**
 * Keeps rendered indexes in one file, behind the cache in memory, so that a request for an index that is seldom used costs a read and no
 * rendering. The file is a ring: new records overwrite the oldest. It is never synced. A record that was overwritten or damaged, or that the
 * disk did not take, is simply not there. Another process can go on with the file if it is given its table (index-table.ts).
 *
 *     record:  CRC-32 of the rest (4 bytes) | length of the head (4 bytes) | head, as JSON | body
 */
import { randomBytes } from 'node:crypto'
import { constants, readSync } from 'node:fs'
import { type FileHandle, open, statfs } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { BlockingReads } from '../stores/blobs/blocking-reads.js'
import type { IndexTable } from './index-table.js'
import { type PreparedReply, preparedOf } from './prepared.js'

type RecordHead = [key: string, headers: Record<string, string>, file: string | null]

interface WaitingRecord {
  hash: number
  /** With room up to the next multiple of `ALIGNMENT`. */
  padded: Buffer
  length: number
}

const PREFIX_BYTES = 8
/** Records begin at multiples of this, so that a position and a length fit into one number. */
const ALIGNMENT = 64
const LENGTHS = 2 ** 26
const MOST_RECORDS = 200_000
/** The file takes at most this share of the disk's free space. */
const SHARE_OF_DISK = 0.1
/** Free space is measured again after this many bytes. */
const LOOK_BYTES = 8 * 1024 * 1024
/** Records that would wait behind this many bytes are not written. */
const WAITING_BYTES = 16 * 1024 * 1024
/** Copying a larger record at once would delay other requests for too long. */
const AT_ONCE_BYTES = 256 * 1024
/** Smaller records are read into slices of a shared buffer, since a buffer of their own costs as much as the read. */
const [SLICED_BYTES, SLAB_BYTES] = [32 * 1024, 120 * 1024]

export class IndexFile {
  /** Counts the changes of the table. */
  changes = 0
  #era = newEra()
  readonly #path: string
  readonly #handle: FileHandle
  readonly #maxBytes: number
  /** The position and length of each record, by the CRC-32 of its key, oldest first. */
  readonly #places = new Map<number, number>()
  #position = 0
  /** Where the ring ends, given the free space on the disk. */
  #end = 0
  #bytesSinceLook = Number.POSITIVE_INFINITY
  /** The records for the next write. */
  #waiting: WaitingRecord[] = []
  #waitingBytes = 0
  #writing = Promise.resolve()
  readonly #reads = new BlockingReads()
  #slab = Buffer.alloc(0)
  #slabUsed = 0
  #isClosed = false

  private constructor(path: string, handle: FileHandle, maxBytes: number) {
    this.#path = path
    this.#handle = handle
    this.#maxBytes = maxBytes
  }

  /** Without a table, the file begins empty. undefined: it cannot be created, for example on a full disk. */
  static async open(path: string, maxBytes: number, table?: IndexTable): Promise<IndexFile | undefined> {
    const handle = await open(path, table ? constants.O_RDWR | constants.O_CREAT : 'w+', 0o600).catch(() => undefined)
    const file = handle && new IndexFile(path, handle, maxBytes)
    if (file && table) await file.#resume(table).catch(() => file.#empty())
    return file
  }

  /** A random word, which is new whenever the file begins anew. Keys contain it, so no table can lead to a record of another era. */
  get era(): string {
    return this.#era
  }

  get table(): IndexTable {
    const [hashes, places] = [Int32Array.from(this.#places.keys()), Float64Array.from(this.#places.values())]
    return { era: this.#era, position: this.#position, hashes, places }
  }

  /** Gives up all records, also those that are still being rendered or written. */
  beginEra(): void {
    this.#era = newEra()
    this.#places.clear()
    this.changes++
  }

  /** Does not wait. The body may be a view of `scratch` or of another buffer. undefined: the record is not there, or only `read` can get it. */
  readNow(key: string, scratch?: Buffer): PreparedReply | undefined {
    const place = this.#places.get(crc32(key) | 0)
    if (place === undefined || place % LENGTHS > AT_ONCE_BYTES) return undefined
    const length = place % LENGTHS
    const record = scratch && length <= scratch.length ? scratch.subarray(0, length) : this.#memoryFor(length)
    try {
      const read = this.#reads.run(() => readSync(this.#handle.fd, record, 0, record.length, positionOf(place)))
      return read === record.length ? decode(record, key) : undefined
    } catch {
      return undefined
    }
  }

  /** Whether a record was written for the key. It may have been overwritten since. */
  has(key: string): boolean {
    return this.#places.has(crc32(key) | 0)
  }

  async read(key: string): Promise<PreparedReply | undefined> {
    const place = this.#places.get(crc32(key) | 0)
    if (place === undefined) return undefined
    const record = Buffer.allocUnsafeSlow(place % LENGTHS)
    const read = await this.#handle.read(record, 0, record.length, positionOf(place)).catch(() => undefined)
    return read?.bytesRead === record.length ? decode(record, key) : undefined
  }

  /**
   * Resolves when the record can be read, or was given up. Never rejects. All waiting records are written together, since a busy process
   * renders many indexes in the time that one write takes to come back.
   */
  write(key: string, prepared: PreparedReply): Promise<void> {
    if (this.#isClosed || this.#waitingBytes > WAITING_BYTES || prepared.size >= LENGTHS / 2) return this.#writing
    const record = encode(key, prepared)
    this.#waitingBytes += record.length
    if (this.#waiting.push(record) === 1)
      this.#writing = this.#writing.then(() => this.#writeWaiting().catch(() => this.#empty()))
    return this.#writing
  }

  /** Returns the last table. */
  async close(): Promise<IndexTable> {
    this.#isClosed = true
    await this.#writing
    const { table } = this
    this.#places.clear()
    await this.#handle.close()
    return table
  }

  /** The limit may be lower than it was, and the disk fuller. */
  async #resume({ era, position, hashes, places }: IndexTable): Promise<void> {
    this.#era = era
    this.#position = position
    await this.#fitToDisk()
    for (const [at, hash] of hashes.entries()) {
      const place = places[at] ?? 0
      if (positionOf(place) < this.#end) this.#places.set(hash, place)
    }
  }

  #memoryFor(bytes: number): Buffer {
    if (bytes > SLICED_BYTES) return Buffer.allocUnsafeSlow(bytes)
    if (this.#slabUsed + bytes > this.#slab.length) {
      this.#slab = Buffer.allocUnsafeSlow(SLAB_BYTES)
      this.#slabUsed = 0
    }
    this.#slabUsed += bytes
    return this.#slab.subarray(this.#slabUsed - bytes, this.#slabUsed)
  }

  async #writeWaiting(): Promise<void> {
    const records = this.#waiting
    this.#bytesSinceLook += this.#waitingBytes
    this.#waiting = []
    this.#waitingBytes = 0
    if (this.#bytesSinceLook >= LOOK_BYTES) await this.#fitToDisk()
    let run: WaitingRecord[] = []
    let end = this.#position
    for (const record of records.filter(({ padded }) => padded.length <= this.#end)) {
      if (end + record.padded.length > this.#end) {
        await this.#append(run)
        run = []
        this.#position = end = 0
      }
      run.push(record)
      end += record.padded.length
    }
    await this.#append(run)
    if (this.#places.size > MOST_RECORDS) this.#forgetOldest()
  }

  /** The records must fit before the end of the ring. */
  async #append(records: readonly WaitingRecord[]): Promise<void> {
    const buffers = records.map(({ padded }) => padded)
    if (buffers.length > 0) await this.#handle.writev(buffers, this.#position)
    for (const { hash, padded, length } of records) {
      this.#places.delete(hash)
      this.#places.set(hash, (this.#position / ALIGNMENT) * LENGTHS + length)
      this.#position += padded.length
      this.changes++
    }
  }

  #forgetOldest(): void {
    for (const hash of this.#places.keys()) {
      if (this.#places.size < MOST_RECORDS * 0.9) return
      this.#places.delete(hash)
    }
  }

  async #fitToDisk(): Promise<void> {
    const [{ bavail, bsize }, { size }] = await Promise.all([statfs(this.#path), this.#handle.stat()])
    this.#end = Math.floor(Math.min(this.#maxBytes, (bavail * bsize + size) * SHARE_OF_DISK))
    this.#bytesSinceLook = 0
    if (size > this.#end) await this.#handle.truncate(this.#end)
  }

  /** After a failed write the disk is probably full, and others need the room more. */
  async #empty(): Promise<void> {
    this.#places.clear()
    this.#position = 0
    this.#bytesSinceLook = Number.POSITIVE_INFINITY
    await this.#handle.truncate(0).catch(() => undefined)
  }
}

export function newEra(): string {
  return randomBytes(9).toString('base64url')
}

function positionOf(place: number): number {
  return Math.floor(place / LENGTHS) * ALIGNMENT
}

function encode(key: string, { reply: { headers, body }, file }: PreparedReply): WaitingRecord {
  const head = Buffer.from(JSON.stringify([key, headers, file ?? null] satisfies RecordHead))
  const length = PREFIX_BYTES + head.length + body.length
  const padded = Buffer.concat([Buffer.alloc(PREFIX_BYTES), head, body], Math.ceil(length / ALIGNMENT) * ALIGNMENT)
  padded.writeUInt32LE(head.length, 4)
  padded.writeUInt32LE(crc32(padded.subarray(4, length)), 0)
  return { hash: crc32(key) | 0, padded, length }
}

function decode(record: Buffer, key: string): PreparedReply | undefined {
  if (crc32(record.subarray(4)) !== record.readUInt32LE(0)) return undefined
  const bodyAt = PREFIX_BYTES + record.readUInt32LE(4)
  const [ownKey, headers, file] = JSON.parse(record.toString('utf8', PREFIX_BYTES, bodyAt)) as RecordHead
  return ownKey === key ? preparedOf(headers, record.subarray(bodyAt), file ?? undefined) : undefined
}
