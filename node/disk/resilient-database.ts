/**
 * A database that survives a disk that accepts no writes. After a failed write LevelDB refuses everything until it is reopened, which
 * itself needs room. Until there is some, this database continues to read and refuses writes with an explanation; after that, the next
 * write reopens it, and reads wait for that. A refused batch is undone, even if LevelDB finds it in its own log afterwards.
 */
import type { RegistryError } from '../../protocol/runtime/errors.js'
import { SerialQueue } from '../../protocol/runtime/turn.js'
import type { Database, DatabaseOperation, KeyRange } from './disk.js'
import { refusalOf } from './disk-refusal.js'

/** LevelDB itself. */
export interface OpenDatabase extends Omit<Database, 'refusal' | 'resume' | 'reopening'> {
  /** True if there is room for what reopening writes. Throws if the files are gone. */
  hasRoom(): Promise<boolean>
}

/** Reopening is expensive, and LevelDB's background writes may find the disk full again right after it. */
const REST_MS = 10_000

export class ResilientDatabase implements Database {
  readonly #open: () => Promise<OpenDatabase>
  readonly #nowMs: () => number
  /** Writes are serialized, because none may follow one that failed. */
  readonly #turn = new SerialQueue()
  #db: OpenDatabase
  #isClosed = false
  /** Set while the database is reopened. It never rejects. */
  #reopening: Promise<void> | undefined
  #openedMs = Number.NEGATIVE_INFINITY
  #refusal: RegistryError | undefined
  /** Operations that restore what the refused batch would have changed. */
  #undo: DatabaseOperation[] = []

  private constructor(open: () => Promise<OpenDatabase>, nowMs: () => number, db: OpenDatabase) {
    this.#open = open
    this.#nowMs = nowMs
    this.#db = db
  }

  /** `nowMs` reads a monotonic clock. */
  static async open(open: () => Promise<OpenDatabase>, nowMs = () => performance.now()): Promise<ResilientDatabase> {
    return new ResilientDatabase(open, nowMs, await open())
  }

  get refusal(): string | undefined {
    return this.#refusal?.message
  }

  resume(): Promise<void> {
    return this.#refusal ? this.#turn.run(() => this.#resume()) : Promise.resolve()
  }

  get reopening(): Promise<void> | undefined {
    return this.#reopening
  }

  get(key: string): Promise<string | undefined> {
    return this.#read((db) => db.get(key))
  }

  getSync(key: string): string | undefined {
    return this.#db.getSync(key)
  }

  getMany(keys: string[]): Promise<(string | undefined)[]> {
    return this.#read((db) => db.getMany(keys))
  }

  getBytes(key: string): Promise<Uint8Array | undefined> {
    return this.#read((db) => db.getBytes(key))
  }

  iterator(range: KeyRange): AsyncIterable<[string, string]> {
    return this.#scan((db) => db.iterator(range))
  }

  bytes(range: KeyRange): AsyncIterable<[string, Uint8Array]> {
    return this.#scan((db) => db.bytes(range))
  }

  keys(range: KeyRange): AsyncIterable<string> {
    return this.#scan((db) => db.keys(range))
  }

  batch(operations: readonly DatabaseOperation[], options?: { sync: boolean }): Promise<void> {
    return this.#write(
      () => this.#db.batch(operations, options),
      operations.map(({ key }) => key),
    )
  }

  clear(range: KeyRange): Promise<void> {
    return this.#write(() => this.#db.clear(range), [])
  }

  close(): Promise<void> {
    return this.#turn.run(async () => {
      this.#refusal = undefined
      await this.#db.close()
    })
  }

  #read<T>(read: (db: OpenDatabase) => Promise<T>): Promise<T> {
    return this.#reopening ? this.#reopening.then(() => read(this.#db)) : read(this.#db)
  }

  #scan<T>(scan: (db: OpenDatabase) => AsyncIterable<T>): AsyncIterable<T> {
    if (!this.#reopening) return scan(this.#db)
    const later = () => this.#read(async (db) => scan(db))
    return {
      async *[Symbol.asyncIterator]() {
        yield* await later()
      },
    }
  }

  #write(write: () => Promise<void>, keys: readonly string[]): Promise<void> {
    return this.#turn.run(async () => {
      await this.#resume()
      if (this.#refusal) throw refusalOf(this.#refusal.cause)
      try {
        await write()
      } catch (error) {
        if (!isFailedWrite(error)) throw error
        this.#refusal = refusalOf(error)
        this.#undo = await this.#held(keys)
        throw this.#refusal
      }
    })
  }

  async #resume(): Promise<void> {
    if (!this.#refusal || this.#nowMs() - this.#openedMs < REST_MS) return
    if (!(this.#isClosed || (await this.#db.hasRoom()))) return
    this.#openedMs = this.#nowMs()
    const reopened = this.#reopen().finally(() => {
      this.#reopening = undefined
    })
    this.#reopening = reopened.catch(() => undefined)
    await reopened
  }

  async #reopen(): Promise<void> {
    if (!this.#isClosed) await this.#db.close()
    this.#isClosed = true
    try {
      this.#db = await this.#open()
      this.#isClosed = false
      await this.#db.batch(this.#undo, { sync: true })
      this.#undo = []
      this.#refusal = undefined
    } catch (error) {
      if (!isFailedWrite(error)) throw error
      this.#refusal = refusalOf(error)
    }
  }

  /** The values under the keys. A failed batch has not changed them as long as the database stays open. */
  async #held(keys: readonly string[]): Promise<DatabaseOperation[]> {
    const held: DatabaseOperation[] = []
    for (const key of new Set(keys)) {
      const value = await this.#db.getBytes(key)
      held.push(value === undefined ? { type: 'del', key } : { type: 'put', key, value })
    }
    return held
  }
}

function isFailedWrite(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  return ('code' in error && error.code === 'LEVEL_IO_ERROR') || isFailedWrite(error.cause)
}
