/**
 * The keys that sign a fleet's log, one after the other. Each key names its successor in a note that both keys sign, so a machine that
 * trusts any of them can verify all others. The newest key is in use; older keys are valid for what was signed in their time:
 *
 *     cairn/<fleet>/key
 *     <base64 of the old key>
 *     <base64 of the new key>
 *     time <ISO 8601>
 *     until <ISO 8601>        end of the time in which the old key also signs, and its certificates are valid
 *
 *     — <fleet> <signature of the old key, in the form used for checkpoints>
 *     — <fleet> <signature of the new key>
 */
import { createPublicKey, type KeyObject } from 'node:crypto'
import { RegistryError } from '../../runtime/errors.js'
import { rawPublicKey } from '../trust/raw-key.js'
import { type Checkpoint, cosign, isCosigned, parseNote } from './checkpoint.js'

export interface Succession {
  /** 32 raw bytes each. */
  from: Uint8Array
  to: Uint8Array
  /** Both ISO 8601. */
  time: string
  until: string
  note: string
}

/** A key, and the time until which its certificates are valid; undefined: it is the newest key. */
export interface LogKey {
  publicKey: Uint8Array
  until: string | undefined
}

const KEY = '([A-Za-z0-9+/]{43}=)'
const NOTE = new RegExp(`^cairn/([A-Za-z0-9_-]{1,64})/key\n${KEY}\n${KEY}\ntime (\\S{20,30})\nuntil (\\S{20,30})\n\n`)
const MAX_CHARACTERS = 1024
const MAX_KEYS = 100

export function signSuccession(
  { fleet, time, until }: { fleet: string; time: string; until: string },
  from: KeyObject,
  to: KeyObject,
): string {
  const [old, next] = [from, to].map((key) => Buffer.from(rawPublicKey(createPublicKey(key))).toString('base64'))
  const body = `cairn/${fleet}/key\n${old}\n${next}\ntime ${time}\nuntil ${until}\n`
  return cosign(cosign(`${body}\n`, fleet, from), fleet, to)
}

/**
 * The time for a new succession. Nodes ignore one that is not later than an epoch which returned to an older key (`returnTo`), and after a
 * correction of the clock, the time of that epoch may lie ahead. `beginnings`: the notes that began keys and epochs.
 */
export function successionTime(nowMs: number, beginnings: readonly string[]): Date {
  const epochs = beginnings.flatMap((note) => parseNote(note) ?? [])
  return new Date(Math.max(nowMs, ...epochs.map(({ time }) => Date.parse(time) + 1)))
}

export function isSuccession(note: string): boolean {
  return NOTE.test(note)
}

export class LogKeys {
  readonly fleet: string
  /** From the oldest to the newest. */
  #keys: Uint8Array[]
  #successions: Succession[] = []
  /** ISO 8601. Successors named before this time are void, because a new epoch revoked them. '': none are. */
  returnedAt = ''

  /** `trusted`: any key of the log, 32 raw bytes. Notes that are not connected to it are ignored. */
  constructor(fleet: string, trusted: Uint8Array, notes: readonly string[] = [], returnedAt = '') {
    this.fleet = fleet
    this.#keys = [trusted]
    this.learnAll(notes)
    this.returnedAt = returnedAt
  }

  get newest(): Uint8Array {
    return this.#keys.at(-1) ?? Buffer.of()
  }

  /** From the oldest to the newest. */
  get successions(): readonly Succession[] {
    return this.#successions
  }

  /** Newest first. If a later key expires early, all keys before it expire with it. */
  get all(): LogKey[] {
    let until: string | undefined
    return [...this.#keys.keys()].reverse().map((i) => {
      const own = this.#successions[i]?.until
      if (own !== undefined && (until === undefined || own < until)) until = own
      return { publicKey: this.#keys[i] ?? Buffer.of(), until }
    })
  }

  /** The keys whose certificates are valid at a given time, newest first. */
  at(time: Date): Uint8Array[] {
    return this.all.flatMap(({ publicKey, until }) =>
      until === undefined || Date.parse(until) > time.getTime() ? [publicKey] : [],
    )
  }

  has(publicKey: Uint8Array): boolean {
    return this.#keys.some((key) => isSame(key, publicKey))
  }

  /** Returns true if a note was new. Throws `corrupt` if a key names another successor than before. */
  learnAll(notes: readonly string[]): boolean {
    const left = notes.map((note) => parseSuccession(note, this.fleet))
    let isNew = false
    // The notes may be in any order.
    for (
      let next = left.findIndex((one) => this.#learn(one));
      next >= 0;
      next = left.findIndex((one) => this.#learn(one))
    ) {
      left.splice(next, 1)
      isNew = true
    }
    return isNew
  }

  /** `isPast`: signed by a key that has been replaced, and not by the newest one. Throws `corrupt` if no key of the log signed the note. */
  verify(note: string): { checkpoint: Checkpoint; isPast: boolean } {
    const checkpoint = parseNote(note)
    if (checkpoint?.fleet !== this.fleet)
      throw new RegistryError('corrupt', 'This is no checkpoint of this fleet', { code: 'foreign_log' })
    const signer = this.#keys.findLastIndex((key) => isCosigned(note, this.fleet, key))
    if (signer >= 0) return { checkpoint, isPast: signer < this.#keys.length - 1 }
    throw new RegistryError('corrupt', 'The checkpoint is not signed by the primary')
  }

  /**
   * Handles a new epoch that the recovery key began with an older key of the log: its successors are discarded. Returns false if it had
   * none.
   */
  returnTo(note: string): boolean {
    const { checkpoint, isPast } = this.verify(note)
    const signer = this.#keys.findLastIndex((key) => isCosigned(note, this.fleet, key))
    if (!isPast) return false
    this.#keys = this.#keys.slice(0, signer + 1)
    this.#successions = this.#successions.slice(0, signer)
    this.returnedAt = checkpoint.time
    return true
  }

  #learn(succession: Succession): boolean {
    const { from, to, time } = succession
    if (time <= this.returnedAt) return false
    const known = this.#successions.find((one) => isSame(one.from, from))
    if (known && isSame(known.to, to)) return false
    if (known)
      throw new RegistryError(
        'corrupt',
        'A key of the log that was replaced names another successor; it is not believed',
        {
          code: 'log_key_replaced',
        },
      )
    if (isSame(from, this.newest) && !this.has(to)) {
      this.#keys.push(to)
      this.#successions.push(succession)
      return true
    }
    // Somebody who stole an old key could invent predecessors of it, so their number is limited. They are harmless.
    if (!isSame(to, this.#keys[0]) || this.has(from) || this.#keys.length >= MAX_KEYS) return false
    this.#keys.unshift(from)
    this.#successions.unshift(succession)
    return true
  }
}

/** Throws `corrupt` unless both keys signed the note. */
function parseSuccession(note: string, fleet: string): Succession {
  const [, named, old = '', next = '', time = '', until = ''] = (note.length <= MAX_CHARACTERS && NOTE.exec(note)) || []
  const [from, to] = [Buffer.from(old, 'base64'), Buffer.from(next, 'base64')]
  if (named === fleet && isCosigned(note, fleet, from) && isCosigned(note, fleet, to))
    return { from, to, time, until, note }
  throw new RegistryError('corrupt', 'That one key of the log follows another is not signed by both')
}

function isSame(one: Uint8Array, other: Uint8Array | undefined): boolean {
  return other !== undefined && Buffer.compare(one, other) === 0
}
