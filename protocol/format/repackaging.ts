/** For ecosystems that no database of advisories names, but whose packages are those of another ecosystem, packed anew. */

import type { VersionKey } from '../contract/records/packages.js'
import type { Bytes } from '../runtime/bytes.js'

export interface Repackaging {
  /** The format of the original packages. */
  readonly format: string
  /** The names that the original of a package may have. They only decide whose files are read. */
  namesOf(name: string): readonly string[]
  /** The original packages that a file installs. Throws `invalid` and `too_large`. */
  packagesIn(path: string, bytes: Bytes, signal: AbortSignal): Promise<VersionKey[]>
}
