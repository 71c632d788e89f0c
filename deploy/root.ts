/** Finds the files of the program. */
import { join } from 'node:path'
import { packageRoot } from '../protocol/runtime/package-root.js'

export { packageRoot }

/** A file of the build, by its path below dist. */
export function built(path: string): string {
  return join(packageRoot(), 'dist', path)
}
