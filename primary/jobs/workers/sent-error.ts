/** Errors on their way from one thread or process to another, which would lose their kind and code. */
import { type ErrorKind, RegistryError } from '../../../protocol/runtime/errors.js'

export interface SentError {
  message: string
  kind?: ErrorKind
  code?: string
  /** The error with its stack and cause, for the log. */
  cause?: Error
}

export function failureOf(error: unknown): SentError {
  if (!(error instanceof Error)) return { message: String(error) }
  const { message, cause } = error
  if (!(error instanceof RegistryError)) return { message, cause: plain(error) }
  return { message, kind: error.kind, code: error.code, ...(cause instanceof Error && { cause: plain(cause) }) }
}

export function errorOf({ message, kind, code, cause }: SentError): Error {
  return kind ? new RegistryError(kind, message, { code: code ?? kind, cause }) : (cause ?? new Error(message))
}

/** Leaves out whatever else an error holds, since a message may be unable to carry it. */
function plain({ message, stack }: Error): Error {
  return Object.assign(new Error(message), { stack })
}
