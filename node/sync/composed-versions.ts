/**
 * What a sync policy wants of a package whose versions consist of other records, as images do: the chosen versions with their platforms,
 * their layers, and whatever describes them, such as signatures.
 */

import { isSelective, isTagGlob, type SyncPolicy } from '../../protocol/contract/wire/sync-policy.js'
import type { VersionLinks } from '../../protocol/format/composition.js'
import type { Format } from '../../protocol/format/format.js'
import { type WantedPlatform, wantedPlatform } from '../../protocol/format/platform.js'
import { hasTagsForVersions } from '../../protocol/format/tagged.js'
import { folderOfPackage } from '../../protocol/registry/access/denied-files.js'
import { matchesAny } from '../../protocol/runtime/glob.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import { pagedFiles } from './paged-files.js'
import { wants } from './sync-policies.js'

/** Maps the `recordKey` of a record to the time when the newest chosen version that needs it was published, in milliseconds since 1970. */
export type NeededRecords = ReadonlyMap<string, number>

export interface ComposedChoice {
  needed: NeededRecords
  /** Number of chosen versions that lack a part. A mirror has only the platforms and layers that somebody has pulled. */
  incomplete: number
}

export interface ComposedPackage {
  metadata: Pick<Metadata, 'scope' | 'files' | 'versions' | 'tags'>
  scope: string
  format: Format
  name: string
}

interface LinkedVersion {
  version: string
  path: string
  ms: number
  /** Log number of its publication, or of the last move of a tag to it. */
  order: number
  links: VersionLinks
  /** Only the tags that people use. */
  tags: string[]
  /** The versions that say something about it. */
  referrers: LinkedVersion[]
  /** Another version contains it, or it describes another one. */
  isPart: boolean
}

export function recordKey(isPart: boolean, version: string): string {
  return `${isPart ? 'part' : 'version'} ${version}`
}

export async function chooseComposed(composed: ComposedPackage, policy: SyncPolicy): Promise<ComposedChoice> {
  const versions = await linkedVersions(composed)
  const platforms = (policy.platforms ?? []).map(wantedPlatform)
  const isFor = (words: string, platform: WantedPlatform): boolean =>
    composed.format.parts?.composition?.suits?.(words, platform) ?? true
  const suits = (words: string | undefined): boolean =>
    words === undefined || platforms.length === 0 || platforms.some((platform) => isFor(words, platform))
  const runs = ({ links: { platforms: own = [] } }: LinkedVersion): boolean => own.length === 0 || own.some(suits)
  const chosen = [...versions.values()]
    .filter((one) => (!one.isPart || one.tags.length > 0) && runs(one) && isNamedBy(policy, composed, one))
    .sort((a, b) => b.order - a.order)
    .slice(0, policy.newest)
  const needed = new Map<string, number>()
  let ms = 0
  // A version that a tag has moved back to counts as no older than those that it has overtaken.
  for (const root of chosen.reverse()) {
    if (pace.isDue) await pace.rest()
    ms = Math.max(ms, root.ms)
    const reached = new Set([root])
    for (const { version, links, referrers } of reached) {
      needed.set(recordKey(false, version), ms)
      for (const part of links.uses) needed.set(recordKey(true, part), ms)
      for (const one of referrers) reached.add(one)
      for (const inner of links.contains) {
        const one = versions.get(inner)
        if (one && runs(one) && suits(links.platformOf?.[inner])) reached.add(one)
      }
    }
  }
  const { metadata, scope } = composed
  if (policy.mode === 'on_demand' || !isSelective(policy) || metadata.scope(scope)?.type === 'local')
    return { needed, incomplete: 0 }
  const wanted = platforms.length > 0 ? platforms.map((one) => (words: string) => isFor(words, one)) : [() => true]
  return { needed, incomplete: await countIncomplete(composed, versions, chosen, wanted) }
}

/** A version is whole if its parts are recorded, and for each wanted platform that it offers, those of one version within it. */
async function countIncomplete(
  { metadata, scope, format, name }: ComposedPackage,
  versions: ReadonlyMap<string, LinkedVersion>,
  chosen: readonly LinkedVersion[],
  wanted: readonly ((platform: string) => boolean)[],
): Promise<number> {
  if (chosen.length === 0) return 0
  const parts = new Set<string>()
  for await (const file of pagedFiles(metadata, scope, folderOfPackage(format.grammar, name)))
    if (format.parts?.packageOf(file.package) === name) parts.add(file.version)
  const hasParts = (one: LinkedVersion | undefined) => one?.links.uses.every((part) => parts.has(part)) === true
  const hasPlatform = ({ links }: LinkedVersion, isWanted: (platform: string) => boolean): boolean => {
    const offered = Object.entries(links.platformOf ?? {}).filter(([, platform]) => isWanted(platform))
    return offered.length === 0 || offered.some(([inner]) => hasParts(versions.get(inner)))
  }
  return chosen.filter((one) => !hasParts(one) || !wanted.every((isWanted) => hasPlatform(one, isWanted))).length
}

function isNamedBy(policy: SyncPolicy, { format, name }: ComposedPackage, { path, tags }: LinkedVersion): boolean {
  if (!isSelective(policy)) return true
  if (tags.length === 0) return wants(policy, path) && (policy.newest === undefined || !hasTagsForVersions(format))
  const [include, exclude] = [policy.include.filter(isTagGlob), policy.exclude.filter(isTagGlob)]
  const named = tags.map((tag) => `${name}:${tag}`).filter((one) => !matchesAny(exclude, one))
  return named.some((one) => wants(matchesAny(include, one) ? { ...policy, include: [] } : policy, path))
}

async function linkedVersions({ metadata, scope, format, name }: ComposedPackage): Promise<Map<string, LinkedVersion>> {
  const versions = new Map<string, LinkedVersion>()
  const composition = format.parts?.composition
  if (!composition) return versions
  const movedAt = new Map<string, number>()
  for await (const record of metadata.versions(scope, name)) {
    if (pace.isDue) await pace.rest()
    const { version, files, first: order, publishedAt, formerTags = [] } = record
    const [path, ms, links] = [files[0]?.path ?? name, Date.parse(publishedAt) || 0, composition.linksOf(record)]
    versions.set(version, { version, path, ms, order, links, tags: [], referrers: [], isPart: false })
    for (const { tag, until } of formerTags) movedAt.set(tag, Math.max(until, movedAt.get(tag) ?? 0))
  }
  const describe = (subject: string | undefined, referrer: LinkedVersion): void => {
    if (subject === undefined) return
    versions.get(subject)?.referrers.push(referrer)
    referrer.isPart = true
  }
  for (const one of versions.values()) {
    describe(one.links.subject, one)
    for (const inner of one.links.contains.flatMap((version) => versions.get(version) ?? [])) inner.isPart = true
  }
  for (const [tag, version] of Object.entries(await metadata.tags(scope, name))) {
    const [one, subject] = [versions.get(version), composition.subjectOf(tag)]
    if (!one) continue
    describe(subject, one)
    if (subject === undefined) one.tags.push(tag)
    one.order = Math.max(one.order, movedAt.get(tag) ?? 0)
  }
  return versions
}
