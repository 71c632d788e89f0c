/**
 * Decides which checkpoints of the log a node trusts. What it has learned is kept in files beside the node's records, so that neither the
 * loss of the newest records nor an old copy of them rolls it back.
 *
 * A note is the signed text of a checkpoint. A beginning is a note that introduces a new key of the log or a new epoch. For each note that
 * arrives, the replica (replica.ts) calls:
 *
 * 1. `begin`, to accept the beginnings that came with the note.
 * 2. `read`, to verify its signature.
 * 3. `judge` and `requireLandmarks`, to check that it is consistent with the log stored here and with the highest checkpoint.
 * 4. `remember`, to store it if it is the highest one.
 *
 * Two signed notes that contradict each other prove that the log was forked. After that, no note is trusted until the operator's recovery
 * key begins a new epoch.
 */

import { type EpochBeginning, lastValidOf } from '../../protocol/contract/log/beginning.js'
import type { Checkpoint } from '../../protocol/contract/log/checkpoint.js'
import { type Contradiction, contradictionError, contradicts } from '../../protocol/contract/log/contradiction.js'
import { isSuccession, type LogKeys } from '../../protocol/contract/log/keys.js'
import type { Change, Position } from '../../protocol/contract/records/changes.js'
import type { RecoveryRecord } from '../../protocol/contract/records/recovery.js'
import type { PublicHalves } from '../../protocol/contract/recovery/key.js'
import type { TimerClock as Timers } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Disk } from '../disk/disk.js'
import { Epochs } from './epochs.js'
import { Evidence } from './evidence.js'
import { Highest, type SignedCheckpoint } from './highest.js'
import { Knowledge, type SystemClock } from './knowledge.js'
import { KnownKeys } from './known-keys.js'

export interface LogTrustOptions {
  dir: string
  fleet: string
  /** A key of the log, 32 raw bytes; its successors are learned from the log. */
  publicKey: Uint8Array
  onAlarm: (sentence: string) => void
  clock?: SystemClock
  disk?: Disk
  /** Used for delays. */
  timers?: Timers
}

/** The log as it is stored here. */
export interface StoredTree {
  head: Position
  /** Root over the first `number` entries; undefined if fewer are stored, or some of them are damaged. */
  rootAt(number: number): Promise<Uint8Array | undefined>
}

/** A verified note. `isPast`: it was signed by a key that has been replaced. */
export interface VerifiedNote extends SignedCheckpoint {
  isPast: boolean
}

/** The parts of the state, each with a file of its own. */
interface TrustFiles {
  keys: KnownKeys
  highest: Highest
  evidence: Evidence
  knowledge: Knowledge
  epochs: Epochs
}

export class LogTrust {
  /** The age of the node's data, and the time according to signed checkpoints. */
  readonly knowledge: Knowledge
  readonly #keys: KnownKeys
  readonly #highest: Highest
  readonly #evidence: Evidence
  readonly #epochs: Epochs
  readonly #onAlarm: (sentence: string) => void

  private constructor({ keys, highest, evidence, knowledge, epochs }: TrustFiles, onAlarm: (sentence: string) => void) {
    this.knowledge = knowledge
    this.#keys = keys
    this.#highest = highest
    this.#evidence = evidence
    this.#epochs = epochs
    this.#onAlarm = onAlarm
  }

  static async open(options: LogTrustOptions): Promise<LogTrust> {
    const highest = await Highest.open(options)
    const keys = await KnownKeys.open(options)
    const evidence = await Evidence.open(options.dir, options.disk)
    const knowledge = await Knowledge.open({ ...options, highest: highest.signed?.checkpoint })
    const epochs = await Epochs.open({ ...options, keys: keys.log })
    return new LogTrust({ keys, highest, evidence, knowledge, epochs }, options.onAlarm)
  }

  /** The newest checkpoint ever accepted, with its note. */
  get highest(): SignedCheckpoint | undefined {
    return this.#highest.signed
  }

  /** Two statements of the primary that contradict each other. */
  get contradiction(): Contradiction | undefined {
    return this.#evidence.found
  }

  /** The public part of the operator's recovery key; undefined until the log has named one. */
  get recovery(): PublicHalves | undefined {
    return this.#epochs.recovery
  }

  /** The keys of the log. */
  get keys(): LogKeys {
    return this.#keys.log
  }

  /** Notes that begin all keys and epochs after the first ones, in order. */
  get beginnings(): readonly string[] {
    return [...this.keys.successions, ...this.#epochs.beginnings].map(({ note }) => note)
  }

  /** Checkpoints that the log must contain: the highest one, and the beginnings of epochs, unless a later epoch has revoked them. */
  get landmarks(): Checkpoint[] {
    const signed = [...(this.highest ? [this.highest] : []), ...this.#epochs.beginnings]
    return signed.map(({ checkpoint }) => checkpoint).filter((checkpoint) => !this.#isRevoked(checkpoint))
  }

  /** Throws `corrupt` for a note that the primary did not sign, and for every note after a contradiction. */
  read(note: string): VerifiedNote {
    const { contradiction } = this
    if (contradiction) throw contradictionError(contradiction)
    return { ...this.keys.verify(note), note }
  }

  /** Returns undefined instead of throwing, for notes that come from untrusted peers. */
  readAny(note: string | undefined): VerifiedNote | undefined {
    try {
      return note === undefined ? undefined : this.read(note)
    } catch {
      return undefined
    }
  }

  /** Throws `corrupt` for a checkpoint of an epoch that this node does not follow, and for one that contradicts what is known. */
  async judge(signed: SignedCheckpoint, stored: StoredTree): Promise<void> {
    const { checkpoint } = signed
    this.#requireFollowedEpoch(checkpoint)
    const highest = this.highest?.checkpoint
    if (!highest) return
    const sentence = contradicts(checkpoint, highest) ?? (await contradictsStored(checkpoint, stored))
    if (sentence !== undefined) await this.accuse(signed, sentence)
  }

  /** Throws `corrupt` if the signed log does not contain one of the `landmarks`. `roots` are that log's roots by length. */
  async requireLandmarks(signed: SignedCheckpoint, roots: ReadonlyMap<number, Uint8Array>): Promise<void> {
    const { number } = signed.checkpoint
    for (const landmark of this.landmarks) {
      const root = roots.get(landmark.number)
      if (root && Buffer.compare(root, landmark.root) !== 0)
        await this.accuse(signed, `A log of ${number} is signed that does not contain one of ${landmark.number}`)
    }
  }

  /** Stores this note and the highest one as evidence of a contradiction, raises an alarm, and throws. */
  async accuse({ note }: SignedCheckpoint, sentence: string): Promise<never> {
    const notes: Contradiction['notes'] = [this.highest?.note ?? '', note]
    await this.#evidence.keep({ sentence, notes, at: new Date().toISOString() })
    this.#onAlarm(sentence)
    throw contradictionError({ sentence })
  }

  /** Raises an alarm for a `RegistryError`. Returns the error, for the caller to throw. */
  withAlarm(error: unknown): unknown {
    if (error instanceof RegistryError) this.#onAlarm(error.message)
    return error
  }

  /** Remembers a checkpoint that passed `judge`. */
  remember(signed: SignedCheckpoint): Promise<void> {
    return this.#highest.remember(signed)
  }

  /** Learns recovery keys and new keys of the log from changes that are about to be applied. */
  async learn(changes: readonly { change: Change }[]): Promise<void> {
    for (const { change } of changes) {
      if (change.kind !== 'access' || !change.record) continue
      if (change.subject === 'recovery') await this.learnRecovery(change.record)
      if (change.subject === 'succession') await this.#learnKeys([change.record.note])
    }
  }

  learnRecovery(record: RecoveryRecord): Promise<void> {
    return this.#epochs.learn(record)
  }

  /**
   * Accepts keys that their predecessors named, and epochs that the recovery key began. It yields each new epoch, so that the caller can
   * move its records to that epoch before the next one. Throws `corrupt` for any other note, and then nothing changes.
   */
  async *begin(notes: readonly string[], stored: StoredTree): AsyncGenerator<EpochBeginning, void, undefined> {
    await this.#learnKeys(notes.filter(isSuccession))
    for (const note of notes) {
      if (isSuccession(note)) continue
      const beginning = this.#verifyBeginning(note, stored.head.number === 0)
      if (!beginning) continue
      await this.#requireSameLog(beginning, stored)
      await this.#evidence.settle()
      await this.#epochs.follow(beginning)
      await this.#keys.returnTo(note)
      yield beginning
      const { epoch, number } = beginning.checkpoint
      this.#onAlarm(`The recovery key began epoch ${epoch}: the log goes on from change ${number}`)
    }
  }

  /** The beginning of the newest epoch; undefined during the first epoch. */
  get newestEpoch(): EpochBeginning | undefined {
    return this.#epochs.beginnings.at(-1)
  }

  /** The beginning of a later epoch that revokes the entries of `epoch` beyond its length; undefined: all of them are valid. */
  validUpTo(epoch: number): EpochBeginning | undefined {
    return lastValidOf(epoch, this.#epochs.beginnings)
  }

  async #learnKeys(notes: readonly string[]): Promise<void> {
    const isNew = await this.#keys.learn(notes).catch((error: unknown) => {
      throw this.withAlarm(error)
    })
    if (isNew) this.#onAlarm('The log is signed with another key, which the one before named')
  }

  /** Throws `corrupt` for a new epoch that the recovery key did not begin. undefined: the epoch is not new to this node. */
  #verifyBeginning(note: string, isLogEmpty: boolean): EpochBeginning | undefined {
    try {
      return this.#epochs.prove(note, isLogEmpty)
    } catch (error) {
      throw this.withAlarm(error)
    }
  }

  /** Throws if the log that the epoch continues is not the one that is stored here. */
  async #requireSameLog({ checkpoint }: EpochBeginning, stored: StoredTree): Promise<void> {
    // A node that has lost its file of epochs hears again of beginnings that its own epoch may have revoked.
    if (checkpoint.epoch < stored.head.epoch) return
    if ((await contradictsStored(checkpoint, stored)) === undefined) return
    const sentence = `Epoch ${checkpoint.epoch} goes on from another log than the one that is held here`
    throw this.withAlarm(new RegistryError('corrupt', sentence))
  }

  #isRevoked({ epoch, number }: Position): boolean {
    const end = this.validUpTo(epoch)
    return end !== undefined && number > end.checkpoint.number
  }

  #requireFollowedEpoch({ epoch, number }: Checkpoint): void {
    // A peer that has not heard of the new epoch yet passes on the old one's checkpoints.
    if (this.#isRevoked({ epoch, number }))
      throw new RegistryError('corrupt', `A checkpoint of the ended epoch ${epoch} was offered`, {
        code: 'epoch_ended',
      })
    if (epoch <= this.#epochs.current) return
    const sentence = `A checkpoint of epoch ${epoch} was offered, which the recovery key did not begin`
    throw this.withAlarm(new RegistryError('corrupt', sentence, { code: 'epoch_unproved' }))
  }
}

/** Checks that a signed shorter log is a prefix of the one held here. Returns a message if it is not. */
async function contradictsStored({ number, root }: Checkpoint, stored: StoredTree): Promise<string | undefined> {
  // If entries are damaged here, the checkpoint is judged after they have been restored.
  const own = number === 0 ? undefined : await stored.rootAt(number)
  return own === undefined || Buffer.compare(own, root) === 0
    ? undefined
    : `Two different logs of length ${number} are signed: the log was forked`
}
