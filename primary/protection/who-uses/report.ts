/**
 * The answer to "who uses this?" for one principal. Everything in it has passed the gate. It has no cursor, because its lists follow from
 * each other: dependents, builds and downloaders are looked for among the versions that were found, so a second page would miss some.
 */

import { setTimeout as delay } from 'node:timers/promises'
import type pg from 'pg'
import type { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { type Gap, outcomeOf } from '../../../protocol/format/outcome.js'
import { labelOf } from '../../../protocol/format/reason.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import type { usingBuildShape } from '../../../protocol/rest/shapes/builds.js'
import type { containersShape, lockFileShape, whoUsesShape } from '../../../protocol/rest/shapes/who-uses.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { HoldingsSurvey } from '../../fleet/holdings-survey.js'
import type { Nodes } from '../../fleet/nodes.js'
import { type DownloadWays, STILL_OPEN } from '../../packages/repositories/download-ways.js'
import type { Downloads } from '../../packages/repositories/downloads.js'
import type { Inventory } from '../inventory/inventory.js'
import type { UseQuestion } from './affected-packages.js'
import { blockStateIn, concernedBy } from './blocks.js'
import type { DependencyIndex } from './dependencies.js'
import { type CountedScopes, downloadStatsOf, nodesWith } from './download-stats.js'
import { recordedDownloaders } from './downloaders.js'
import { BEHIND, type UseGapParts, unreadContents, useGapsOf } from './gaps.js'
import { withImageCopies } from './image-copies.js'
import { type ImageNameParts, imageNamesOf, isImage } from './image-names.js'
import { findIndirect } from './indirect.js'
import { projectOfLockFile, seesLockFile } from './lock-file-rights.js'
import type { SavedLockFile, SavedLockFiles } from './lock-files.js'
import { type NearMissParts, nearMisses } from './near-misses.js'
import { refusalOf } from './refusal.js'
import { versionsInSnapshots } from './snapshot-versions.js'
import { type FoundUse, type FoundUses, findUses } from './uses.js'
import type { UseVisibility } from './visibility.js'

/** Finds the builds whose inputs are among the packages, or among the stored versions that were found. The newest comes first. */
export type FindUsingBuilds = (
  principal: Principal,
  packages: UseQuestion['packages'],
  stored: readonly FoundUse[],
  limit: number,
) => Promise<z.input<typeof usingBuildShape>[]>

export interface UseReportParts extends UseGapParts {
  pool: pg.Pool
  metadata: Metadata
  gate: Gate
  registry: Pick<Registry, 'members' | 'recorded'>
  dependencies: Pick<DependencyIndex, 'catchUp' | 'catchUpUrgently'>
  inventory: Inventory
  lockFiles: SavedLockFiles
  usedNames: NearMissParts['usedNames']
  downloads: Pick<Downloads, 'flush'>
  downloadWays: DownloadWays
  holdings: Pick<HoldingsSurvey, 'ask'>
  nodes: Pick<Nodes, 'list'>
  findUsingBuilds: FindUsingBuilds
}

export type UseReport = z.input<typeof whoUsesShape>

/** How long a question waits for the newest changes to be read. */
const CATCH_UP_TIMEOUT_MS = 2_000
const EXAMINED =
  'Searched the stored versions that you may see, their contents and dependencies, build records and saved lock files'

export async function reportUses(
  parts: UseReportParts,
  principal: Principal,
  question: UseQuestion,
  limit: number,
): Promise<UseReport> {
  const { pool, metadata, gate } = parts
  const caughtUp = Promise.all([parts.dependencies.catchUp(), parts.inventory.catchUp()]).then(
    () => true,
    () => false,
  )
  const [isCurrent] = await Promise.all([
    Promise.race([caughtUp, delay(CATCH_UP_TIMEOUT_MS, false, { ref: false })]),
    parts.downloads.flush(),
  ])
  const visibility = visibleTo(parts, principal)
  // Unread versions are listed first, so that one whose reading ends meanwhile is in one of the two answers.
  const contents = await unreadContents(parts, visibility)
  const { searched, gaps: amongCopies } = await withImageCopies(pool, question)
  const found = await findUses(parts, searched, visibility, limit)
  const scopesOf = await countedScopes(parts, principal)
  const stats = await downloadStatsOf(pool, found.stored, scopesOf)
  const isRecorded = gate.mayAudit(principal) && Boolean(metadata.access('safeguards', 'registry')?.downloaderDays)
  const meant = meantFormats(question, found)
  const isInSnapshots = isRecorded || found.stored.length === 0
  const frozen = isInSnapshots ? await versionsInSnapshots(parts, principal, searched, meant) : { found: [], gaps: [] }
  const [copies, nodes, recorded, names, containers, indirect, builds, lacking, near] = await Promise.all([
    nodesWith(parts.holdings, stats),
    parts.nodes.list(),
    isRecorded
      ? recordedDownloaders(
          parts,
          { question: searched, meant, visibility, stored: found.stored, frozen: frozen.found, scopesOf },
          limit,
        )
      : undefined,
    imageNamesOf(
      parts,
      found.stored,
      question.packages.flatMap(({ named }) => named),
    ),
    containersJson(parts, found.containing),
    findIndirect(pool, found.dependents, visibility, limit),
    parts.findUsingBuilds(principal, searched.packages, found.stored, limit + 1),
    useGapsOf(parts, question, meant, visibility, contents),
    nearMisses(parts, question, visibility),
  ])
  const consumers = [...found.containing, ...found.dependents, ...indirect.found]
  const projects = [
    ...consumers.map(({ repository }) => repository.project),
    ...found.lockFiles.map((one) => projectOfLockFile(metadata, one)?.key),
  ]
  const formats = [
    ...[...found.stored, ...consumers, ...found.lockFiles].map(({ affected }) => affected.format.name),
    ...builds.flatMap(({ inputs }) => inputs.map(({ format }) => format)),
  ]
  const isNamed = question.advisories.length > 0 || question.packages.length === 1
  const inspected = concernedBy(parts, question).filter((record) => gate.decide(principal, 'audit', record).allowed)
  const { unread, areDependenciesKnown } = lacking
  // One snapshot is enough to prevent an all-clear.
  const offered = frozen.found.slice(0, found.stored.length === 0 ? 1 : 0).map(
    ({ repository, details }): Gap => ({
      kind: 'uncertain',
      reason: `The snapshot ${repository.key} still offers ${labelOf(details.shown)}`,
    }),
  )
  const gaps = [...(recorded?.gaps ?? []), ...offered, ...frozen.gaps, ...amongCopies, ...lacking.gaps]
  const uses = [
    ...found.stored,
    ...consumers,
    ...found.lockFiles,
    ...builds.flatMap(({ inputs }) => inputs.map((one) => ({ isCertain: one.is_certain }))),
  ]
  const hasMore = found.hasMore || indirect.hasMore || builds.length > limit
  const misses = uses.some(({ isCertain }) => isCertain) ? [] : near.gaps
  // In `log4j core`, the second word is part of the name. As a version, it would lead to an all-clear.
  const versions = /\d/.test(question.typed?.versions ?? '') ? `@${question.typed?.versions}` : ''
  return {
    ...outcomeJson(uses, [...(isCurrent ? [] : [BEHIND]), ...misses, ...gaps], hasMore, examinedFor(parts, principal)),
    advisories: question.advisories.map(({ id, summary, severity }) => ({ id, summary, severity })),
    similar: near.similar.map((one) => ({ ...one, q: one.package + versions })),
    formats: [...new Set(isNamed ? question.packages.map(({ format }) => format.name) : formats)],
    held: await inTurn(found.stored, async (use, i) => ({
      ...versionJson(use),
      tags: names[i]?.tags ?? [],
      more_tags: names[i]?.moreTags ?? 0,
      refusal: await refusalOf(parts, use),
      downloads: stats[i]?.downloads ?? 0,
      downloaded_since: stats[i]?.since ?? null,
      downloaded_at: stats[i]?.lastAt?.toISOString() ?? null,
      nodes: copies.nodes[i] ?? null,
    })),
    silent_nodes:
      found.stored.length === 0 ? 0 : copies.silent + nodes.filter(({ state }) => state === 'offline').length,
    ...containers,
    unread_images: unread.images,
    unread_packages: unread.packages,
    dependents: found.dependents.map((use) => ({
      ...versionJson(use),
      needs: use.affected.name,
      range: use.wanted,
      kind: use.details.place ?? '',
    })),
    indirect_dependents: indirect.found.map((use) => ({
      ...versionJson(use),
      range: use.wanted,
      kind: use.details.place ?? '',
      through: use.through.map(({ details }) => details.shown),
      needs: use.affected.name,
    })),
    builds: builds.slice(0, limit),
    lock_files: found.lockFiles.map((file) => ({
      ...lockFileJson(metadata, file),
      names: { format: file.affected.format.name, package: file.affected.name, version: file.version },
      is_certain: file.isCertain,
    })),
    projects: [...new Set(projects.filter((key) => typeof key === 'string'))].sort(),
    downloaders: recorded?.downloaders ?? null,
    ...blockStateIn(inspected, question, meant),
    has_more: hasMore || recorded?.hasMore === true,
    is_complete: isCurrent && areDependenciesKnown,
  }
}

function examinedFor({ metadata, gate }: UseReportParts, principal: Principal): string {
  const hasSnapshots = metadata.repositories().some((record) => record.snapshot && gate.sees(principal, record))
  const unsearched = 'The contents and dependencies of versions that only a snapshot keeps were not searched'
  return hasSnapshots ? `${EXAMINED}. ${unsearched}` : EXAMINED
}

/** A name that was found in some formats most likely means those, so the chains of other formats do not matter. */
function meantFormats({ packages, advisories }: UseQuestion, found: FoundUses): Format[] {
  const uses = [...found.stored, ...found.containing, ...found.dependents, ...found.lockFiles]
  const meant = advisories.length > 0 || uses.length === 0 ? packages : uses.map(({ affected }) => affected)
  return [...new Set(meant.map(({ format }) => format))]
}

/** Local repositories come first, since they contain the organisation's own packages. */
export function visibleTo(
  { metadata, gate }: Pick<UseReportParts, 'metadata' | 'gate'>,
  principal: Principal,
): UseVisibility {
  const seen = (type: RepositoryRecord['type']) =>
    metadata.repositories().filter((record) => record.type === type && gate.sees(principal, record))
  return {
    repositories: [...seen('local'), ...seen('remote')].map((record) => ({
      record,
      isWhole: gate.maySeeMetadataBelow(principal, record, '') === true,
    })),
    seesFile: (record, path) => gate.maySeeMetadata(principal, record, path),
    seesLockFile: (file) => seesLockFile({ metadata, gate }, principal, file),
  }
}

/** With a principal, it leaves out the other repositories that the principal may not see as a whole. Only auditors see deleted ones. */
export async function countedScopes(
  { metadata, gate, downloadWays }: Pick<UseReportParts, 'metadata' | 'gate' | 'downloadWays'>,
  principal: Principal | undefined,
): Promise<CountedScopes> {
  const waysTo = await downloadWays.read()
  const isSeen = (scope: string): boolean => {
    if (!principal) return true
    const record = metadata.scope(scope)
    return record ? gate.maySeeMetadataBelow(principal, record, '') === true : gate.mayAudit(principal)
  }
  const reachedThrough = (scope: string): string[] => {
    const keys = new Set(metadata.scope(scope)?.members)
    // The loop also visits the keys that are added on the way.
    for (const key of keys) for (const member of metadata.repository(key)?.members ?? []) keys.add(member)
    return [...keys].flatMap((key) => metadata.repository(key)?.scope ?? [])
  }
  return (use) =>
    waysTo(use.repository, { withSnapshots: true })
      .filter(({ scope }) => scope === use.scope || isSeen(scope))
      .map((way) => ({ ...way, members: way.untilMs === STILL_OPEN ? [] : reachedThrough(way.scope) }))
}

export function lockFileJson(
  metadata: Pick<Metadata, 'scope' | 'access'>,
  file: SavedLockFile,
): z.input<typeof lockFileShape> {
  const { id, name, owner, scope, savedAt } = file
  const project = projectOfLockFile(metadata, file)?.key ?? null
  return { id, name, repository: metadata.scope(scope)?.key ?? '', owner, project, saved_at: savedAt.toISOString() }
}

function versionJson({ repository, details, isCertain }: FoundUse) {
  return { repository: repository.key, format: repository.format, ...details.shown, is_certain: isCertain }
}

/** The images and the packages that have an affected version inside. */
export async function containersJson(
  parts: ImageNameParts,
  containing: readonly FoundUse[],
): Promise<z.input<typeof containersShape>> {
  const json = (use: FoundUse) => ({
    ...versionJson(use),
    contains: {
      format: use.affected.format.name,
      ...(use.details.binary ?? { package: use.key.slice(use.key.indexOf(' ') + 1), version: use.wanted }),
    },
    path: use.details.place ?? '',
  })
  const images = containing.filter((use) => isImage(parts, use))
  const names = await imageNamesOf(parts, images)
  return {
    images: images.map((use, i) => ({
      ...json(use),
      tags: names[i]?.tags ?? [],
      more_tags: names[i]?.moreTags ?? 0,
      platform: names[i]?.platform ?? null,
    })),
    containing_packages: containing.filter((use) => !isImage(parts, use)).map(json),
  }
}

/** Uses that are only possible, and lists that were cut, leave the answer open. */
function outcomeJson(
  uses: readonly { isCertain: boolean }[],
  gaps: readonly Gap[],
  hasMore: boolean,
  examined: string,
) {
  const certain = uses.filter(({ isCertain }) => isCertain)
  const reason = hasMore ? 'Not all possible uses were looked at' : 'Only possible uses were found'
  const doubts: Gap[] = certain.length === 0 && (uses.length > 0 || hasMore) ? [{ kind: 'uncertain', reason }] : []
  const result = outcomeOf(certain, [...doubts, ...gaps], examined)
  const isClean = result.outcome === 'clean'
  return { outcome: result.outcome, gaps: isClean ? [] : [...result.gaps], examined: isClean ? result.examined : null }
}

async function inTurn<T, R>(items: readonly T[], work: (item: T, index: number) => Promise<R>): Promise<R[]> {
  const results: R[] = []
  for (const [i, item] of items.entries()) results.push(await work(item, i))
  return results
}
