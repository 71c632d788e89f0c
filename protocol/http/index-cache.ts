/**
 * A cache of rendered indexes: the recently used ones in memory, with a limit in bytes, and many more in a file (index-file.ts). Each key is
 * rendered once at a time, and other requests for it wait. Keys contain the version of the data, so nothing is ever invalidated. The cache
 * borrows the memory that another cache leaves unused, and gives it back within a second when that one needs it.
 */
import { LRUCache } from 'lru-cache'
import { lru } from '../runtime/lru.js'
import { Turnover } from '../runtime/turnover.js'
import { type IndexFile, newEra } from './index-file.js'
import { type PreparedReply, preparedOf } from './prepared.js'

/** In bytes. Larger indexes are streamed, and rendered for each request. */
const LARGEST_BYTES = 8 * 1024 * 1024
/** In bytes. A smaller bulk entry stays in memory, where it costs little and saves a read. */
const BULKY_BYTES = 16 * 1024
const GIVE_BACK_MS = 1000
/** The indexes whose latest rendering is remembered. Those that change often stay among them. */
const FOLLOWED = 2000

export class IndexCache {
  /** The largest body that is cached. */
  readonly maxEntryBytes: number
  readonly #kept: LRUCache<string, PreparedReply>
  readonly #ownBytes: number
  readonly #spareBytes: () => number
  readonly #file: IndexFile | undefined
  readonly #turnover: Turnover
  readonly #flights = new Map<string, Promise<PreparedReply | undefined>>()
  /** The key of the latest rendering, by the name of the index. */
  readonly #latest = lru<string>(FOLLOWED)
  readonly #ownEra = newEra()
  #giveBack: NodeJS.Timeout | undefined

  /** `spareBytes`: the memory that the other cache does not use at the moment. */
  constructor(ownBytes: number, file?: IndexFile, spareBytes: () => number = () => 0) {
    this.maxEntryBytes = Math.min(LARGEST_BYTES, Math.ceil(ownBytes / (file ? 3 : 8)))
    this.#ownBytes = ownBytes
    this.#spareBytes = spareBytes
    this.#file = file
    this.#turnover = new Turnover(ownBytes + spareBytes())
    this.#kept = new LRUCache({
      // The limit changes, so `#fit` applies it.
      maxSize: Number.MAX_SAFE_INTEGER,
      sizeCalculation: (prepared, key) => prepared.size + key.length * 2,
    })
  }

  /** The word that keys begin with. `isLasting`: a later process may use the entry. */
  era(isLasting: boolean): string {
    return (this.#file?.era ?? '') + (isLasting ? '' : this.#ownEra)
  }

  /** Does not wait. `scratch`: memory that the body may lie in. undefined: use `once`. */
  get(key: string, scratch?: Buffer): PreparedReply | undefined {
    return this.#kept.get(key) ?? this.#offered(key, this.#file?.readNow(key, scratch))
  }

  set(key: string, prepared: PreparedReply): void {
    this.#kept.set(key, prepared)
    this.#fit()
    void this.#file?.write(key, prepared)
  }

  /**
   * Notes that the index with this name was rendered for `key`. Its earlier rendering leaves the memory, which would otherwise fill up with
   * outdated ones. It stays in the file, since principals with other rights may still get it.
   */
  supersede(name: string, key: string): void {
    const earlier = this.#latest.get(name)
    if (earlier !== undefined && earlier !== key && this.#file?.has(earlier)) this.#kept.delete(earlier)
    this.#latest.set(name, key)
  }

  /**
   * Returns the cached index, or else renders it. An error reaches all waiting requests. Neither an error nor `undefined` is cached.
   * `isBulk`: the entry is one of many that are read in a row, and would evict all others. It takes memory only if the file has no room.
   */
  async once(
    key: string,
    render: () => Promise<PreparedReply | undefined>,
    isBulk = false,
  ): Promise<PreparedReply | undefined> {
    const kept = this.#kept.get(key)
    if (kept !== undefined) return kept
    const flight =
      this.#flights.get(key) ?? this.#readOrRender(key, render, isBulk).finally(() => this.#flights.delete(key))
    this.#flights.set(key, flight)
    return await flight
  }

  async #readOrRender(
    key: string,
    render: () => Promise<PreparedReply | undefined>,
    isBulk: boolean,
  ): Promise<PreparedReply | undefined> {
    const isBulky = ({ size }: PreparedReply) => isBulk && size > BULKY_BYTES
    const read = await this.#file?.read(key)
    if (read) return isBulky(read) ? read : this.#offered(key, read)
    const prepared = await render()
    if (prepared === undefined) return undefined
    // A file that has lost the entry may be too small for the whole row.
    if (isBulky(prepared) && this.#file?.has(key) === false) {
      await this.#file.write(key, prepared)
      if (this.#file.has(key)) return prepared
    }
    this.set(key, prepared)
    return prepared
  }

  /** Offers an index from the file to the memory. */
  #offered(key: string, prepared: PreparedReply | undefined): PreparedReply | undefined {
    if (!prepared || !this.#turnover.allowsMore) return prepared
    const { reply, file, size } = prepared
    const kept = preparedOf(reply.headers, new Uint8Array(reply.body), file)
    this.#kept.set(key, kept)
    this.#fit()
    this.#turnover.spend(size)
    return kept
  }

  /** Evicts what is beyond the limit, now and for as long as any memory is borrowed. */
  #fit(): void {
    const limit = this.#ownBytes + this.#spareBytes()
    while (this.#kept.calculatedSize > limit) this.#kept.pop()
    if (this.#kept.calculatedSize > this.#ownBytes)
      this.#giveBack ??= setTimeout(IndexCache.#fitAgain, GIVE_BACK_MS, new WeakRef(this)).unref()
  }

  /** The timer does not keep a cache alive that nobody uses any more. */
  static #fitAgain(reference: WeakRef<IndexCache>): void {
    const cache = reference.deref()
    if (!cache) return
    cache.#giveBack = undefined
    cache.#fit()
  }
}
