/**
 * A signed checkpoint: length and root of the log, with epoch and time, in the signed-note format of transparency logs (C2SP
 * tlog-checkpoint and signed-note). Only checkpoints are signed; nodes derive everything else they trust from one.
 *
 *     cairn/<fleet>               origin
 *     <number>                    changes covered
 *     <base64 root>
 *     epoch <epoch>               extension lines
 *     time <ISO 8601>
 *
 *     — <fleet> <base64 of key id (4 bytes) and Ed25519 signature (64 bytes)>
 */
import { createHash, createPublicKey, type KeyObject, sign, verify } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { RegistryError } from '../../runtime/errors.js'
import { publicKeyObject, rawPublicKey } from '../trust/raw-key.js'

export interface Checkpoint {
  fleet: string
  epoch: number
  number: number
  /** 32 bytes. */
  root: Uint8Array
  /** ISO 8601. Nodes trust no other clock. */
  time: string
}

const MAX_NOTE_CHARACTERS = 4096
/** The byte that identifies the algorithm in signed notes. */
const ED25519 = Buffer.of(0x01)

export function signCheckpoint(checkpoint: Checkpoint, key: KeyObject): string {
  const body = noteBody(checkpoint)
  return `${body}\n${signatureLine(body, checkpoint.fleet, key)}`
}

/** Adds a signature line of `name` to a note. */
export function cosign(note: string, name: string, key: KeyObject): string {
  return note + signatureLine(bodyOf(note), name, key)
}

/** Throws `corrupt` unless the note is well formed and signed by `publicKey` (32 raw bytes) for `fleet`. */
export function verifyCheckpoint(note: string, fleet: string, publicKey: Uint8Array): Checkpoint {
  const checkpoint = parseNote(note)
  if (checkpoint?.fleet !== fleet) throw new RegistryError('corrupt', 'This is no checkpoint of this fleet')
  if (isCosigned(note, fleet, publicKey)) return checkpoint
  throw new RegistryError('corrupt', 'The checkpoint is not signed by the primary')
}

/** Whether the note has a valid signature line of `name` by `publicKey` (32 raw bytes). */
export function isCosigned(note: string, name: string, publicKey: Uint8Array): boolean {
  const body = bodyOf(note)
  const expected = keyId(name, publicKey)
  return note
    .slice(body.length + 1)
    .split('\n')
    .some((line) => {
      const match = /^— (\S+) ([A-Za-z0-9+/=]+)$/.exec(line)
      if (match?.[1] !== name) return false
      const bytes = Buffer.from(match[2] ?? '', 'base64')
      return (
        bytes.length === 68 && bytes.subarray(0, 4).equals(expected) && isSignedBy(publicKey, body, bytes.subarray(4))
      )
    })
}

/** The same note arrives through the feed, through gossip and from peers, so verified signatures are cached. */
const verified = new LRUCache<string, true>({ max: 1024 })

function isSignedBy(publicKey: Uint8Array, body: string, signature: Buffer): boolean {
  const known = `${Buffer.from(publicKey).toString('latin1')}${signature.toString('latin1')}${body}`
  if (verified.has(known)) return true
  const isRight = verify(null, Buffer.from(body), publicKeyObject(publicKey), signature)
  if (isRight) verified.set(known, true)
  return isRight
}

/** A public key in the form that verifiers of signed notes use: name+key id+base64(0x01 || key) (C2SP signed-note). */
export function verifierKey(fleet: string, publicKey: Uint8Array): string {
  const key = Buffer.concat([ED25519, publicKey]).toString('base64')
  return `${fleet}+${keyId(fleet, publicKey).toString('hex')}+${key}`
}

/** Throws `invalid` for malformed text. */
export function parseVerifierKey(text: string): { fleet: string; publicKey: Uint8Array } {
  const [, fleet = '', id, base64 = ''] =
    /^([A-Za-z0-9_-]{1,64})\+([0-9a-f]{8})\+([A-Za-z0-9+/]{44})$/.exec(text.trim()) ?? []
  const bytes = Buffer.from(base64, 'base64')
  const publicKey = bytes.subarray(1)
  if (bytes.length !== 33 || bytes[0] !== 1 || keyId(fleet, publicKey).toString('hex') !== id)
    throw new RegistryError('invalid', 'A log key has the form name+hexadecimal+base64, as GET /api/v1/log tells it')
  return { fleet, publicKey }
}

function signatureLine(body: string, name: string, key: KeyObject): string {
  const id = keyId(name, publicHalf(key))
  return `— ${name} ${Buffer.concat([id, sign(null, Buffer.from(body), key)]).toString('base64')}\n`
}

/** Cached, because deriving the public key costs more than a signature. */
function publicHalf(key: KeyObject): Uint8Array {
  const known = publicHalves.get(key) ?? rawPublicKey(createPublicKey(key))
  publicHalves.set(key, known)
  return known
}

const publicHalves = new WeakMap<KeyObject, Uint8Array>()

/** The signed part of a note: everything before the empty line. */
export function bodyOf(note: string): string {
  return note.slice(0, note.indexOf('\n\n') + 1)
}

function noteBody(c: Checkpoint): string {
  return `cairn/${c.fleet}\n${c.number}\n${Buffer.from(c.root).toString('base64')}\nepoch ${c.epoch}\ntime ${c.time}\n`
}

/**
 * Parses a note without checking signatures; undefined if it is malformed. A note that does not serialise back to the same text is
 * rejected, so each checkpoint has exactly one text.
 */
export function parseNote(note: string): Checkpoint | undefined {
  if (note.length > MAX_NOTE_CHARACTERS) return undefined
  const match =
    /^cairn\/([A-Za-z0-9_-]{1,64})\n(0|[1-9]\d{0,15})\n([A-Za-z0-9+/]{43}=)\nepoch ([1-9]\d{0,8})\ntime (\S{20,30})\n\n/.exec(
      note,
    )
  if (!match) return undefined
  const [, fleet = '', number, root = '', epoch, time = ''] = match
  const checkpoint = { fleet, number: Number(number), root: Buffer.from(root, 'base64'), epoch: Number(epoch), time }
  return note.startsWith(`${noteBody(checkpoint)}\n`) ? checkpoint : undefined
}

/** C2SP signed-note: the first four bytes of SHA-256(name || 0x0A || 0x01 || key). */
function keyId(name: string, publicKey: Uint8Array): Buffer {
  return createHash('sha256')
    .update(name)
    .update(Buffer.of(0x0a))
    .update(ED25519)
    .update(publicKey)
    .digest()
    .subarray(0, 4)
}
