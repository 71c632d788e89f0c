/** How Nexus names formats and their packages, as far as a format says so (`Format.nexus`). */

import type { FileRecord } from '../../../contract/records/packages.js'
import type { Format } from '../../../format/format.js'
import type { NexusCoordinates } from '../../../format/nexus-naming.js'
import { literalPrefix } from '../wildcards.js'

export function coordinatesOf(format: Format, file: FileRecord): NexusCoordinates {
  const { package: name, version } = format.grammar?.release?.(file.package) ?? file
  return { group: '', name, version, ...format.nexus?.of?.(file) }
}

/** The prefix of the paths of all files whose group and name match the patterns. */
export function pathPrefix({ nexus }: Format, group = '*', name = '*'): string {
  return nexus?.paths?.(group, name).map(literalPrefix).find(Boolean) ?? ''
}

export function nexusFormat({ name, alias = name, nexus }: Format): string {
  return nexus?.usesOwnName ? name : alias
}
