/** For ecosystems whose versions consist of other records, as an image consists of platforms and layers. Rules then judge the whole. */

import type { Manifest } from '../contract/records/packages.js'
import type { WantedPlatform } from './platform.js'

export interface Composition {
  /** Reads the entry of a version. It never throws. */
  linksOf(version: Manifest): VersionLinks
  /** The version that a tag says something about, as the tag of a signature does; undefined for the tags that people use. */
  subjectOf(tag: string): string | undefined
  /**
   * The parts of a version as people know them. It never throws. Lists remember the size and the facts of such a version by the digest of
   * its first file. Default: the parts have no names.
   */
  treeOf?(version: Manifest): NamedPart[]
  /** The same parts one by one, so that readers can pause in a very long tree. Default: `treeOf` is quick enough. */
  lazyTreeOf?(version: Manifest): Iterable<NamedPart>
  /** Whether a platform that the links name is the wanted one. Default: all are. */
  suits?(named: string, platform: WantedPlatform): boolean
}

export interface NamedPart {
  name: string
  /** The recorded path, which changes with the bytes. */
  path: string
  size: number
}

/** The links lead to records of the same package, or of the packages that hold its parts (`Format.parts`). */
export interface VersionLinks {
  /** The versions that it consists of, such as the platforms of an index. They can be looked up at an upstream. */
  contains: readonly string[]
  /** The parts that it consists of, such as layers. */
  uses: readonly string[]
  /** The platforms that it runs on, in the format's words. Default: all. */
  platforms?: readonly string[] | undefined
  /** The platforms of the versions that it contains, which may not tell them by themselves. */
  platformOf?: Readonly<Record<string, string>> | undefined
  /** The version whose parts it has inherited, as a commit has those of the one before it. */
  parent?: string | undefined
  /** The version that it says something about, as a signature does. */
  subject: string | undefined
  /** Whether clients can install or run it. Such a version is never a mere description of another one, whatever it claims. */
  isUsable: boolean
}
