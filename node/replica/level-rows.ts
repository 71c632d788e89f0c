/**
 * Rows in LevelDB, each with a CRC-32 over key and value, since LevelDB returns flipped bits without an error.
 *
 *     <generation>\0<key text>                  ->  8 hex digits CRC-32 | JSON
 *     <generation>d\0<digest>\0<scope>\0<path>  ->  '' (index of files by digest)
 *     <generation>l\0<digest>\0<scope>\0<name>  ->  '' (index of listings by their blob's digest)
 *
 * A damaged row throws `unavailable` and calls `onDamage`; the replica then rebuilds the rows as the next generation.
 */
import { crc32 } from 'node:zlib'
import type { BaselineRow } from '../../protocol/contract/log/baseline.js'
import type { Digest, ScopedPath, StoredBlob } from '../../protocol/contract/records/files.js'
import {
  isInScan,
  LARGE_ROW,
  type RowKey,
  type RowScan,
  type Rows,
  type RowWrite,
  rowKey,
  type Table,
  type Tables,
} from '../../protocol/contract/records/rows.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { GivingWay } from '../../protocol/runtime/giving-way.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import type { Database, DatabaseOperation } from '../disk/disk.js'
import { isDamage } from './database.js'

const CRC_CHARACTERS = 8
const CLEARED_AT_ONCE = 20_000

export class LevelRows implements Rows {
  readonly generation: string
  readonly #db: Database
  readonly #onDamage: () => void

  constructor(db: Database, generation: string, onDamage: () => void) {
    this.#db = db
    this.generation = generation
    this.#onDamage = onDamage
  }

  async get<T extends Table>(key: RowKey<T>): Promise<Tables[T] | undefined> {
    const name = this.#key(key)
    if (this.#db.reopening) await this.#db.reopening
    // Records are small and mostly in memory: the synchronous read is eight times faster than a thread's round trip.
    const text = this.#read(name)
    return text === undefined ? undefined : (this.#open(name, text) as Tables[T])
  }

  /** Reads many rows at once, in another thread. The result is indexed by key text. */
  async current(keys: readonly RowKey[]): Promise<Map<string, Tables[Table]>> {
    const names = keys.map((key) => this.#key(key))
    const texts = await this.#db.getMany(names).catch((cause: unknown) => {
      throw this.#unreadable(cause)
    })
    const found = new Map<string, Tables[Table]>()
    for (const [at, key] of keys.entries()) {
      const text = texts[at]
      if (text !== undefined) found.set(key.text, this.#open(names[at] ?? '', text) as Tables[Table])
    }
    return found
  }

  async *scan<T extends Table>(
    table: T,
    scope: string,
    scan: RowScan,
  ): AsyncIterable<{ key: RowKey<T>; value: Tables[T] }> {
    const head = `${this.generation}\0${table}\0${scope}\0`
    for await (const [name, text] of this.#guarded(this.#db.iterator(bounds(head, scan)))) {
      if (scan.containing !== undefined && !text.includes(scan.containing) && isSound(name, text)) continue
      if (text.length > LARGE_ROW && pace.isDue) await pace.rest()
      const [rowName = '', sub = ''] = name.slice(head.length).split('\0')
      const key = rowKey(table, scope, rowName, sub)
      if (scan.anyCase === undefined || isInScan(key, scan)) yield { key, value: this.#open(name, text) as Tables[T] }
    }
  }

  /** Converts writes to database operations. */
  operations(writes: RowWrite[]): DatabaseOperation[] {
    const operations: DatabaseOperation[] = []
    for (const { key, value } of writes) {
      const name = this.#key(key)
      if (value === undefined) {
        operations.push({ type: 'del', key: name })
        continue
      }
      operations.push({ type: 'put', key: name, value: seal(name, JSON.stringify(value)) })
      const index = this.#index(key, value)
      if (index !== undefined) operations.push({ type: 'put', key: index, value: '' })
    }
    return operations
  }

  /** Creates operations for rows that arrive in their stored form. */
  given(rows: readonly BaselineRow[]): DatabaseOperation[] {
    return rows.flatMap(({ key, json }): DatabaseOperation[] => {
      const name = `${this.generation}\0${key}`
      const put: DatabaseOperation = { type: 'put', key: name, value: seal(name, json) }
      const [table = '', scope = '', of = ''] = key.split('\0', 3)
      if (table !== 'file' && table !== 'listing') return [put]
      const index = this.#index({ table, scope, name: of }, JSON.parse(json) as Tables[Table])
      return index === undefined ? [put] : [put, { type: 'put', key: index, value: '' }]
    })
  }

  /** The key of the index entry by which a digest leads to this row. */
  #index({ table, scope, name }: Pick<RowKey, 'table' | 'scope' | 'name'>, value: Tables[Table]): string | undefined {
    if (table === 'file' && 'digest' in value) return this.#digestKey(value.digest, scope, name)
    if (table === 'listing' && 'blob' in value) return `${this.generation}l\0${value.blob.digest}\0${scope}\0${name}`
    return undefined
  }

  /** Returns a blob as the visible files or the listings of a scope record it. */
  async held(scope: string, digest: Digest): Promise<StoredBlob | undefined> {
    for await (const { path } of this.#holding(digest, scope)) return this.get(rowKey('file', scope, path))
    const head = `${this.generation}l\0${digest}\0${scope}\0`
    for await (const key of this.#guarded(this.#db.keys({ gte: head, lt: `${head}\u{10ffff}` }))) {
      const row = await this.get(rowKey('listing', scope, key.slice(head.length)))
      if (row?.blob.digest === digest) return row.blob
    }
    return undefined
  }

  async holders(digest: Digest): Promise<ScopedPath[]> {
    const found: ScopedPath[] = []
    for await (const holder of this.#holding(digest)) found.push(holder)
    return found
  }

  /** The index may name files that have changed since, so each one is checked. */
  async *#holding(digest: Digest, only?: string): AsyncIterable<{ scope: string; path: string }> {
    const head = `${this.generation}d\0${digest}\0${only === undefined ? '' : `${only}\0`}`
    for await (const key of this.#guarded(this.#db.keys({ gte: head, lt: `${head}\u{10ffff}` }))) {
      const [, , scope = '', path = ''] = key.split('\0')
      const row = await this.get(rowKey('file', scope, path))
      if (row && row.digest === digest && !row.removedAt) yield { scope, path }
    }
  }

  /** Reads every row and returns their number, or undefined if one is damaged. It gives way to requests, since it can take a minute. */
  async sound(signal: AbortSignal): Promise<number | undefined> {
    const way = new GivingWay(signal)
    let count = 0
    try {
      const range = { gt: `${this.generation}\0`, lt: `${this.generation}\u0001` }
      for await (const [name, text] of this.#db.iterator(range)) {
        if (!isSound(name, text)) return undefined
        count++
        if (way.isDue) await way.pause()
      }
      return count
    } catch (error) {
      if (isDamage(error)) return undefined
      throw error
    }
  }

  /** Deletes the generation in steps, so that the node can stop in between. Throws the reason of the signal. */
  async clear(signal: AbortSignal): Promise<void> {
    for (const part of [this.generation, `${this.generation}d`, `${this.generation}l`]) {
      const rest = { gt: `${part}\0`, lt: `${part}\u0001` }
      let count = 0
      for await (const key of this.#db.keys({ ...rest })) {
        if (++count % CLEARED_AT_ONCE !== 0) continue
        await this.#db.clear({ gt: rest.gt, lte: key })
        rest.gt = key
        signal.throwIfAborted()
      }
      if (count > 0) await this.#db.clear(rest)
    }
  }

  #digestKey(digest: Digest, scope: string, path: string): string {
    return `${this.generation}d\0${digest}\0${scope}\0${path}`
  }

  #key(key: RowKey): string {
    return `${this.generation}\0${key.text}`
  }

  #read(name: string): string | undefined {
    try {
      return this.#db.getSync(name)
    } catch (cause) {
      throw this.#unreadable(cause)
    }
  }

  async *#guarded<T>(entries: AsyncIterable<T>): AsyncGenerator<T, void, undefined> {
    try {
      yield* entries
    } catch (cause) {
      throw this.#unreadable(cause)
    }
  }

  #open(name: string, text: string): unknown {
    if (isSound(name, text)) return JSON.parse(text.slice(CRC_CHARACTERS))
    this.#onDamage()
    throw damaged()
  }

  #unreadable(cause: unknown): RegistryError {
    if (isDamage(cause)) this.#onDamage()
    return damaged(cause)
  }
}

function damaged(cause?: unknown): RegistryError {
  return new RegistryError('unavailable', 'A record of this node is damaged and is being rebuilt', {
    retryAfter: 2,
    code: 'replica_damaged',
    cause,
  })
}

/** A value with its checksum. Also used for the replica's other entries. */
export function seal(key: string, json: string): string {
  return check(key, json) + json
}

function isSound(key: string, text: string): boolean {
  return text.length > CRC_CHARACTERS && text.startsWith(check(key, text.slice(CRC_CHARACTERS)))
}

/** The value, or undefined if it is absent or damaged. */
export function unseal(key: string, text: string | undefined): string | undefined {
  return text !== undefined && isSound(key, text) ? text.slice(CRC_CHARACTERS) : undefined
}

function check(key: string, json: string): string {
  return crc32(json, crc32(key)).toString(16).padStart(CRC_CHARACTERS, '0')
}

/** Names contain no control characters, so `name\u0001` sorts after all rows of a name and before the next name. */
function bounds(head: string, scan: RowScan): { gte: string; lt: string } {
  if (scan.name !== undefined) return { gte: `${head}${scan.name}\0`, lt: `${head}${scan.name}\u0001` }
  const prefix = scan.prefix ?? ''
  const after = scan.after === undefined ? undefined : `${scan.after}\u0001`
  const from = after !== undefined && Buffer.compare(Buffer.from(after), Buffer.from(prefix)) > 0 ? after : prefix
  return { gte: head + from, lt: `${head}${prefix}\u{10ffff}` }
}
