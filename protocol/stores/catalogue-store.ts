/** Where the catalogue is kept: sorted keys with texts. Everything in it can be made again from the records. */
import { mkdir, rm } from 'node:fs/promises'
import { Level } from 'level'
import { byBytes } from '../runtime/byte-order.js'
import { entriesOf } from '../runtime/level-entries.js'

export interface CatalogueRange {
  /** Inclusive. */
  from: string
  /** Exclusive. */
  to: string
}

/** Keys are ordered by their bytes. */
export interface CatalogueStore {
  get(key: string): Promise<string | undefined>
  getMany(keys: string[]): Promise<(string | undefined)[]>
  entries(range: CatalogueRange): AsyncIterable<readonly [key: string, text: string]>
  /** The first key in a range, or the last one. */
  first(range: CatalogueRange): Promise<string | undefined>
  last(range: CatalogueRange): Promise<string | undefined>
  /** All or nothing. undefined deletes. */
  write(texts: ReadonlyMap<string, string | undefined>): Promise<void>
  clear(range: CatalogueRange): Promise<void>
  close(): Promise<void>
}

/** Memory for blocks that were read recently. The system keeps the files in its own cache, too. */
const CACHE_BYTES = 4 * 1024 * 1024
const BUFFER_BYTES = 4 * 1024 * 1024
const READ_BYTES = 512 * 1024

export class LevelCatalogueStore implements CatalogueStore {
  readonly #level: Level<string, string>

  private constructor(level: Level<string, string>) {
    this.#level = level
  }

  /** Begins with an empty store if the files in the folder are damaged. Throws if another process uses them. */
  static async open(folder: string): Promise<LevelCatalogueStore> {
    try {
      return await LevelCatalogueStore.#open(folder)
    } catch (error) {
      if (isLocked(error)) throw error
      await rm(folder, { recursive: true, force: true })
      return LevelCatalogueStore.#open(folder)
    }
  }

  static async #open(folder: string): Promise<LevelCatalogueStore> {
    await mkdir(folder, { recursive: true })
    const level = new Level<string, string>(folder, { cacheSize: CACHE_BYTES, writeBufferSize: BUFFER_BYTES })
    await level.open()
    return new LevelCatalogueStore(level)
  }

  get(key: string): Promise<string | undefined> {
    return this.#level.get(key)
  }

  async getMany(keys: string[]): Promise<(string | undefined)[]> {
    return keys.length === 0 ? [] : this.#level.getMany(keys)
  }

  entries({ from, to }: CatalogueRange): AsyncIterable<readonly [string, string]> {
    const iterator = this.#level.iterator({ gte: from, lt: to, highWaterMarkBytes: READ_BYTES })
    return entriesOf(iterator)
  }

  first({ from, to }: CatalogueRange): Promise<string | undefined> {
    return this.#end({ gte: from, lt: to, limit: 1 })
  }

  last({ from, to }: CatalogueRange): Promise<string | undefined> {
    return this.#end({ gte: from, lt: to, limit: 1, reverse: true })
  }

  async #end(options: { gte: string; lt: string; limit: 1; reverse?: true }): Promise<string | undefined> {
    const [key] = await this.#level.keys(options).all()
    return key
  }

  async write(texts: ReadonlyMap<string, string | undefined>): Promise<void> {
    const batch = this.#level.batch()
    for (const [key, text] of texts) {
      if (text === undefined) batch.del(key)
      else batch.put(key, text)
    }
    await batch.write()
  }

  clear({ from, to }: CatalogueRange): Promise<void> {
    return this.#level.clear({ gte: from, lt: to })
  }

  close(): Promise<void> {
    return this.#level.close()
  }
}

function isLocked(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  return ('code' in error && error.code === 'LEVEL_LOCKED') || isLocked(error.cause)
}

export class MemoryCatalogueStore implements CatalogueStore {
  readonly #texts = new Map<string, string>()

  async get(key: string): Promise<string | undefined> {
    return this.#texts.get(key)
  }

  async getMany(keys: string[]): Promise<(string | undefined)[]> {
    return keys.map((key) => this.#texts.get(key))
  }

  async *entries(range: CatalogueRange): AsyncGenerator<readonly [string, string], void, undefined> {
    // A reader does not see later changes, which is how LevelDB behaves.
    yield* this.#keys(range).map((key) => [key, this.#texts.get(key) ?? ''] as const)
  }

  async first(range: CatalogueRange): Promise<string | undefined> {
    return this.#keys(range)[0]
  }

  async last(range: CatalogueRange): Promise<string | undefined> {
    return this.#keys(range).at(-1)
  }

  async write(texts: ReadonlyMap<string, string | undefined>): Promise<void> {
    for (const [key, text] of texts) {
      if (text === undefined) this.#texts.delete(key)
      else this.#texts.set(key, text)
    }
  }

  async clear(range: CatalogueRange): Promise<void> {
    for (const key of this.#keys(range)) this.#texts.delete(key)
  }

  async close(): Promise<void> {}

  #keys({ from, to }: CatalogueRange): string[] {
    return [...this.#texts.keys()].filter((key) => byBytes(key, from) >= 0 && byBytes(key, to) < 0).sort(byBytes)
  }
}
