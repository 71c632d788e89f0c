/** A disk that takes no writes when a test says so, under the code that deals with that. */
import type { DatabaseOperation, Disk } from '../../node/disk/disk.js'
import { refusalOf } from '../../node/disk/disk-refusal.js'
import { LevelDatabase } from '../../node/disk/level-database.js'
import { machineDisk } from '../../node/disk/machine-disk.js'
import { type OpenDatabase, ResilientDatabase } from '../../node/disk/resilient-database.js'

export class FlakyDisk {
  isFull = false
  /** Of the steady clock. */
  nowMs = 0
  /** How often a database was opened. */
  opened = 0
  /** Called before a database is opened. */
  onOpen: (() => void) | undefined
  /** The database that was opened last, for writes that bypass the code that uses it. */
  newest: ResilientDatabase | undefined

  get disk(): Disk {
    return {
      ...machineDisk,
      replace: (path, content) =>
        this.isFull ? Promise.reject(refusalOf(full('write'))) : machineDisk.replace(path, content),
      database: (path) => this.database(path),
    }
  }

  async database(path: string): Promise<ResilientDatabase> {
    this.newest = await ResilientDatabase.open(
      () => this.#open(path),
      () => this.nowMs,
    )
    return this.newest
  }

  /** Like LevelDB: after one write that failed all do until it is opened again, and then what failed may be there. */
  async #open(path: string): Promise<OpenDatabase> {
    if (this.isFull) throw refusalOf(full('open'))
    this.opened++
    this.onOpen?.()
    const level = await LevelDatabase.open(path)
    let failed: readonly DatabaseOperation[] | undefined
    const attempt = async (write: () => Promise<void>, operations: readonly DatabaseOperation[]): Promise<void> => {
      if (this.isFull) failed ??= operations
      if (failed) throw full('append')
      await write()
    }
    return {
      get: (key) => level.get(key),
      getSync: (key) => level.getSync(key),
      getMany: (keys) => level.getMany(keys),
      getBytes: (key) => level.getBytes(key),
      iterator: (range) => level.iterator(range),
      bytes: (range) => level.bytes(range),
      keys: (range) => level.keys(range),
      batch: (operations, options) => attempt(() => level.batch(operations, options), operations),
      clear: (range) => attempt(() => level.clear(range), []),
      hasRoom: async () => !this.isFull,
      close: async () => {
        if (failed) await level.batch(failed)
        await level.close()
      },
    }
  }
}

function full(call: string): Error {
  const message = `IO error: ${call}: No space left on device`
  return Object.assign(new Error(message), { code: 'LEVEL_IO_ERROR' })
}
