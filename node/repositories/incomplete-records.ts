/** Errors while the node's records are still arriving: an unknown user or file may merely not have arrived yet. */
import { type ErrorKind, RegistryError } from '../../protocol/runtime/errors.js'

const SAYS_NOTHING: ReadonlySet<ErrorKind> = new Set(['unauthenticated', 'forbidden', 'missing'])
const RETRY_AFTER = 2

/** Returns the error that the client should get. */
export function incompleteRecordsError(error: unknown, isComplete: boolean): unknown {
  if (isComplete || !(error instanceof RegistryError) || !SAYS_NOTHING.has(error.kind)) return error
  return new RegistryError('unavailable', 'This node is still fetching its records: ask again, or ask another one', {
    code: 'records_incomplete',
    retryAfter: RETRY_AFTER,
    cause: error,
  })
}
