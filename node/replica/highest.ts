/**
 * The highest checkpoint that a node ever accepted, in a file of its own beside LevelDB. The file is replaced atomically and synced, so
 * that neither a lost tail nor an old copy of the database rolls it back.
 */
import { join } from 'node:path'
import type { Checkpoint } from '../../protocol/contract/log/checkpoint.js'
import type { Disk } from '../disk/disk.js'
import { readSealed, writeSealed } from './sealed-file.js'

const NAME = 'checkpoint'
/** The checkpoint of an idle log is signed again regularly. Of those that differ only in time, one a minute is stored. */
const TIMES_MS = 60_000

export interface HighestOptions {
  dir: string
  fleet: string
  onAlarm: (sentence: string) => void
  disk?: Disk
}

/** A checkpoint and the signed note that contains it. */
export interface SignedCheckpoint {
  checkpoint: Checkpoint
  note: string
}

export class Highest {
  readonly #path: string
  readonly #disk: Disk | undefined
  #signed: SignedCheckpoint | undefined
  #writtenTime = new Date(0).toISOString()

  private constructor(path: string, disk: Disk | undefined, signed: SignedCheckpoint | undefined) {
    this.#path = path
    this.#disk = disk
    this.#signed = signed
  }

  static async open(options: HighestOptions): Promise<Highest> {
    const path = join(options.dir, NAME)
    return new Highest(path, options.disk, await read(path, options))
  }

  /** Its time is the newest signed time that this node has seen. */
  get signed(): SignedCheckpoint | undefined {
    return this.#signed
  }

  /** Remembers a checkpoint that contradicts nothing known. */
  async remember(signed: SignedCheckpoint): Promise<void> {
    const { checkpoint } = signed
    const highest = this.#signed?.checkpoint
    if (highest && checkpoint.epoch < highest.epoch) return
    const grows = !highest || checkpoint.epoch > highest.epoch || checkpoint.number > highest.number
    if (!grows && (checkpoint.number < highest.number || checkpoint.time <= highest.time)) return
    this.#signed = signed
    if (grows || Date.parse(checkpoint.time) - Date.parse(this.#writtenTime) > TIMES_MS) await this.#write(signed)
  }

  async #write({ checkpoint, note }: SignedCheckpoint): Promise<void> {
    this.#writtenTime = checkpoint.time
    const json = JSON.stringify({ ...checkpoint, root: Buffer.from(checkpoint.root).toString('base64'), note })
    await writeSealed(this.#path, json, this.#disk)
  }
}

async function read(path: string, { fleet, onAlarm, disk }: HighestOptions): Promise<SignedCheckpoint | undefined> {
  const json = await readSealed(path, disk)
  if (json === undefined) return undefined
  if (json === 'damaged') {
    onAlarm('The highest checkpoint that this node has seen is damaged; it is learned anew')
    return undefined
  }
  // Earlier versions stored no note.
  const { note = '', root, ...rest } = JSON.parse(json) as Omit<Checkpoint, 'root'> & { root: string; note?: string }
  return rest.fleet === fleet ? { checkpoint: { ...rest, root: Buffer.from(root, 'base64') }, note } : undefined
}
