/** How the files of a repository lie in an exported folder, so that the ecosystem's own tools can read them there. */
import type { VersionRecord } from '../contract/records/packages.js'
import type { Repository } from './repository.js'

export interface ExportLayout {
  /** The path in the folder. Default: the path in the repository. */
  place?(path: string): string
  /** Indexes and checksums that tools expect beside the files of a package. */
  documents?(exported: ExportedPackage): AsyncIterable<LayoutDocument> | Iterable<LayoutDocument>
  /** The document at the top of the folder that leads to the others. `places`: those of all exported `documents`. */
  root?(places: readonly string[]): LayoutDocument
}

export interface ExportedPackage {
  repository: Repository
  name: string
  versions: readonly VersionRecord[]
  tags: Readonly<Record<string, string>>
}

export interface LayoutDocument {
  place: string
  text: string
}
