/**
 * The keys of the log as this node knows them: the one that its join token pinned, and its successors. They are kept in a file of their
 * own, so that a replaced key stays worthless after a restart.
 */
import { join } from 'node:path'
import { LogKeys } from '../../protocol/contract/log/keys.js'
import type { Disk } from '../disk/disk.js'
import { readSealed, writeSealed } from './sealed-file.js'

export interface KnownKeysOptions {
  dir: string
  fleet: string
  /** 32 raw bytes. */
  publicKey: Uint8Array
  onAlarm: (sentence: string) => void
  disk?: Disk
}

interface Kept {
  /** base64 of 32 raw bytes. */
  newest: string
  /** Notes in which each key names its successor. */
  successions: string[]
  /** See LogKeys. */
  returnedAt: string
}

const NAME = 'log-keys'

export class KnownKeys {
  readonly #path: string
  readonly #disk: Disk | undefined
  readonly log: LogKeys

  private constructor(path: string, disk: Disk | undefined, log: LogKeys) {
    this.#path = path
    this.#disk = disk
    this.log = log
  }

  static async open({ dir, fleet, publicKey, onAlarm, disk }: KnownKeysOptions): Promise<KnownKeys> {
    const path = join(dir, NAME)
    const text = await readSealed(path, disk)
    if (text === 'damaged') onAlarm('Which keys of the log were replaced is damaged here; it is learned anew')
    if (text === undefined || text === 'damaged') return new KnownKeys(path, disk, new LogKeys(fleet, publicKey))
    const { newest, successions, returnedAt } = JSON.parse(text) as Kept
    return new KnownKeys(path, disk, new LogKeys(fleet, Buffer.from(newest, 'base64'), successions, returnedAt))
  }

  /** Throws what `LogKeys.learnAll` throws. True if anything was new. */
  async learn(notes: readonly string[]): Promise<boolean> {
    const isNew = this.log.learnAll(notes)
    if (isNew) await this.#write()
    return isNew
  }

  /** Called with the beginning of an epoch that the recovery key signed. */
  async returnTo(note: string): Promise<void> {
    if (this.log.returnTo(note)) await this.#write()
  }

  async #write(): Promise<void> {
    const { newest, successions, returnedAt } = this.log
    const kept: Kept = {
      newest: Buffer.from(newest).toString('base64'),
      successions: successions.map(({ note }) => note),
      returnedAt,
    }
    await writeSealed(this.#path, JSON.stringify(kept), this.#disk)
  }
}
