/**
 * A log entry consists of a salt and the bytes of a change. It is stored and sent exactly as it was hashed, and never encoded again. A
 * reader without access to a scope receives only the leaf hash and can still verify the log; the salt keeps that reader from guessing the
 * change.
 */
import { RegistryError } from '../../runtime/errors.js'
import type { Change } from '../records/changes.js'
import { leafHash } from './merkle.js'

export const SALT_BYTES = 16
/** Larger changes are refused when they are proposed. */
export const MAX_BODY_BYTES = 16 * 1024 * 1024

export interface LogEntry {
  number: number
  salt: Uint8Array
  body: Uint8Array
}

/** Stands for an entry of a scope that the reader may not see. */
export interface HiddenEntry {
  number: number
  leaf: Uint8Array
}

export type LogItem = LogEntry | HiddenEntry

export function encodeChange(change: Change): Uint8Array {
  const body = Buffer.from(JSON.stringify(change))
  if (body.length > MAX_BODY_BYTES) throw new RegistryError('too_large', 'The metadata of this version is too large')
  return body
}

/** Parses the output of `encodeChange`. Fields of later versions are preserved in the bytes and ignored here. */
export function decodeChange(body: Uint8Array): Change {
  let value: unknown
  try {
    // What the log has accepted must be read, so no budget applies.
    value = JSON.parse(Buffer.from(body.buffer, body.byteOffset, body.byteLength).toString('utf8'))
  } catch (cause) {
    throw new RegistryError('corrupt', 'A log entry is not JSON', { cause })
  }
  if (
    !isRecord(value) ||
    typeof value.kind !== 'string' ||
    typeof value.scope !== 'string' ||
    typeof value.at !== 'string'
  )
    throw new RegistryError('corrupt', 'A log entry is not a change')
  return value as unknown as Change
}

export function bytesOf(item: LogItem): number {
  return 'leaf' in item ? item.leaf.length : item.body.length
}

/** RFC 9162 section 2.1.1 leaf hash over salt || body. 32 bytes. */
export function leafOf(item: LogItem): Uint8Array {
  if ('leaf' in item) return item.leaf
  return leafHash(item.salt, item.body)
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
