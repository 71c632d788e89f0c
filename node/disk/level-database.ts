/** LevelDB in a folder, with the settings and the few operations that a node needs. */
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { Level } from 'level'
import { entriesOf } from '../../protocol/runtime/level-entries.js'
import type { DatabaseOperation, KeyRange } from './disk.js'
import { refusalOf } from './disk-refusal.js'
import { markDamagedBlocks } from './level-tables.js'
import type { OpenDatabase } from './resilient-database.js'
import { hasRoom } from './room.js'

/**
 * LevelDB maps each open table into memory, so the number and the size of its tables bound the memory of a node in a large registry. Both
 * are the least that it accepts. A row in a table that is not open takes about 0.1 ms instead of 0.03. It holds two write buffers, and maps
 * four more while it merges them. With 16 MiB for each, a node that catches up would write a quarter less, and need 70 MiB more.
 */
const SIZES = { maxOpenFiles: 74, maxFileSize: 1024 * 1024, writeBufferSize: 4 * 1024 * 1024 }
/** Number of bytes read from LevelDB at a time. */
const READ_BYTES = 256 * 1024
const AS_BYTES = { valueEncoding: 'view' } as const
/** Room that opening needs besides the newest records. */
const SPARE_BYTES = 1024 * 1024

export class LevelDatabase implements OpenDatabase {
  readonly #level: Level<string, string>

  private constructor(level: Level<string, string>) {
    this.#level = level
  }

  /** Throws a refusal (disk-refusal.ts) if the disk accepts no writes, which opening requires. */
  static async open(path: string): Promise<LevelDatabase> {
    await markDamagedBlocks(path)
    const level = new Level<string, string>(path, { ...SIZES })
    try {
      await level.open()
    } catch (error) {
      throw (await hasRoomToOpen(path)) ? error : refusalOf(error)
    }
    return new LevelDatabase(level)
  }

  get(key: string): Promise<string | undefined> {
    return this.#level.get(key)
  }

  getSync(key: string): string | undefined {
    return this.#level.getSync(key)
  }

  getMany(keys: string[]): Promise<(string | undefined)[]> {
    return this.#level.getMany(keys)
  }

  getBytes(key: string): Promise<Uint8Array | undefined> {
    return this.#level.get<string, Uint8Array>(key, AS_BYTES)
  }

  /** Adds the operations one by one, since LevelDB takes twice as long for an array. */
  async batch(operations: readonly DatabaseOperation[], { sync } = { sync: false }): Promise<void> {
    const batch = this.#level.batch()
    for (const operation of operations) {
      if (operation.type === 'del') batch.del(operation.key)
      else if (typeof operation.value === 'string') batch.put(operation.key, operation.value)
      else batch.put(operation.key, operation.value, AS_BYTES)
    }
    await batch.write({ sync })
    // classic-level 3 leaves its copy to the garbage collector, which does not know how large it is.
    ;(batch as unknown as { _clear(): void })._clear()
  }

  iterator(range: KeyRange): AsyncIterable<[string, string]> {
    return entriesOf(this.#level.iterator(range))
  }

  bytes(range: KeyRange): AsyncIterable<[string, Uint8Array]> {
    return entriesOf(
      this.#level.iterator<string, Uint8Array>({ ...range, ...AS_BYTES, highWaterMarkBytes: READ_BYTES }),
    )
  }

  keys(range: KeyRange): AsyncIterable<string> {
    return entriesOf(this.#level.keys(range))
  }

  clear(range: KeyRange): Promise<void> {
    return this.#level.clear(range)
  }

  close(): Promise<void> {
    return this.#level.close()
  }

  async hasRoom(): Promise<boolean> {
    const { location } = this.#level
    if ((await readdir(location)).includes('CURRENT')) return hasRoomToOpen(location)
    throw Object.assign(new Error('The files of the database are gone'), { code: 'LEVEL_CORRUPTION' })
  }
}

/** The newest records are in log files, which become tables when the database is opened. */
async function hasRoomToOpen(folder: string): Promise<boolean> {
  const names = await readdir(folder).catch(() => [])
  const logs = names.filter((name) => name.endsWith('.log')).map((name) => stat(join(folder, name)))
  const bytes = (await Promise.all(logs)).reduce((sum, { size }) => sum + size, SPARE_BYTES)
  return hasRoom(folder, bytes)
}
