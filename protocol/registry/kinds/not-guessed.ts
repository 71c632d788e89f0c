/** The error of a step that a guess (remote/guessing.ts) may not take, or that failed during one. No client ever gets it. */
import { RegistryError } from '../../runtime/errors.js'

export function notGuessed(cause?: unknown): RegistryError {
  return new RegistryError('unavailable', 'This is done only for a request of a client', { code: 'not_guessed', cause })
}

export function isNotGuessed(error: unknown): boolean {
  return error instanceof RegistryError && error.code === 'not_guessed'
}
