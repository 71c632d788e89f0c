/**
 * Computes all hashes of a blob in one pass, regardless of chunk boundaries: SHA-256, the leaves and root of its tree, and any other
 * requested hashes. Bytes are never copied. Hashing blocks the process for about 1 ms per MiB.
 */
import { createHash, type Hash } from 'node:crypto'
import { Frontier, HASH_BYTES, LEAF_BYTES, leafCount, leafHash } from '../../contract/log/merkle.js'
import type { Digest, Hashes, HashName, StoredBlob } from '../../contract/records/files.js'
import { bounded } from '../../runtime/bounded.js'
import { RegistryError } from '../../runtime/errors.js'

export interface HashedBlob {
  stored: StoredBlob
  /** Leaf hashes, 32 bytes each. */
  leaves: Uint8Array
}

/** Reads a body to its end. Throws `too_large` if it has more than `limit` bytes. */
export async function hashBody(
  body: AsyncIterable<Uint8Array>,
  options: { hashes?: readonly HashName[]; limit: number; signal?: AbortSignal },
): Promise<HashedBlob> {
  const hasher = new Hasher(options.hashes)
  for await (const chunk of bounded(body, options.limit, options.signal)) hasher.update(chunk)
  return hasher.finish()
}

/** Leaf hashes of bytes in memory that begin at a leaf boundary. */
export function leavesOf(bytes: Uint8Array): Uint8Array {
  const leaves = new Uint8Array(leafCount(bytes.length) * HASH_BYTES)
  for (let at = 0; at < bytes.length; at += LEAF_BYTES)
    leaves.set(leafHash(bytes.subarray(at, at + LEAF_BYTES)), (at / LEAF_BYTES) * HASH_BYTES)
  return leaves
}

export class Hasher {
  #size = 0
  readonly #expected: StoredBlob | undefined
  /** undefined: the root of the expected blob tells whether these are its bytes, and takes half the time. */
  readonly #digest: Hash | undefined
  readonly #asked: readonly [HashName, Hash][]
  readonly #frontier = new Frontier()
  /** Grows by doubling. A blob of 20 GiB has 10 MiB of leaf hashes. */
  #leaves = new Uint8Array(HASH_BYTES)
  /** Hash of the current, incomplete leaf; undefined at the boundary between leaves. */
  #leaf: Hash | undefined

  constructor(hashes: readonly HashName[] = [], expected?: StoredBlob) {
    this.#asked = [...new Set(hashes)].map((name) => [name, createHash(name)])
    this.#expected = expected
    this.#digest = expected ? undefined : createHash('sha256')
  }

  /** Number of bytes hashed so far. */
  get size(): number {
    return this.#size
  }

  has(hashes: readonly HashName[]): boolean {
    return hashes.every((name) => this.#asked.some(([asked]) => asked === name))
  }

  update(chunk: Uint8Array): void {
    this.#digest?.update(chunk)
    for (const [, hash] of this.#asked) hash.update(chunk)
    for (let at = 0; at < chunk.length;) {
      const room = LEAF_BYTES - (this.#size % LEAF_BYTES)
      const part = room >= chunk.length - at && at === 0 ? chunk : chunk.subarray(at, at + room)
      this.#updateLeaf(part, room)
      at += part.length
      this.#size += part.length
    }
  }

  /** Call it once, at the end. Throws `corrupt` if another blob was expected. */
  finish(): HashedBlob {
    if (this.#leaf) this.#append(this.#leaf.digest())
    const hashes: Hashes = {}
    for (const [name, hash] of this.#asked) hashes[name] = hash.digest('hex')
    const root = Buffer.from(this.#frontier.root()).toString('hex')
    const expected = this.#expected
    if (expected && (expected.root !== root || expected.size !== this.#size))
      throw new RegistryError('corrupt', `The bytes are not those of ${expected.digest}`)
    const digest = expected?.digest ?? (this.#digest?.digest('hex') as Digest)
    return {
      stored: { digest, size: this.#size, root, hashes },
      leaves: this.#leaves.subarray(0, this.#frontier.size * HASH_BYTES),
    }
  }

  #updateLeaf(part: Uint8Array, room: number): void {
    if (!this.#leaf && part.length === LEAF_BYTES) {
      this.#append(leafHash(part))
      return
    }
    this.#leaf ??= createHash('sha256').update(LEAF_PREFIX)
    this.#leaf.update(part)
    if (part.length < room) return
    this.#append(this.#leaf.digest())
    this.#leaf = undefined
  }

  #append(leaf: Uint8Array): void {
    const at = this.#frontier.size * HASH_BYTES
    if (at === this.#leaves.length) this.#leaves = doubled(this.#leaves)
    this.#leaves.set(leaf, at)
    this.#frontier.append(leaf)
  }
}

const LEAF_PREFIX = Uint8Array.of(0)

function doubled(bytes: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
  const larger = new Uint8Array(bytes.length * 2)
  larger.set(bytes)
  return larger
}
