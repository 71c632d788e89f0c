/** Finds what the retention rules of a local repository remove, package by package, and how many bytes that frees. */

import type pg from 'pg'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { Package, VersionKey, VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord, RetentionPolicy } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Repository } from '../../../protocol/format/repository.js'
import type { LabelledVersion } from '../../../protocol/format/retainable.js'
import { Retention, recordedFiles, retainable } from '../../../protocol/registry/retention/retention.js'
import { GivingWay, WITHOUT_RESTS } from '../../../protocol/runtime/giving-way.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { withholds } from '../../../protocol/stores/metadata/review-mark.js'
import { type FreedBytesParts, freedBytes } from '../../storage/usage/freed-bytes.js'
import { lastFileTimes } from '../repositories/version-files.js'
import { lastPlaces } from './last-places.js'
import { lastTags } from './last-tags.js'
import { pacedLookup, pacedRecords } from './paced-reads.js'
import type { Removals } from './removals.js'
import { standInsAmong } from './stand-ins.js'
import type { Uses } from './uses.js'

export interface VictimsParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'repositories' | 'access' | 'version' | 'file' | 'files' | 'package'>
  formats: readonly Format[]
  open: (record: RepositoryRecord) => Repository
  /** Whether a rule or an advisory refuses the version to clients. Default: none does. */
  refuses?: (repository: RepositoryRecord, version: VersionRecord) => boolean
  uses: Uses
  removals: Pick<Removals, 'of'>
  nowMs: () => number
  /** Tells which versions releases need. Default: none. */
  keptIn?: (repository: RepositoryRecord) => Promise<(version: VersionKey) => boolean>
  /** See `FreedBytesParts`. */
  seen?: FreedBytesParts['seen']
  /** Shares the process with requests. */
  pace: GivingWay
}

export interface Victim {
  package: string
  version: string
  /** The version as people know it. */
  label: string
  tags: readonly string[]
  publishedAt: string
  /** Name of the rule that chose it. */
  rule: string
  /** What the content store gets back. Bytes that other packages need do not count. */
  bytes: number
  /** One of its files. */
  path: string
  steps: readonly Step[]
}

/** The versions of one package that the rules do not keep. */
export interface PackageVictims {
  package: string
  /** Log number of the newest change to the package when it was judged. */
  last: number
  /** After this time the package must be judged again. */
  holdsUntilMs: number
  victims: readonly Victim[]
}

const PAGE = 500
/** In versions. */
const SMALL_PACKAGE = 100
/**
 * Downloads and rules do not change a package, so a judgement is used for no longer than this, or than it took to make. On a busy primary
 * a very large package would otherwise be judged most of the time.
 */
const JUDGEMENT_MS = 10_000

/** The rules of the repository and of its project. */
export function policiesOf(
  {
    retention,
    project: key,
    snapshot,
  }: { [K in 'retention' | 'project' | 'snapshot']?: RepositoryRecord[K] | undefined },
  metadata: Pick<Metadata, 'access'>,
): RetentionPolicy[] {
  if (snapshot) return []
  const project = key === undefined ? undefined : metadata.access('project', key)
  return [retention, project?.retention].filter((policy) => policy !== undefined)
}

export class Victims {
  readonly #parts: VictimsParts
  readonly #record: RepositoryRecord
  readonly #format: Format
  readonly #repository: Repository
  readonly #retention: Retention
  /** Everything counts as used, because a node has not reported its downloads. */
  readonly #allUsed: boolean

  private constructor(
    parts: VictimsParts,
    record: RepositoryRecord,
    format: Format,
    retention: Retention,
    allUsed: boolean,
  ) {
    this.#parts = parts
    this.#record = record
    this.#format = format
    this.#repository = parts.open(record)
    this.#retention = retention
    this.#allUsed = allUsed
  }

  /** Throws `invalid` if a rule does not fit the format. undefined: there are no rules. */
  static async in(
    parts: VictimsParts,
    record: RepositoryRecord,
    policies: readonly RetentionPolicy[],
  ): Promise<Victims | undefined> {
    const format = parts.formats.find(({ name }) => name === record.format)
    if (!format || policies.every(({ rules }) => rules.length === 0)) return undefined
    const silent = await parts.uses.silentNodes(record)
    return new Victims(parts, record, format, new Retention(policies, format.grammar), silent.length > 0)
  }

  /**
   * Packages that lose nothing are included, so that the caller knows how far the search is. `atOnce`: the number of packages that are
   * judged together, and so share their queries. `onBegun` gets the number of their versions.
   */
  async *all(after?: string, atOnce = 1, onBegun?: (versions: number) => void): AsyncGenerator<PackageVictims> {
    for (let last = after; ;) {
      const packages = await this.#repository.packages({ limit: PAGE, ...(last === undefined ? {} : { after: last }) })
      for (const group of groupsOf(packages, atOnce)) {
        onBegun?.(group.reduce((sum, { versions }) => sum + versions, 0))
        yield* await Promise.all(group.map(({ name }) => this.of(name)))
      }
      last = packages.at(-1)?.name
      if (packages.length < PAGE) return
    }
  }

  /** A package that changes while it is judged is judged again without rests, so that one with frequent publishes gets its turn, too. */
  async of(name: string): Promise<PackageVictims> {
    const found = await this.#judge(name, this.#parts.pace)
    if (found.victims.length === 0 || (await this.#repository.package(name))?.last === found.last) return found
    return await this.#judge(name, new GivingWay(undefined, WITHOUT_RESTS))
  }

  async #judge(name: string, pace: GivingWay): Promise<PackageVictims> {
    const nothing = { package: name, last: 0, holdsUntilMs: 0, victims: [] }
    if (!this.#retention.concerns(name)) return nothing
    const entry = await this.#repository.package(name)
    const last = entry?.last ?? 0
    const { pool, metadata, seen, nowMs, removals } = this.#parts
    const beganMs = nowMs()
    const found = await retainable(this.#format, pacedRecords(this.#repository, pace), name)
    if (!found) return nothing
    // A version that nobody can use yet must not displace one that is in use.
    const unheld = found.versions.filter(({ record }) => !withholds(record.review))
    const { unusable, places } = await this.#standing(unheld, entry, pace)
    const chosen = await this.#retention.victims(name, unheld, {
      lastUses: (versions) => this.#lastUses(versions),
      lastTags: () => lastTags(pool, this.#record.scope, name),
      lastFiles: (versions) => this.#lastFiles(versions),
      nowMs: nowMs(),
      unusable,
      places,
    })
    if (this.#format.parts) for (const one of standInsAmong(unheld, unusable)) chosen.delete(one)
    if (chosen.size === 0) return nothing
    // What somebody restored stays: the rules would choose it again every day.
    const removed = await removals.of(this.#record.scope, name)
    const isKept = await this.#parts.keptIn?.(this.#record)
    for (const one of chosen.keys()) if (isRestored(one.record, removed) || isKept?.(one.record)) chosen.delete(one)
    if (chosen.size === 0) return nothing
    const versions = new Set([...chosen.keys()].map(({ record }) => record.version))
    const steps = await found.removal(versions)
    const paced = {
      repositories: () => metadata.repositories(),
      version: pacedLookup(metadata.version.bind(metadata), pace),
    }
    const freed = await freedBytes({ pool, seen, metadata: paced }, this.#record.scope, [...steps.values()].flat())
    const victims = [...chosen].map(([{ record, tags }, rule]): Victim => {
      const own = steps.get(record.version) ?? []
      return {
        package: name,
        version: record.version,
        label: this.#format.grammar?.version?.(record.meta) ?? record.version,
        tags,
        publishedAt: record.publishedAt,
        rule: rule.name,
        bytes: own.reduce((sum, step) => sum + (freed.get(step) ?? 0), 0),
        path: recordedFiles(record)[0]?.path ?? '',
        steps: own,
      }
    })
    return { package: name, last, holdsUntilMs: nowMs() + Math.max(JUDGEMENT_MS, nowMs() - beganMs), victims }
  }

  /**
   * The victims that are left after the first `removed` have gone with the change `number` of the log. The package is judged again only
   * if it may have other victims by now, since doing so after each change would take time that grows with the square of its size.
   */
  async left(found: PackageVictims, removed: number, number: number): Promise<PackageVictims> {
    const victims = found.victims.slice(removed)
    const { last } = (await this.#repository.package(found.package)) ?? {}
    const isKept = await this.#parts.keptIn?.(this.#record)
    const isFresh = this.#parts.nowMs() < found.holdsUntilMs
    const holds = isFresh && last !== undefined && last <= number && !victims.some((victim) => isKept?.(victim))
    return holds ? { ...found, last, victims } : await this.of(found.package)
  }

  /**
   * Tells where clients look for each version, and which versions are unusable: clients are refused them, do not choose them by themselves,
   * or cannot use them because their publish has not ended.
   */
  async #standing(
    versions: readonly LabelledVersion[],
    entry: Package | undefined,
    pace: GivingWay,
  ): Promise<{ unusable: Set<LabelledVersion>; places: Map<LabelledVersion, readonly string[]> }> {
    const format = this.#format
    const isRetracted = format.retractions?.(versions.map(({ record }) => record))
    const unusable = new Set<LabelledVersion>()
    const places = new Map<LabelledVersion, readonly string[]>()
    for (const version of versions) {
      const { record } = version
      const { withdrawn, platforms = [] } = format.facts?.(record, entry) ?? {}
      const isWithdrawn = withdrawn !== undefined || isRetracted?.(record.version)
      if (isWithdrawn || format.isComplete?.(record) === false || this.#parts.refuses?.(this.#record, record))
        unusable.add(version)
      const named = format.places?.(record) ?? platforms
      // The versions that run everywhere share a place, too.
      places.set(version, named.length > 0 ? named : [''])
      if (pace.isDue) await pace.pause()
    }
    return { unusable, places }
  }

  /** A file that is listed in a further place counts as a new one. */
  async #lastFiles(versions: readonly LabelledVersion[]): Promise<Map<LabelledVersion, number>> {
    const records = versions.map(({ record }) => record)
    const times = await lastFileTimes(this.#parts, { repository: this.#record, format: this.#format }, records)
    const placed = await lastPlaces(this.#parts.pool, this.#record.scope, this.#format, records)
    return new Map(versions.map((one, i) => [one, Math.max(times[i] ?? 0, placed.get(one.record.version) ?? 0)]))
  }

  async #lastUses(versions: readonly LabelledVersion[]): Promise<Map<LabelledVersion, number>> {
    if (this.#allUsed) return new Map(versions.map((version) => [version, this.#parts.nowMs()]))
    const pathsOf = ({ record, alsoUsed = [] }: LabelledVersion) => [
      ...record.files.map(({ path }) => path),
      ...alsoUsed,
    ]
    const { uses } = this.#parts
    const last = await uses.lastDownloads(this.#record, [...new Set(versions.flatMap(pathsOf))])
    // Clients that have the layers of an image only ask for its manifest.
    const since = this.#format.parts ? await uses.manifestsCountedSince() : 0
    return new Map(
      versions.map((version) => [version, Math.max(since, ...pathsOf(version).map((path) => last.get(path) ?? 0))]),
    )
  }
}

/** A large package is a group by itself, since all its versions are in memory, and the caller may stop before it. */
function groupsOf(packages: readonly Package[], most: number): Package[][] {
  const groups: Package[][] = []
  const isSmall = ({ versions }: Package) => versions <= SMALL_PACKAGE
  for (const one of packages) {
    const group = groups.at(-1)
    if (group && group.length < most && isSmall(one) && group.every(isSmall)) group.push(one)
    else groups.push([one])
  }
  return groups
}

function isRestored(
  { version, publishedAt }: { version: string; publishedAt: string },
  removed: ReadonlyMap<string, number>,
): boolean {
  return (removed.get(version) ?? 0) >= Date.parse(publishedAt)
}
