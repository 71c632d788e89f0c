/** Releases as REST shows them. */

import type { z } from 'zod'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { type ReleasedVersion, recordsOf } from '../../../protocol/contract/records/releases.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { gapsIn } from '../../../protocol/format/outcome.js'
import type {
  promotionShape,
  releaseList,
  releaseShape,
  rollbackShape,
  versionReleasesShape,
} from '../../../protocol/rest/resources/release.js'
import { storedConditions } from '../../../protocol/rest/resources/stage.js'
import { isAdmitted } from '../../packages/admission/versions.js'
import { type ReleasedOutcome, withheldIn } from './findings.js'
import { hasApproved, placesOf, type Release } from './history.js'
import type { RepositoryChange } from './package-change.js'
import { hasAcceptableGaps } from './refusal.js'
import type { PromotionResult, Releases, RollbackResult } from './releases.js'

type ReleasePage = z.input<typeof releaseList>

const MOST_FINDINGS = 20

export class ReleaseReplies {
  readonly #releases: Releases

  constructor(releases: Releases) {
    this.#releases = releases
  }

  async page(
    { limit, after, stage }: { limit: number; after?: string | undefined; stage?: string | undefined },
    principal: Principal,
  ): Promise<ReleasePage> {
    const items: ReleasePage['items'] = []
    let last = ''
    for await (const release of this.#releases.all(principal, after === undefined ? undefined : Number(after))) {
      const summary = summaryOf(release)
      if (stage !== undefined && !summary.stages.includes(stage)) continue
      if (items.length === limit) return { items, next: last }
      const withheld = await withheldIn(this.#releases.context, release, principal)
      items.push({ ...summary, withheld_count: withheld.length })
      last = String(release.entries[0].number)
    }
    return { items, next: null }
  }

  async release(release: Release, principal: Principal): Promise<z.input<typeof releaseShape>> {
    const { rights, metadata, gate } = this.#releases.context
    const places = placesOf(release)
    const repositoryOf = (format: string) =>
      places
        .flatMap(({ scopes }) => metadata.scope(scopes[format] ?? '') ?? [])
        .findLast((one) => gate.sees(principal, one))
    const promotedTo = places.flatMap(({ id, stage }) =>
      id === 'promoted' ? (metadata.access('stage', stage) ?? []) : [],
    )
    // The checks wait for inventories that are being read, so they come first.
    const checks = await this.#releases.checks(release, principal)
    const assessments = await this.#releases.assessments(release, principal)
    return {
      ...summaryOf(release),
      versions: release.versions.map((version, i) => ({
        format: version.format,
        repository: repositoryOf(version.format)?.key ?? null,
        ...version.shown,
        tags: version.tags,
        bytes: bytesOf([version]),
        files: filesOf([version]).map(({ path, size, digest }) => ({ path, size, sha256: digest })),
        ...assessmentJson(assessments[i]),
      })),
      next: checks.map(({ stage, conditions, problems }) => ({
        stage: stage.id,
        conditions,
        problems,
        may_promote: rights.may(principal, 'write', stage, release.versions),
        may_accept_gaps: conditions.some(hasAcceptableGaps) && rights.mayAcceptGaps(principal, stage, release),
        may_approve:
          storedConditions(stage).approvals > 0 &&
          !rights.whyNoApprover(principal, stage, release) &&
          !hasApproved(principal, stage, release),
      })),
      may_roll_back: promotedTo
        .filter((stage) => rights.may(principal, 'delete', stage, release.versions))
        .map(({ id }) => id),
      history: release.entries.map(({ id, stage, by, at, accepted = null }) => ({
        action: id,
        stage,
        by,
        at,
        accepted,
      })),
    }
  }

  async ofVersion(
    { key, format }: RepositoryRecord,
    version: VersionKey,
    principal: Principal,
  ): Promise<z.input<typeof versionReleasesShape>> {
    const stage = this.#releases.context.stages.of(key)
    const releases = stage ? await this.#releases.holding(stage, format, version, principal) : []
    return { stage: stage?.id ?? null, releases: releases.map(summaryOf) }
  }

  promotion({ release, stage, changes, ...result }: PromotionResult): z.input<typeof promotionShape> {
    return { release: release.name, stage: stage.id, ...result, changes: changes.map(countsOf) }
  }

  rollback(
    { release, changes, remarks }: RollbackResult,
    stage: string,
    isDryRun: boolean,
  ): z.input<typeof rollbackShape> {
    return {
      release: release.name,
      stage,
      outcome: isDryRun ? 'possible' : 'rolled_back',
      changes: changes.map(countsOf),
      remarks,
    }
  }
}

function assessmentJson(assessment: ReleasedOutcome | undefined) {
  const findings = assessment?.outcome === 'found' ? assessment.findings : []
  return {
    outcome: assessment?.outcome ?? 'unknown',
    gaps: assessment ? [...gapsIn(assessment)] : [],
    examined: assessment?.outcome === 'clean' ? assessment.examined : null,
    findings: findings
      .slice(0, MOST_FINDINGS)
      .map((one) =>
        'advisory' in one
          ? { advisory: one.advisory.id, severity: one.advisory.severity, affected: one.label }
          : { advisory: null, severity: 'blocked', affected: one.label },
      ),
    finding_count: findings.length,
  }
}

function summaryOf(release: Release): Omit<ReleasePage['items'][number], 'withheld_count'> {
  const { name, versions, entries } = release
  return {
    name,
    stages: placesOf(release).map(({ stage }) => stage),
    formats: [...new Set(versions.map(({ format }) => format))],
    version_count: versions.length,
    bytes: bytesOf(versions),
    created_at: entries[0].at,
    created_by: entries[0].by,
  }
}

function filesOf(versions: readonly ReleasedVersion[]): ReleasedVersion['files'] {
  return versions.flatMap(recordsOf).flatMap(({ files }) => files)
}

/** Bytes that several files share count once. */
function bytesOf(versions: readonly ReleasedVersion[]): number {
  const sizes = new Map(filesOf(versions).map(({ digest, size }) => [digest, size]))
  return [...sizes.values()].reduce((sum, size) => sum + size, 0)
}

/** Layers and the like are not counted. */
function countsOf({ target: { record, format }, steps }: RepositoryChange) {
  const count = (isMeant: (step: Step) => boolean) => steps.filter(isMeant).length
  return {
    repository: record.key,
    added: count((step) => step.kind === 'publish' && isAdmitted(format, step.manifest)),
    removed: count((step) => step.kind === 'remove' && isAdmitted(format, step)),
    tags_moved: count((step) => step.kind === 'tag'),
  }
}
