/** How the calls of Nexus that Cairn answers name a format's packages: by group, name and version, and some attributes of their own. */
import type { FileRecord } from '../contract/records/packages.js'

/** A part that the format lacks is ''. */
export interface NexusCoordinates {
  group: string
  name: string
  version: string
  isPrerelease?: boolean
  /** Only Maven has these. */
  baseVersion?: string
  classifier?: string
  extension?: string
}

export interface NexusNaming {
  /** Nexus calls the format by its name, and not by its alias. */
  readonly usesOwnName?: true
  /** The parts that differ from the package's name and version. */
  of?(file: FileRecord): Partial<NexusCoordinates>
  /** Patterns for the paths of all files whose group and name match these patterns. The first one with a literal beginning narrows a search. */
  paths?(group: string, name: string): string[]
}

/** Whether a version has a suffix after its numbers, which makes it a prerelease. */
export function hasSuffix(version: string): boolean {
  return /^[\d.]+-/.test(version)
}
