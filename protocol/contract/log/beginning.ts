/**
 * The beginning of an epoch: a checkpoint with the length and root up to which the log is kept. It is signed by the log's key like any
 * other checkpoint, and also by the operator's recovery key. Entries of earlier epochs beyond that length are revoked.
 *
 *     — cairn-recovery <base64 of key id (4 bytes) and Ed25519 signature (64 bytes)>     the second signature line
 */
import type { KeyObject } from 'node:crypto'
import { RegistryError } from '../../runtime/errors.js'
import { type Checkpoint, cosign, isCosigned, signCheckpoint } from './checkpoint.js'
import type { LogKeys } from './keys.js'

/** The checkpoint at which an epoch begins, and its signed note. */
export interface EpochBeginning {
  checkpoint: Checkpoint
  note: string
}

const SIGNER = 'cairn-recovery'

export function signBeginning(checkpoint: Checkpoint, key: KeyObject, recovery: KeyObject): string {
  return cosign(signCheckpoint(checkpoint, key), SIGNER, recovery)
}

/** `recovery`: 32 raw bytes. Throws `corrupt` unless the note is signed by that key and by any key of the log. */
export function verifyBeginning(note: string, keys: LogKeys, recovery: Uint8Array): EpochBeginning {
  const { checkpoint } = keys.verify(note)
  if (isCosigned(note, SIGNER, recovery)) return { checkpoint, note }
  throw new RegistryError(
    'corrupt',
    `Epoch ${checkpoint.epoch} was not begun with the recovery key that is known here`,
    { code: 'epoch_unproved' },
  )
}

/** The checkpoint up to which entries of an epoch are still valid; undefined: all of them are. */
export function lastValidOf(epoch: number, beginnings: readonly EpochBeginning[]): EpochBeginning | undefined {
  const later = beginnings.filter(({ checkpoint }) => checkpoint.epoch > epoch)
  return later.reduce<EpochBeginning | undefined>(
    (least, one) => (least && least.checkpoint.number <= one.checkpoint.number ? least : one),
    undefined,
  )
}
