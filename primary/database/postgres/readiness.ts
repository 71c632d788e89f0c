/** Asks a service that a primary needs whether it works, for `/ready`. */
import { RegistryError } from '../../../protocol/runtime/errors.js'

const PATIENCE_MS = 2_000

/**
 * The returned function says in one sentence what is wrong, or undefined if nothing is. Concurrent calls share one check. `silent`: what is
 * wrong when the service does not answer.
 */
export function readiness(check: () => Promise<unknown>, silent: string): () => Promise<string | undefined> {
  let asked: Promise<string | undefined> | undefined
  return () => {
    asked ??= check()
      .then(
        () => undefined,
        (error: unknown) => (error instanceof RegistryError ? error.message : silent),
      )
      .finally(() => {
        asked = undefined
      })
    return Promise.race([asked, inTime(silent)])
  }
}

function inTime(silent: string): Promise<string> {
  return new Promise((resolve) => setTimeout(resolve, PATIENCE_MS, silent).unref())
}
