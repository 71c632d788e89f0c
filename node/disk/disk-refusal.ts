/**
 * Errors of a disk that accepts no writes because it is full, read-only or failing. Its content can still be read, so a refused write is
 * never treated as damage: the node continues to read, and writes again once the disk allows it.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'

/** In seconds. */
const RETRY_AFTER = 30

/** Translates an error of the file system or LevelDB. LevelDB gives the reason only in its message. */
export function refusalOf(cause: unknown): RegistryError {
  const [code, reason] = REASONS.find(([, , words]) => words.test(textOf(cause))) ?? OTHER
  return new RegistryError('unavailable', `The disk of this node ${reason}`, { code, cause, retryAfter: RETRY_AFTER })
}

/** The same for errors that may have other causes, which are returned unchanged. */
export function refusalIn(error: unknown): unknown {
  return REASONS.some(([, , words]) => words.test(textOf(error))) ? refusalOf(error) : error
}

/** True if this error, or one of its causes, is a disk that refused a write. */
export function isRefusal(error: unknown): error is Error {
  if (error instanceof RegistryError && error.code.startsWith('disk_')) return true
  return error instanceof Error && error.cause !== undefined && isRefusal(error.cause)
}

const REASONS: readonly [code: string, reason: string, words: RegExp][] = [
  ['disk_full', 'is full', /ENOSPC|EDQUOT|no space left|quota exceeded/i],
  ['disk_read_only', 'is read-only', /EROFS|read-only/i],
]
const OTHER = ['disk_failed', 'takes no writes'] as const

/** For `catch`, around work that is retried anyway. Throws any other error. */
export function ifRefused(error: unknown): false {
  if (isRefusal(error)) return false
  throw error
}

function textOf(error: unknown): string {
  return error instanceof Error ? `${error.message} ${textOf(error.cause)}` : ''
}
