/**
 * Finds out where a blob lies: from the database, or else from the bucket itself. So blobs are found again when a database was restored
 * from an old backup or has lost its last changes, and read while the database is away.
 */
import { createHash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { HASH_BYTES, leafCount } from '../../../protocol/contract/log/merkle.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { BlobDamage } from '../../../protocol/stores/disk/healing.js'
import type { BlobTable } from './blob-table.js'
import type { BucketObject, S3Bucket } from './bucket.js'
import { BLOBS, blobPrefix, keysOf, PARTS, type PlacedBlob, partPrefix, partsOf, readKey } from './keys.js'

export interface BlobPlacesParts {
  bucket: S3Bucket
  table: BlobTable
  nowMs: () => number
  onDamage: (damage: BlobDamage) => void
}

interface FoundObject extends BucketObject {
  object: string
  digest?: Digest
  isTree: boolean
}

const PAGE = 1000
const MOST_DAMAGED = 10_000

export class BlobPlaces {
  readonly #parts: BlobPlacesParts
  readonly #damaged = new LRUCache<Digest, PlacedBlob>({ max: MOST_DAMAGED })

  constructor(parts: BlobPlacesParts) {
    this.#parts = parts
  }

  async find(digest: Digest): Promise<PlacedBlob | undefined> {
    const isAway = (error: unknown): undefined => {
      if (!(error instanceof RegistryError && error.kind === 'unavailable')) throw error
    }
    return (await this.#parts.table.find(digest).catch(isAway)) ?? (await this.#adopt(digest))
  }

  /** Streams the bytes of a blob as they are stored. Throws `missing`. */
  async *read(digest: Digest, signal?: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const placed = await this.find(digest)
    if (!placed) throw new RegistryError('missing', `The bucket does not have ${digest}`)
    for (const { key, size } of partsOf(placed)) yield* this.#parts.bucket.stream(key, 0, size, signal)
  }

  /** Lets the next write of the same bytes replace these objects, although they may have the right sizes. They stay until then. */
  noteDamage(placed: PlacedBlob): void {
    this.#damaged.set(placed.digest, placed)
  }

  /**
   * Whether the bucket has the blob with all its bytes. If so, it counts as newly written. The bytes are read, because acknowledging a
   * damaged blob would lose the good copy that has just arrived.
   */
  async holds(digest: Digest): Promise<boolean> {
    const { bucket, table, nowMs, onDamage } = this.#parts
    const placed = await table.touch(digest, nowMs())
    if (!placed || this.#damaged.get(digest)?.object === placed.object) return false
    const sizes = await Promise.all(partsOf(placed).map(({ key }) => bucket.size(key)))
    const isComplete = partsOf(placed).every(({ size }, index) => sizes[index] === size)
    if (isComplete && (await this.#digestOf(placed)) === digest) return true
    // The caller has the bytes and writes them anew.
    onDamage({ digest, leaf: undefined, healed: true })
    if (isComplete) this.noteDamage(placed)
    else await table.delete(placed)
    return false
  }

  /** Forgets a blob if none of its objects exists, and returns whether that is so. */
  async forgetIfGone(placed: PlacedBlob): Promise<boolean> {
    for (const { key } of partsOf(placed)) if ((await this.#parts.bucket.size(key)) !== undefined) return false
    await this.#parts.table.delete(placed)
    return true
  }

  /** Records a blob whose objects are complete. If the same bytes were recorded meanwhile, these objects are not needed. */
  async add(placed: PlacedBlob): Promise<void> {
    const damaged = this.#damaged.get(placed.digest)
    const recorded = await this.#parts.table.add(placed, this.#parts.nowMs(), damaged?.object)
    this.#damaged.delete(placed.digest)
    for (const one of [placed, damaged]) if (one && one.object !== recorded.object) await this.remove(one)
  }

  /** What cannot be removed now is found by `sweep`. */
  async remove(placed: PlacedBlob): Promise<void> {
    await Promise.allSettled(keysOf(placed).map((key) => this.#parts.bucket.delete(key)))
  }

  /** Forgets what the database says, and records what the bucket has. */
  async renew(): Promise<void> {
    await this.#parts.table.clear()
    await this.sweep(Number.POSITIVE_INFINITY)
  }

  /**
   * Looks through the whole bucket for objects that were written before `beforeMs` and that the database does not know. Blobs are recorded,
   * so that the garbage collection decides about them. Incomplete blobs and bytes without a name are removed.
   */
  async sweep(beforeMs: number): Promise<void> {
    for await (const found of this.#unknown(BLOBS, beforeMs)) {
      const recorded = await this.#record(found)
      if (recorded?.object !== found.object) await this.#parts.bucket.delete(found.key)
    }
    for await (const { key } of this.#unknown(PARTS, beforeMs)) await this.#parts.bucket.delete(key)
    for await (const { begunAtMs, ...open } of this.#parts.bucket.openObjects()) {
      const object = readKey(open.key)?.object
      if (object === undefined || begunAtMs >= beforeMs) continue
      // An upload in several requests continues the object that it was writing.
      if (!(await this.#parts.table.known([object])).has(object)) await this.#parts.bucket.dropParts(open)
    }
  }

  async #digestOf(placed: PlacedBlob): Promise<string> {
    const hash = createHash('sha256')
    for (const { key, size } of partsOf(placed))
      if (size > 0) for await (const chunk of this.#parts.bucket.stream(key, 0, size)) hash.update(chunk)
    return hash.digest('hex')
  }

  async *#unknown(prefix: string, beforeMs: number): AsyncGenerator<FoundObject, void, undefined> {
    let page: FoundObject[] = []
    const unknown = async () => {
      const known = await this.#parts.table.known(page.map(({ object }) => object))
      return page.filter(({ object }) => !known.has(object))
    }
    for await (const object of this.#parts.bucket.list(prefix)) {
      const read = readKey(object.key)
      if (read && object.writtenAtMs < beforeMs) page.push({ ...object, ...read })
      if (page.length < PAGE) continue
      yield* await unknown()
      page = []
    }
    yield* await unknown()
  }

  /** Records a blob as the bucket has it. undefined: not there, or incomplete. */
  async #adopt(digest: Digest): Promise<PlacedBlob | undefined> {
    for await (const object of this.#parts.bucket.list(blobPrefix(digest))) {
      const read = readKey(object.key)
      const recorded = read && (await this.#record({ ...object, ...read }))
      if (recorded) return recorded
    }
    return undefined
  }

  async #record({ digest, object, size, isTree, writtenAtMs }: FoundObject): Promise<PlacedBlob | undefined> {
    if (!digest) return undefined
    const placed = isTree ? await this.#inParts(digest, object, size) : { digest, object, size, parts: null }
    // While the database is away, the blob can be read, and is recorded another time.
    return placed && (await this.#parts.table.add(placed, writtenAtMs).catch(() => placed))
  }

  async #inParts(digest: Digest, object: string, treeSize: number): Promise<PlacedBlob | undefined> {
    const sizes = new Map<number, number>()
    for await (const { key, size } of this.#parts.bucket.list(partPrefix(object)))
      sizes.set(Number(key.slice(partPrefix(object).length)), size)
    const parts = Array.from({ length: sizes.size }, (_, index) => sizes.get(index) ?? 0)
    const size = parts.reduce((sum, part) => sum + part, 0)
    return leafCount(size) * HASH_BYTES === treeSize ? { digest, object, size, parts } : undefined
  }
}
