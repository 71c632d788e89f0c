/**
 * Retention: which versions of a package a policy removes. This file decides; the primary asks it package by package, and removes what it
 * names (primary/packages/retention/).
 */

import type { Step } from '../../contract/records/changes.js'
import type { RecordedFile } from '../../contract/records/files.js'
import { type FileRecord, isIndexSet, type VersionRecord } from '../../contract/records/packages.js'
import type { RetentionPolicy, RetentionRule } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import type { Grammar } from '../../format/grammar.js'
import type { PackageRecords } from '../../format/repository.js'
import type { KeepRecord, LabelledVersion, RetainablePackage, RetainableVersion } from '../../format/retainable.js'
import { matches, matchesAny } from '../../runtime/glob.js'
import { shownVersion } from '../catalogue/reader.js'
import { parseRange, type VersionRange } from '../rules/range.js'
import { parseTagRange, type TagRange } from '../rules/tag-range.js'
import { newestVersions, type VersionOrder } from './newest-versions.js'

const AHEAD_MS = 600_000
const DAY_MS = 86_400_000

export const keepWhole: KeepRecord = (record) => record

/** undefined: nothing in this package can be removed by itself. */
export async function retainable(
  format: Format,
  repository: PackageRecords,
  name: string,
): Promise<RetainablePackage<LabelledVersion> | undefined> {
  if (format.isPermanent || isIndexSet(name)) return undefined
  const found = await (format.retainable?.(repository, name) ?? eachVersion(repository, name, format))
  const labelled = (one: RetainableVersion) => ({ ...one, label: shownVersion(format, one.record, one.tags).label })
  return found && { ...found, versions: found.versions.map(labelled) }
}

/** For packages whose versions have nothing to do with each other. */
export async function eachVersion(
  repository: PackageRecords,
  name: string,
  { removedWith }: Pick<Format, 'removedWith'> = {},
  keep: KeepRecord = keepWhole,
): Promise<RetainablePackage> {
  const tags = new Map<string, string[]>()
  for (const [tag, version] of Object.entries(await repository.tags(name)))
    tags.set(version, [...(tags.get(version) ?? []), tag])
  const versions: RetainableVersion[] = []
  // A version without files is a note that the format keeps, such as the list of a group's plugins.
  for await (const record of repository.versions(name))
    if (recordedFiles(record).length > 0) versions.push({ record: keep(record), tags: tags.get(record.version) ?? [] })
  const removal = async (chosen: ReadonlySet<string>) => {
    const steps = new Map<string, Step[]>()
    for (const { record } of versions) {
      const { version, publishedAt } = record
      const [file] = recordedFiles(record)
      if (!file || !chosen.has(version)) continue
      const others = (await removedWith?.(repository, { ...file, package: name, version, publishedAt })) ?? []
      steps.set(version, [...others, { kind: 'remove', package: name, version }])
    }
    return steps
  }
  return { versions, removal }
}

export function recordedFiles({ files }: Pick<VersionRecord, 'files'>): RecordedFile[] {
  return files.filter((file): file is RecordedFile => !('offered' in file))
}

export interface RetentionInput extends Pick<VersionOrder, 'unusable' | 'places'> {
  /** The time when each version was last downloaded, in milliseconds since 1970. undefined: never, as far as anybody knows. */
  lastUses: (versions: readonly LabelledVersion[]) => Promise<ReadonlyMap<LabelledVersion, number>>
  /** The time when a tag was last moved to each version, in milliseconds since 1970. Versions that never had a tag are left out. */
  lastTags: () => Promise<ReadonlyMap<string, number>>
  /** The time when each version last got a file, in milliseconds since 1970. Default: versions do not grow. */
  lastFiles?: (versions: readonly LabelledVersion[]) => Promise<ReadonlyMap<LabelledVersion, number>>
  nowMs: number
}

interface ReadyRule {
  rule: RetentionRule
  concerns: TagRange
}

/** The versions of one package that a rule is about. */
interface RuleCandidates {
  rule: RetentionRule
  matching: readonly LabelledVersion[]
  /** The number of the newest ones that stay. */
  newest: number
  /** Versions that were published, tagged or given a file after this time stay. */
  youngMs: number
}

/** Applies the policies of a repository and of its project. */
export class Retention {
  readonly #policies: readonly RetentionPolicy[]
  readonly #grammar: Grammar
  readonly #rules: readonly ReadyRule[]
  readonly #keptPackages: readonly { packages: string; versions: VersionRange }[]

  /** Throws `invalid` if a policy does not fit the format. */
  constructor(policies: readonly RetentionPolicy[], grammar: Grammar = {}) {
    const all: VersionRange = () => true
    const rangeOf = (text: string | undefined) => (text === undefined ? all : parseRange(text, grammar))
    this.#policies = policies
    this.#grammar = grammar
    this.#rules = policies
      .flatMap(({ rules }) => rules)
      .map((rule) => ({ rule, concerns: rule.versions === undefined ? all : parseTagRange(rule.versions, grammar) }))
    this.#keptPackages = policies.flatMap(({ keepPackages }) =>
      keepPackages.map((text) => {
        // The names of some packages begin with an @.
        const at = text.indexOf('@', 1)
        const [packages, versions] = at < 0 ? [text, undefined] : [text.slice(0, at), text.slice(at + 1)]
        return { packages: this.#name(packages), versions: rangeOf(versions) }
      }),
    )
  }

  /** Whether any rule may concern the package, so that it is worth reading. */
  concerns(name: string): boolean {
    return this.#rules.some(({ rule }) => this.#isOf(rule, name))
  }

  /** The versions to remove, each with the first rule that chose it. */
  async victims(
    name: string,
    versions: readonly LabelledVersion[],
    { lastUses, lastTags, lastFiles, nowMs, unusable, places }: RetentionInput,
  ): Promise<Map<LabelledVersion, RetentionRule>> {
    const victims = new Map<LabelledVersion, RetentionRule>()
    const isFree = new Set(versions.filter((version) => !this.#alwaysStays(name, version)))
    if (isFree.size === 0) return victims
    const rules = this.#rules
      .filter(({ rule }) => this.#isOf(rule, name))
      .map((ready) => this.#candidatesOf(ready, versions, nowMs))
    // Most packages lose nothing, and need no further query.
    if (!rules.some(mayChoose)) return victims
    const grammar = this.#grammar.release?.(name) ? undefined : this.#grammar
    const undated = { grammar, lastTags: await lastTags(), unusable, places }
    // Later files can only be a further reason to keep a version.
    if (!rules.some((candidates) => chosenAmong(candidates, undated).some((one) => isFree.has(one)))) return victims
    const order = { ...undated, lastFiles: await lastFiles?.(versions) }
    const chosen = rules.map((candidates) => ({ rule: candidates.rule, versions: chosenAmong(candidates, order) }))
    const asked = new Set(
      chosen.flatMap(({ rule, versions: some }) =>
        rule.unusedDays === undefined ? [] : some.filter((one) => isFree.has(one)),
      ),
    )
    const uses = asked.size === 0 ? new Map<LabelledVersion, number>() : await lastUses([...asked])
    for (const { rule, versions: some } of chosen)
      for (const version of some) {
        const isUsed = rule.unusedDays !== undefined && (uses.get(version) ?? 0) > nowMs - rule.unusedDays * DAY_MS
        if (isFree.has(version) && !isUsed && !victims.has(version)) victims.set(version, rule)
      }
    return victims
  }

  /** The rule that gives up a file of an upstream. Only time decides: the newest versions of a package are kept by whoever uses them. */
  expires(file: FileRecord, lastUseMs: number, nowMs: number): RetentionRule | undefined {
    if (this.#isKept(file.package, file.version)) return undefined
    return this.#rules.find(({ rule, concerns }) => {
      const { days, unusedDays, untagged } = rule
      if (untagged || (days === undefined && unusedDays === undefined)) return false
      const isOld = Date.parse(file.publishedAt) <= nowMs - Math.max(days ?? 0, unusedDays ?? 0) * DAY_MS
      const isUsed = unusedDays !== undefined && lastUseMs > nowMs - unusedDays * DAY_MS
      return this.#isOf(rule, file.package) && concerns(file.version, []) && isOld && !isUsed
    })?.rule
  }

  #candidatesOf({ rule, concerns }: ReadyRule, versions: readonly LabelledVersion[], nowMs: number): RuleCandidates {
    // A package with a single, unnamed version is a plain file: it has no newer ones, and only time can decide about it.
    const isFile = versions.every(({ record }) => record.version === '')
    const isLasting = isFile && rule.days === undefined && rule.unusedDays === undefined
    // A version that was published while the clock was ahead stays, and must not take the place of the newest one.
    const dated = versions.filter(({ record }) => !(Date.parse(record.publishedAt) > nowMs + AHEAD_MS))
    const matching = dated.filter(
      ({ record, tags }) => !isLasting && concerns(this.#label(record), tags) && !(rule.untagged && tags.length > 0),
    )
    // A version that was published or tagged later than it would have to be downloaded has not had the chance to be used.
    const youngMs = nowMs - Math.max(rule.days ?? 0, rule.unusedDays ?? 0) * DAY_MS
    return { rule, matching, newest: isFile ? 0 : rule.newest, youngMs }
  }

  #alwaysStays(name: string, { record, tags }: RetainableVersion): boolean {
    const { newest } = this.#grammar
    if (newest && tags.includes(newest.tag)) return true
    if (this.#policies.some(({ keepTags }) => tags.some((tag) => matchesAny(keepTags, tag)))) return true
    return this.#isKept(name, this.#label(record))
  }

  #isKept(name: string, version: string): boolean {
    return this.#keptPackages.some(({ packages, versions }) => matches(packages, name) && versions(version))
  }

  #isOf({ packages }: RetentionRule, name: string): boolean {
    return packages === undefined || matches(this.#name(packages), name)
  }

  #name(glob: string): string {
    return this.#grammar.name?.(glob) ?? glob
  }

  #label({ meta, version }: VersionRecord): string {
    return this.#grammar.version?.(meta) ?? version
  }
}

/** False if the rule keeps everything, whatever the times of tags, later files and downloads are. */
function mayChoose({ matching, newest, youngMs }: RuleCandidates): boolean {
  return matching.length > newest && matching.some(({ record }) => Date.parse(record.publishedAt) <= youngMs)
}

/** What a rule would remove if nobody had downloaded anything. */
function chosenAmong({ matching, newest, youngMs }: RuleCandidates, order: VersionOrder): LabelledVersion[] {
  const kept = newestVersions(matching, newest, order)
  const lastMs = (version: LabelledVersion) =>
    Math.max(
      Date.parse(version.record.publishedAt),
      order.lastFiles?.get(version) ?? 0,
      order.lastTags.get(version.record.version) ?? 0,
    )
  return matching.filter((version) => !kept.has(version) && lastMs(version) <= youngMs)
}
