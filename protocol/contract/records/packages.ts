/** Packages, their versions and their reviews. A version's index entry (`meta`) is kept as the format's JSON text, byte for byte. */

import type { PackageFile, RecordedFile } from './files.js'

/** One version of one package. `version` is '' in ecosystems without versions (generic files). */
export interface Manifest {
  package: string
  version: string
  /** The artifact first, then the files that accompany it, such as extracted metadata or a signature. */
  files: PackageFile[]
  /** JSON text: the version's entry in the ecosystem's own index, verbatim. */
  meta: string
  /** ISO 8601, UTC. */
  publishedAt: string
}

export type VersionKey = Pick<Manifest, 'package' | 'version'>

/** A version as the key of a set or a map. */
export function keyText({ package: name, version }: VersionKey): string {
  return `${name}\0${version}`
}

/** When an upstream got a version or a file, and how that is known (kinds/dates.ts). */
export interface UpstreamDates {
  /** ISO 8601; '' if it is not known yet. If it is earlier than `seenAt`, the publisher has chosen it. */
  publishedAt: string
  /** ISO 8601: when it was first seen here. Set only if the upstream's server has told no date, and then the age counts from it. */
  seenAt?: string | undefined
  /**
   * The result of asking for the date of a version that its listing does not date. `skipped`: the upstream tells dates, but this version
   * was not among the newest. Absent: the upstream has not been asked.
   */
  dateLookup?: 'found' | 'none' | 'skipped' | undefined
}

/** A manifest as the metadata store returns it. */
export interface VersionRecord extends Manifest, UpstreamDates {
  /** Log number of the change that published it. Versions of a package are ordered by it. */
  first: number
  /** Absent if nothing has held the version, or if it was published here and released. */
  review?: VersionReview
  /** Tags that have moved on to other versions. Only versions that are digests have them, since nothing else orders those. */
  formerTags?: FormerTag[]
}

interface FormerTag {
  tag: string
  /** Log number of the change that moved the tag. */
  until: number
}

/** Why a version waits for a reviewer, and what was decided. It is stored as a mark among the files (metadata/review-mark.ts). */
export interface VersionReview {
  /**
   * `released` is recorded only for versions of upstreams. Two kinds of records are withheld while only withheld versions
   * need them: `follows` lists a version that has revisions (`Grammar.release`), and `part` is a layer or the like (`Format.parts`).
   */
  state: 'held' | 'rejected' | 'released' | 'follows' | 'part'
  reasons: ReviewReason[]
  /** ISO 8601: when the version got this state. */
  since: string
  /** The account that published the quarantined version, or that decided about it. */
  by: string
  /** The files that nobody could download yet. A file of an upstream is recorded only here until it is admitted. */
  arrived: RecordedFile[]
  /** Tags that will name the version when it is released. */
  tags?: string[]
  /** Held versions of the same package that this one consists of, such as the images of an index. They are released with it. */
  needs?: string[]
  /** Its layers, or other parts that it shares with other versions. Empty if they are very many, and its entry names them. */
  parts?: VersionKey[]
  /** The version as it could be used before it got other files. A rejection brings that back. */
  before?: Manifest
  /** What webhooks have allowed so far: the name of one and the digest of a file, with a space between. */
  allowed?: string[]
  /** The import that brought it. Tags that move with the approval count as that import's, so later rounds may move them again. */
  importedBy?: string
}

export interface ReviewReason {
  /** Name of the validator; absent if the reason is the repository's or a reviewer's. */
  validator?: string
  reason: string
  /** The validator only lacks a file. The reason lapses when the version gets another one, and is judged again. */
  waits?: true
}

/** Tells readers of the log what a step means for a review. Rows do not depend on it. */
export interface ReviewNote {
  outcome: 'held' | 'released' | 'rejected'
  /** The version as people know it. */
  shown: VersionKey
  reason: string
  tags: string[]
  files: RecordedFile[]
}

/** A package, without its versions. */
export interface Package {
  name: string
  /** Log number of the newest change to anything in the package. Never decreases. */
  last: number
  /** Number of visible versions. 0: all were removed, and the name is free. */
  versions: number
  /** ISO 8601: time of the first publish and of the newest change. */
  created: string
  modified: string
  /** JSON text set by an `amend` step without a version; '' if it was never set. */
  meta: string
}

/** A file and the version that it belongs to. */
export interface FileRecord extends RecordedFile {
  package: string
  version: string
  publishedAt: string
  /** Log number of the change that recorded the file, where its proof begins. Records written by older versions lack it. */
  number?: number
}

/**
 * The date that clients are told for a file, in ISO 8601; '' if its upstream has told none. Tools that wait for new versions would take the
 * time of caching for that of the release.
 */
export function modifiedAt({ upstreamAt, publishedAt }: FileRecord): string {
  return upstreamAt ?? publishedAt
}

export interface RemovedFile extends FileRecord {
  /** ISO 8601. */
  removedAt: string
}

/** An index set is recorded as a package with this name, and a single version ''. No ecosystem has packages whose names end with a slash. */
export function isIndexSet(packageName: string): boolean {
  return packageName.endsWith('/')
}
