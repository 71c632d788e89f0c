/**
 * An SBOM before it is written in one of the standards. Nothing in it depends on the time of the request, on the address of the
 * registry or on tags, so the same input gives the same bytes.
 */

import type { PromisedHashes } from '../../../protocol/contract/records/files.js'
import type { VersionDependency } from '../../../protocol/format/facts.js'

/** The strings come from publishers, and may contain anything. */
export interface SbomComponent {
  kind: 'library' | 'container' | 'operating-system' | 'file' | 'collection'
  name: string
  version?: string | undefined
  purl?: string | undefined
  description?: string | undefined
  /** All of these licences apply at once. */
  licences?: readonly string[] | undefined
  /** `Name <address>`, or either alone. */
  supplier?: string | undefined
  homepage?: string | undefined
  /** The file to which `hashes` belong. */
  path?: string | undefined
  hashes?: PromisedHashes | undefined
  /** The files of an image or a package that name it. */
  places?: string[]
  /**
   * Set for a dependency that the subject only declares, and which therefore has no version. Absent: the subject contains the component.
   */
  requirement?: Omit<VersionDependency, 'name'>
  parts?: readonly SbomComponent[]
}

export interface Sbom {
  subject: SbomComponent
  /** Can be read once. */
  components: AsyncIterable<SbomComponent> | Iterable<SbomComponent>
  /** The remarks are complete only after all components have been read. */
  remarks: SbomRemarks
}

export interface SbomRemarks {
  /** ISO 8601: when the newest thing in the SBOM was published. */
  at: string
  /** Why something may be missing, a sentence each. */
  gaps: string[]
}

/** The sentences that a document has about its gaps. */
export function gapSentences({ gaps }: SbomRemarks): string[] {
  const all = [...new Set(gaps)].sort()
  return all.length <= MOST_GAPS ? all : [...all.slice(0, MOST_GAPS), `There are ${all.length - MOST_GAPS} more gaps`]
}

const MOST_GAPS = 100
