/** Exit codes of the program. They are documented in `cairn help --all`, and their meaning never changes. */
import { CommanderError } from 'commander'
import { RegistryError } from '../protocol/runtime/errors.js'

export const EXIT = {
  ok: 0,
  failed: 1,
  usage: 2,
  missing: 3,
  refused: 4,
  conflict: 5,
  unavailable: 6,
  mismatch: 7,
  /** The answers of a guard that are not `clean`. */
  found: 8,
  unknown: 9,
} as const

export const EXIT_HELP = `Exit codes: 0 done, 1 failed, 2 wrong usage, 3 not found, 4 not allowed, 5 conflict, 6 not reachable or busy,
7 digest mismatch, 8 a check has found something, 9 a check could not tell.`

export const OUTCOME_EXIT = { clean: EXIT.ok, found: EXIT.found, unknown: EXIT.unknown } as const

/** The command line is wrong: the program ends with 2. */
export function usageError(sentence: string, cause?: unknown): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'usage', ...(cause === undefined ? {} : { cause }) })
}

export function exitCodeOf(error: unknown): number {
  if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage
  if (!(error instanceof RegistryError)) return EXIT.failed
  if (error.code === 'usage') return EXIT.usage
  switch (error.kind) {
    // A server answers 400, not 404, when the request's body names something that does not exist.
    case 'invalid':
      return /_missing$|^job_unknown$/.test(error.code) ? EXIT.missing : EXIT.failed
    case 'missing':
      return EXIT.missing
    case 'unauthenticated':
    case 'forbidden':
      return EXIT.refused
    case 'conflict':
    case 'precondition':
      return EXIT.conflict
    case 'unavailable':
    case 'throttled':
    case 'upstream':
      return EXIT.unavailable
    case 'corrupt':
      return EXIT.mismatch
    default:
      return EXIT.failed
  }
}
