/**
 * The epochs that this node follows. It takes the operator's recovery key from the log the first time and keeps it in a file of its own.
 * From then on the key can be replaced only by one that it endorsed, whatever the log says. An epoch is followed only if this key signed
 * its beginning. Beginnings are stored and passed on to peers.
 */
import { join } from 'node:path'
import { type EpochBeginning, verifyBeginning } from '../../protocol/contract/log/beginning.js'
import { parseNote } from '../../protocol/contract/log/checkpoint.js'
import type { LogKeys } from '../../protocol/contract/log/keys.js'
import type { RecoveryRecord } from '../../protocol/contract/records/recovery.js'
import { isEndorsed, type PublicHalves } from '../../protocol/contract/recovery/key.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Disk } from '../disk/disk.js'
import { readSealed, writeSealed } from './sealed-file.js'

export interface EpochsOptions {
  dir: string
  /** The keys of the log. */
  keys: LogKeys
  onAlarm: (sentence: string) => void
  disk?: Disk
}

interface Kept {
  recovery: PublicHalves | undefined
  /** Notes, ordered by epoch. */
  beginnings: string[]
}

const NAME = 'epochs'

export class Epochs {
  readonly #path: string
  readonly #options: EpochsOptions
  #recovery: PublicHalves | undefined
  #beginnings: EpochBeginning[]

  private constructor(path: string, options: EpochsOptions, { recovery, beginnings }: Kept) {
    this.#path = path
    this.#options = options
    this.#recovery = recovery
    this.#beginnings = beginnings.map(read)
  }

  static async open(options: EpochsOptions): Promise<Epochs> {
    const path = join(options.dir, NAME)
    const text = await readSealed(path, options.disk)
    if (text === 'damaged') options.onAlarm('The recovery key that this node knew is damaged; it is learned anew')
    const kept =
      text === undefined || text === 'damaged' ? { recovery: undefined, beginnings: [] } : (JSON.parse(text) as Kept)
    return new Epochs(path, options, kept)
  }

  get recovery(): PublicHalves | undefined {
    return this.#recovery
  }

  /** In order. */
  get beginnings(): readonly EpochBeginning[] {
    return this.#beginnings
  }

  /** The newest epoch. */
  get current(): number {
    return this.#beginnings.at(-1)?.checkpoint.epoch ?? 1
  }

  /** The log names a recovery key. If the known key did not endorse it, it is ignored and reported. */
  async learn(record: RecoveryRecord): Promise<void> {
    const known = this.#recovery
    const { signing, sealing } = record
    if (known?.signing === signing && known.sealing === sealing) return
    if (known && !isEndorsed(record, known.signing, this.#options.keys)) {
      this.#options.onAlarm('The log names another recovery key, which the one before did not endorse; it is ignored')
      return
    }
    this.#recovery = { signing, sealing }
    await this.#write()
  }

  /**
   * Returns the beginning of a new epoch. Throws `corrupt` unless the known recovery key signed it. `isNew`: the node holds nothing yet
   * that could be taken back, and learns the recovery key from the log that it is about to fetch.
   */
  prove(note: string, isNew = false): EpochBeginning | undefined {
    const { keys } = this.#options
    const { checkpoint } = keys.verify(note)
    const { epoch } = checkpoint
    if (epoch <= this.current) return undefined
    if (this.#recovery) return verifyBeginning(note, keys, Buffer.from(this.#recovery.signing, 'base64url'))
    if (isNew) return { checkpoint, note }
    throw new RegistryError('corrupt', `Epoch ${epoch} was begun, and no recovery key is known here`, {
      code: 'epoch_unproved',
    })
  }

  /** Stores a beginning that `prove` returned. */
  async follow(beginning: EpochBeginning): Promise<void> {
    this.#beginnings = [...this.#beginnings, beginning]
    await this.#write()
  }

  async #write(): Promise<void> {
    const kept: Kept = { recovery: this.#recovery, beginnings: this.#beginnings.map(({ note }) => note) }
    await writeSealed(this.#path, JSON.stringify(kept), this.#options.disk)
  }
}

/** Parses a beginning without verifying it: that happened when it arrived, and its key may have been forgotten since. */
function read(note: string): EpochBeginning {
  const checkpoint = parseNote(note)
  if (checkpoint) return { checkpoint, note }
  throw new RegistryError('corrupt', 'The beginning of an epoch that is kept here is none')
}
