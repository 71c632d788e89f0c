/** Reads a package as people know it: with labels for its versions, and without the records that only the format itself uses. */

import type { Package, VersionRecord } from '../../contract/records/packages.js'
import { onlyProperties } from '../../contract/records/properties.js'
import type { Format } from '../../format/format.js'
import type { VersionRefusal } from '../../format/reason.js'
import type { PackageRecords, Repository } from '../../format/repository.js'
import type { RetainableVersion } from '../../format/retainable.js'
import { eachUsableVersion } from '../kinds/usable.js'
import { clearestTag, newestOf } from './newest.js'

export interface ShownVersion {
  /** The version's display name. */
  label: string
  record: VersionRecord
  tags: readonly string[]
  /** Paths of other files that belong to the version, as far as they exist. */
  needs: () => Promise<readonly string[]>
  /** Whether the file of another version belongs to this one, like the image for one platform to its index. */
  hasPart?: (path: string) => boolean
  /** Why package rules refuse it. Absent: it may be used. */
  refusal?: VersionRefusal
  /** The entry in `record` has nothing but the version's properties. `inFull` reads the rest. */
  isAbridged?: true
}

export interface ReadPackage {
  entry: Package
  /** In order of publication. */
  versions: readonly ShownVersion[]
  /** Tags that an upstream has for versions that nobody has requested here yet. */
  unknownTags: readonly string[]
}

export interface ShownPackage extends ReadPackage {
  /** It is not abridged. */
  newest: ShownVersion
}

type MaybeRemote = PackageRecords & Partial<Pick<Repository, 'held'>>

/** In characters: the entries that are kept in full for one package. */
const IN_FULL = 1024 * 1024

/** In a large package most versions are abridged, except those that `isNeeded` chooses. */
export async function readPackage(
  format: Format | undefined,
  repository: PackageRecords,
  name: string,
  isNeeded?: (record: VersionRecord) => boolean,
): Promise<ReadPackage | undefined> {
  const entry = await repository.package(name)
  if (!entry) return undefined
  const tags = await repository.tags(name)
  const versions = await versionsOf(format, repository, name, tags, isNeeded)
  const known = new Set(versions.flatMap((version) => version.tags))
  return { entry, versions, unknownTags: Object.keys(tags).filter((tag) => tags[tag] === '' && !known.has(tag)) }
}

/** The version with its whole entry. One that was removed since it was listed stays abridged. */
export async function inFull<T extends ShownVersion>(repository: MaybeRemote, version: T): Promise<T> {
  if (!version.isAbridged) return version
  const { isAbridged: _, ...rest } = version
  const read = (from: PackageRecords | undefined) => from?.version(version.record.package, version.record.version)
  // A remote repository of images would ask its upstream about each version, so what this machine has comes first.
  const record = (await read(repository.held?.())?.catch(() => undefined)) ?? (await read(repository))
  return record ? ({ ...rest, record } as T) : version
}

/** The same versions, of which the newest one is not abridged. */
export async function withNewestInFull(
  format: Format | undefined,
  repository: PackageRecords,
  versions: readonly ShownVersion[],
): Promise<readonly ShownVersion[]> {
  const newest = versions.some(({ isAbridged }) => isAbridged) && newestOf(versions, format?.grammar)
  return newest ? versions.with(versions.indexOf(newest), await inFull(repository, newest)) : versions
}

export function isVersion(format: Format | undefined, record: VersionRecord): boolean {
  return format?.isVersion?.(record) ?? true
}

export function shownVersion(
  format: Format | undefined,
  record: VersionRecord,
  tags: readonly string[],
  needs: readonly string[] = [],
): ShownVersion {
  const label = format?.grammar?.version?.(record.meta) ?? labelOf(record, tags)
  return { record, label, tags, needs: async () => needs }
}

async function versionsOf(
  format: Format | undefined,
  repository: MaybeRemote,
  name: string,
  tags: Readonly<Record<string, string>>,
  isNeeded: ((record: VersionRecord) => boolean) | undefined,
): Promise<ShownVersion[]> {
  const together = new Abridger(format, isNeeded)
  // Entries from the list of an upstream lack what says which versions belong together.
  const whole = await format?.retainable?.(withTags(repository, name, tags), name, together.keep).catch(() => undefined)
  if (whole)
    return whole.versions
      .filter(({ record }) => isVersion(format, record))
      .map((one) => ({
        ...together.shown(one.record, one.tags),
        needs: () => needsOf(one, repository),
        hasPart: (path) => hasPart(one, path),
      }))
  const tagged = new Map<string, string[]>()
  for (const [tag, version] of Object.entries(tags)) tagged.set(version, [...(tagged.get(version) ?? []), tag])
  const versions: ShownVersion[] = []
  const each = new Abridger(format, isNeeded)
  for await (const record of eachUsableVersion(repository, name))
    if (isVersion(format, record)) versions.push(each.shown(each.keep(record), tagged.get(record.version) ?? []))
  return versions
}

/** The same records, which do not read the tags of this package again. */
function withTags(repository: PackageRecords, name: string, tags: Readonly<Record<string, string>>): PackageRecords {
  return {
    package: (asked) => repository.package(asked),
    versions: (asked) => repository.versions(asked),
    version: (asked, version) => repository.version(asked, version),
    tags: async (asked) => (asked === name ? tags : repository.tags(asked)),
  }
}

/** The paths of the other files that a version needs. No upstream is asked. */
export async function needsOf({ needs = [] }: RetainableVersion, repository: MaybeRemote): Promise<readonly string[]> {
  return typeof needs === 'function' ? needs(repository.held?.() ?? repository) : needs
}

function hasPart(version: RetainableVersion, path: string): boolean {
  return (typeof version.needs === 'function' ? version.alsoUsed : version.needs)?.includes(path) ?? false
}

/** Keeps the first entries of one package in full, and abridges the others. */
class Abridger {
  readonly #format: Format | undefined
  readonly #isNeeded: ((record: VersionRecord) => boolean) | undefined
  /** The abridged records, with the labels that their entries had. */
  readonly #labels = new Map<VersionRecord, string | undefined>()
  #characters = 0

  constructor(format: Format | undefined, isNeeded: ((record: VersionRecord) => boolean) | undefined) {
    this.#format = format
    this.#isNeeded = isNeeded
  }

  readonly keep = (record: VersionRecord): VersionRecord => {
    this.#characters += record.meta.length
    if (this.#characters <= IN_FULL || this.#isNeeded?.(record)) return record
    const abridged = { ...record, meta: onlyProperties(record.meta) }
    this.#labels.set(abridged, this.#format?.grammar?.version?.(record.meta))
    return abridged
  }

  /** `record`: a result of `keep`, or a whole record. */
  shown(record: VersionRecord, tags: readonly string[]): ShownVersion {
    if (!this.#labels.has(record)) return shownVersion(this.#format, record, tags)
    const label = this.#labels.get(record) ?? labelOf(record, tags)
    return { record, label, tags, needs: async () => [], isAbridged: true }
  }
}

/** Versions that are recorded under a digest, such as images, are named after a tag. */
function labelOf({ version }: VersionRecord, tags: readonly string[]): string {
  return /^sha\d+:/.test(version) ? (clearestTag(tags) ?? version) : version
}
