/**
 * The digests and sizes of a cache's blobs, least recently used first. It is a hash table and a linked list in typed arrays, which take
 * about 70 bytes for each blob and nothing of the garbage collector's time. Entries are numbered from 1; entry 0 closes the list to a ring.
 */
import { randomInt } from 'node:crypto'
import type { Digest } from '../../contract/records/files.js'
import { mixed } from '../../runtime/hash32.js'

export const DIGEST_BYTES = 32
const WORDS = DIGEST_BYTES / 4
const FIRST_CAPACITY = 64
const GROWTH = 1.5
/** The size of an entry that is not in use. */
const FREE = -1

export class BlobsByUse {
  #count = 0
  /** The highest entry that was ever used, and the first of the free ones, which `#chain` links. */
  #last = 0
  #free = 0
  #words = new Int32Array(FIRST_CAPACITY * WORDS)
  #sizes = new Float64Array(FIRST_CAPACITY)
  #older = new Uint32Array(FIRST_CAPACITY)
  #newer = new Uint32Array(FIRST_CAPACITY)
  /** The first entry of each bucket, and the next one in the same bucket. */
  #buckets = new Uint32Array(FIRST_CAPACITY)
  #chain = new Uint32Array(FIRST_CAPACITY)
  readonly #seed = randomInt(2 ** 32)
  /** The digest that was looked up last. */
  readonly #wanted = new Int32Array(WORDS)
  readonly #wantedBytes = Buffer.from(this.#wanted.buffer)

  get count(): number {
    return this.#count
  }

  sizeOf(digest: Digest): number | undefined {
    const entry = this.#find(digest)
    return entry === 0 ? undefined : this.#sizes[entry]
  }

  /** Adds a blob as the most recently used one; false if it is there already. */
  add(digest: Digest, size: number): boolean {
    if (this.#find(digest) !== 0) return false
    if (this.#free === 0 && this.#last + 1 === this.#sizes.length) this.#grow()
    const entry = this.#free || ++this.#last
    if (this.#free !== 0) this.#free = this.#chain[entry] ?? 0
    this.#words.set(this.#wanted, entry * WORDS)
    this.#sizes[entry] = size
    this.#enterBucket(entry)
    this.#append(entry)
    this.#count++
    return true
  }

  /** Makes a blob the most recently used one; false if it is not there. */
  touch(digest: Digest): boolean {
    const entry = this.#find(digest)
    if (entry === 0) return false
    this.#unlink(entry)
    this.#append(entry)
    return true
  }

  delete(digest: Digest): void {
    const entry = this.#find(digest)
    if (entry === 0) return
    const bucket = this.#bucketOf(this.#wanted, 0)
    let before = this.#buckets[bucket] ?? 0
    if (before === entry) this.#buckets[bucket] = this.#chain[entry] ?? 0
    else {
      while (this.#chain[before] !== entry) before = this.#chain[before] ?? 0
      this.#chain[before] = this.#chain[entry] ?? 0
    }
    this.#unlink(entry)
    this.#sizes[entry] = FREE
    this.#chain[entry] = this.#free
    this.#free = entry
    this.#count--
  }

  /** Least recently used first. Nothing may change until the iteration has ended. */
  *inOrder(): Generator<[digest: Digest, size: number], void, undefined> {
    for (let entry = this.#newer[0] ?? 0; entry !== 0; entry = this.#newer[entry] ?? 0)
      yield [this.#digestAt(entry), this.#sizes[entry] ?? 0]
  }

  /** In no particular order. Blobs that are added or deleted meanwhile may be missed. */
  *digests(): Generator<Digest, void, undefined> {
    for (let entry = 1; entry <= this.#last; entry++) if (this.#sizes[entry] !== FREE) yield this.#digestAt(entry)
  }

  /** A copy of all digests as bytes, least recently used first. */
  snapshot(): Buffer {
    const words = new Int32Array(this.#count * WORDS)
    for (let entry = this.#newer[0] ?? 0, at = 0; entry !== 0; entry = this.#newer[entry] ?? 0)
      for (let word = 0; word < WORDS; word++) words[at++] = this.#words[entry * WORDS + word] ?? 0
    return Buffer.from(words.buffer)
  }

  /** Returns 0 for a blob that is not there, and for a text that is no digest. */
  #find(digest: Digest): number {
    if (digest.length !== 2 * DIGEST_BYTES || this.#wantedBytes.write(digest, 'hex') !== DIGEST_BYTES) return 0
    let entry = this.#buckets[this.#bucketOf(this.#wanted, 0)] ?? 0
    while (entry !== 0 && !this.#isWanted(entry)) entry = this.#chain[entry] ?? 0
    return entry
  }

  #isWanted(entry: number): boolean {
    for (let word = 0; word < WORDS; word++) if (this.#words[entry * WORDS + word] !== this.#wanted[word]) return false
    return true
  }

  #digestAt(entry: number): Digest {
    return Buffer.from(this.#words.buffer, entry * DIGEST_BYTES, DIGEST_BYTES).toString('hex') as Digest
  }

  #bucketOf(words: Int32Array, at: number): number {
    return mixed(mixed((words[at] ?? 0) ^ this.#seed) ^ (words[at + 1] ?? 0)) % this.#buckets.length
  }

  #enterBucket(entry: number): void {
    const bucket = this.#bucketOf(this.#words, entry * WORDS)
    this.#chain[entry] = this.#buckets[bucket] ?? 0
    this.#buckets[bucket] = entry
  }

  #append(entry: number): void {
    const newest = this.#older[0] ?? 0
    this.#older[entry] = newest
    this.#newer[entry] = 0
    this.#newer[newest] = entry
    this.#older[0] = entry
  }

  #unlink(entry: number): void {
    const older = this.#older[entry] ?? 0
    const newer = this.#newer[entry] ?? 0
    this.#newer[older] = newer
    this.#older[newer] = older
  }

  /** Called only when no entry is free. */
  #grow(): void {
    const capacity = Math.ceil(this.#sizes.length * GROWTH)
    this.#words = filled(new Int32Array(capacity * WORDS), this.#words)
    this.#sizes = filled(new Float64Array(capacity), this.#sizes)
    this.#older = filled(new Uint32Array(capacity), this.#older)
    this.#newer = filled(new Uint32Array(capacity), this.#newer)
    this.#buckets = new Uint32Array(capacity)
    this.#chain = new Uint32Array(capacity)
    for (let entry = 1; entry <= this.#last; entry++) this.#enterBucket(entry)
  }
}

function filled<T extends { set(from: ArrayLike<number>): void }>(larger: T, from: ArrayLike<number>): T {
  larger.set(from)
  return larger
}
