/** Reads what a package says about itself, from a body that may be something else. */
import { RegistryError } from '../../protocol/runtime/errors.js'

interface PackageReader<T> {
  /** Throws `invalid`. */
  begin(): Promise<T>
  close(): Promise<void>
}

/** undefined: the body is no package of this kind. */
export async function readBeginning<T>(reader: PackageReader<T>): Promise<T | undefined> {
  try {
    return await reader.begin()
  } catch (error) {
    if (!(error instanceof RegistryError && error.kind === 'invalid')) throw error
    return undefined
  } finally {
    await reader.close()
  }
}
