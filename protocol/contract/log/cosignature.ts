/**
 * Signatures of witnesses on checkpoints (C2SP tlog-cosignature, Ed25519). They confirm that somebody other than the primary saw this log,
 * and no other one, at a certain time. Each is a line of a signed note, like the primary's own signature:
 *
 *     — <name> <base64 of key id (4 bytes), seconds since 1970 (8 bytes, big-endian) and Ed25519 signature (64 bytes)>
 *
 * The signature covers "cosignature/v1\n", "time <seconds>\n", and the text of the checkpoint.
 */
import { createHash, type KeyObject, sign, verify } from 'node:crypto'
import { RegistryError } from '../../runtime/errors.js'
import type { NodeRecord } from '../records/fleet.js'
import { publicKeyObject } from '../trust/raw-key.js'
import { bodyOf } from './checkpoint.js'

export interface Witness {
  name: string
  /** 32 raw bytes. */
  publicKey: Uint8Array
}

/** The byte that identifies the algorithm in verifier keys. */
const ALGORITHM = Buffer.of(0x04)
const LINE_BYTES = 4 + 8 + 64

/** The name and key with which a node cosigns checkpoints. */
export function witnessOf({ id, publicKey }: Pick<NodeRecord, 'id' | 'publicKey'>): Witness {
  return { name: `cairn-witness-${id}`, publicKey: Buffer.from(publicKey, 'base64url') }
}

/** A cosignature line, including its line end. The witness must have checked the note before. */
export function cosignatureLine(note: string, witness: Witness, key: KeyObject, nowMs: number): string {
  const time = Buffer.alloc(8)
  time.writeBigUInt64BE(BigInt(Math.floor(nowMs / 1000)))
  const signature = sign(null, message(note, time), key)
  return `— ${witness.name} ${Buffer.concat([keyId(witness), time, signature]).toString('base64')}\n`
}

/** Whether the note has a valid cosignature of the witness. */
export function isWitnessed(note: string, witness: Witness): boolean {
  const lines = note.slice(bodyOf(note).length + 1).split('\n')
  return lines.some((line) => {
    const [, name, base64 = ''] = /^— (\S+) ([A-Za-z0-9+/=]+)$/.exec(line) ?? []
    const bytes = Buffer.from(base64, 'base64')
    return (
      name === witness.name &&
      bytes.length === LINE_BYTES &&
      bytes.subarray(0, 4).equals(keyId(witness)) &&
      verify(null, message(note, bytes.subarray(4, 12)), publicKeyObject(witness.publicKey), bytes.subarray(12))
    )
  })
}

/** Throws `corrupt` if fewer than `least` of the witnesses cosigned the note. */
export function requireWitnesses(note: string, witnesses: readonly Witness[], least: number): void {
  const distinct = new Map(witnesses.map((one) => [Buffer.from(one.publicKey).toString('base64'), one]))
  const count = [...distinct.values()].filter((one) => isWitnessed(note, one)).length
  if (count >= least) return
  throw new RegistryError(
    'corrupt',
    `Of the witnesses that were named ${count} cosigned this checkpoint, and ${least} must`,
    {
      code: 'witnesses_missing',
    },
  )
}

/** A witness's key in the form that verifiers use: name+key id+base64(0x04 || key). */
export function witnessKey(witness: Witness): string {
  const key = Buffer.concat([ALGORITHM, witness.publicKey]).toString('base64')
  return `${witness.name}+${keyId(witness).toString('hex')}+${key}`
}

/** Throws `invalid` for malformed text. */
export function parseWitnessKey(text: string): Witness {
  const [, name = '', id, base64 = ''] = /^([^\s+]{1,255})\+([0-9a-f]{8})\+([A-Za-z0-9+/]{44})$/.exec(text.trim()) ?? []
  const bytes = Buffer.from(base64, 'base64')
  const witness = { name, publicKey: bytes.subarray(1) }
  if (bytes.length === 33 && bytes[0] === ALGORITHM[0] && keyId(witness).toString('hex') === id) return witness
  throw new RegistryError(
    'invalid',
    'A witness has a key of the form name+hexadecimal+base64, as GET /api/v1/log tells it',
    {
      code: 'usage',
    },
  )
}

function message(note: string, time: Uint8Array): Buffer {
  const seconds = Buffer.from(time).readBigUInt64BE()
  return Buffer.from(`cosignature/v1\ntime ${seconds}\n${bodyOf(note)}`)
}

function keyId({ name, publicKey }: Witness): Buffer {
  return createHash('sha256').update(`${name}\n`).update(ALGORITHM).update(publicKey).digest().subarray(0, 4)
}
