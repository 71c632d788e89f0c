/** How packages of a format are recognised where they are installed, as in the layers of an image. */
import type { VersionKey } from '../records.js'

export interface InstalledPackage extends VersionKey {
  /** What `AdvisorySupport.distribution` reads of a package's entry. Default: nothing. */
  meta?: string
}

/** A kind of file that names installed packages. */
export interface InstalledFile {
  /** Matches paths without a leading slash. */
  readonly path: RegExp
  /** How many of the file's first bytes are read. */
  readonly bytes: number
  /** Never throws. A file that is not understood names no package. */
  read(content: Buffer, path: string): InstalledPackage[]
}
