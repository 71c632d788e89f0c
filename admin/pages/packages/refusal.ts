import { RegistryError } from '../../../protocol/runtime/errors.js'

/** For `catch`: a page does without a part that REST refuses, or that a node cannot get at the moment. */
export function ignoreRefusal(error: unknown): undefined {
  if (!(error instanceof RegistryError)) throw error
}
