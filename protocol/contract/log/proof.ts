/**
 * Proves that a file with these bytes was published under this name. Anybody who has the fleet's log key can check the proof. It consists
 * of the change that recorded the file, the change that named its repository, and for each of them the path to the root of a signed
 * checkpoint.
 */
import { z } from 'zod'
import { RegistryError } from '../../runtime/errors.js'
import type { Change } from '../records/changes.js'
import type { Digest, Hashes, PackageFile, RecordedFile } from '../records/files.js'
import type { VersionKey } from '../records/packages.js'
import { type Checkpoint, verifyCheckpoint } from './checkpoint.js'
import { decodeChange, type LogEntry, leafOf } from './entry.js'
import { HASH_BYTES, isRoot, rootFromPiece } from './merkle.js'

const base64 = z.base64().max(24 * 1024 * 1024)
/** A log entry with its path to the root of a checkpoint. */
export const includedShape = z.object({
  number: z.number().int().positive(),
  salt: base64,
  body: base64,
  /** Sibling hashes, lowest first, 32 bytes each. */
  siblings: base64,
})
export type IncludedEntry = z.infer<typeof includedShape>

export const proofShape = z.object({
  /** The signed checkpoint (checkpoint.ts). */
  checkpoint: z.string().max(4096),
  /** The change that recorded the file. */
  file: includedShape,
  /** The change that gives the repository its name. */
  repository: includedShape,
})
export type PublicationProof = z.infer<typeof proofShape>

export interface ProvedFile {
  repository: string
  path: string
  digest: Digest
  hashes: Hashes
  /** Bytes. */
  size: number
  package: string
  version: string
  /** The version's index entry as JSON text; '' if another change contains it. */
  meta: string
  /** When the file was recorded, in ISO 8601, and by which principal. */
  at: string
  by: string
  /** The checkpoint that the proof was checked against. */
  checkpoint: Checkpoint
}

export function encodeIncluded(entry: LogEntry, siblings: Uint8Array): IncludedEntry {
  return {
    number: entry.number,
    salt: text(entry.salt),
    body: text(entry.body),
    siblings: text(siblings),
  }
}

/** Returns what the proof says about `path`. Throws `corrupt` for an invalid proof. */
export function verifyProof(proof: PublicationProof, path: string, fleet: string, publicKey: Uint8Array): ProvedFile {
  const checkpoint = verifyCheckpoint(proof.checkpoint, fleet, publicKey)
  return provedBy({ ...verifyEntries(proof, checkpoint), path, checkpoint })
}

function verifyEntries(
  { file, repository }: PublicationProof,
  checkpoint: Checkpoint,
): { file: Change; repository: Change } {
  return { file: verifyIncluded(file, checkpoint), repository: verifyIncluded(repository, checkpoint) }
}

/** Extracts the file from changes whose inclusion in the log was verified. Throws `corrupt` if they do not record the path. */
export function provedBy(proof: {
  file: Change
  repository: Change
  path: string
  checkpoint: Checkpoint
}): ProvedFile {
  const { file: recorded, repository: named, path, checkpoint } = proof
  if (named.kind !== 'repository' || named.record === null || named.record.scope !== recorded.scope)
    throw broken('names another repository')
  const found = recordedIn(recorded)
  const file = found?.files.find((one): one is RecordedFile => one.path === path && !('offered' in one))
  if (!found || !file) throw broken(`records no ${path}`)
  const { digest, hashes, size } = file
  const { at, by } = recorded
  const { package: name, version, meta = '' } = found
  return { repository: named.key, path, digest, hashes, size, package: name, version, meta, at, by, checkpoint }
}

/** Returns the change in a log entry. Throws `corrupt` if the entry is not included in the checkpoint's log. */
export function verifyIncluded(
  { number, salt, body, siblings }: IncludedEntry,
  { number: length, root }: Checkpoint,
): Change {
  const entry: LogEntry = { number, salt: Buffer.from(salt, 'base64'), body: Buffer.from(body, 'base64') }
  const way = Buffer.from(siblings, 'base64')
  if (number > length || way.length % HASH_BYTES !== 0) throw broken('does not lead to the checkpoint')
  const computed = rootFromPiece(leafOf(entry), number - 1, length, way)
  if (!isRoot(computed, Buffer.from(root).toString('hex'))) throw broken('does not lead to the checkpoint')
  return decodeChange(entry.body)
}

function recordedIn(change: Change): (VersionKey & { files: PackageFile[]; meta?: string }) | undefined {
  if (change.kind === 'publish') return change.manifest
  if (change.kind === 'add') return change
  return change.kind === 'hold' ? { ...change, files: [change.file] } : undefined
}

function broken(what: string): RegistryError {
  return new RegistryError('corrupt', `The proof ${what}`, { code: 'proof_invalid' })
}

function text(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64')
}
