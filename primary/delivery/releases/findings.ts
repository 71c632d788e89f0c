/** What advisories and blocks say about the versions of a release, and about those that a rollback brings back into use. */

import { bySeverity } from '../../../protocol/contract/records/advisory.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { type ReleasedVersion, recordsOf, type StageRecord } from '../../../protocol/contract/records/releases.js'
import { distinctGaps, type Gap, gapsIn, type Outcome, outcomeOf } from '../../../protocol/format/outcome.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { storedConditions } from '../../../protocol/rest/resources/stage.js'
import { includesFile, shownAs } from '../../packages/admission/versions.js'
import type {
  Assess,
  AssessedVersion,
  Assessment,
  BlockFinding,
  VersionFinding,
} from '../../protection/assessment/assessment.js'
import { blocksIn, findingsIn } from '../../protection/assessment/json.js'
import { lineOf } from './advisory-condition.js'
import { attachmentsOf, mayHavePackages } from './attachments.js'
import { descriptionsOf } from './contents.js'
import type { ReleaseContext } from './context.js'
import { placesOf, type Release } from './history.js'
import { listed } from './refusal.js'
import type { RollbackPlan } from './rollback-plan.js'
import type { StageRepository } from './stage-repository.js'

/** How long a page or a rollback waits for inventories that have not been read yet. */
const PATIENCE_MS = 5000
const GONE: Gap = { kind: 'unread', reason: 'The version is no longer in a stage that you may see' }

export type ReleasedOutcome = Outcome<BlockFinding | VersionFinding>

/**
 * Assesses each version with its attachments, in the furthest stage that the principal sees and that still has the released bytes,
 * whatever conditions the stages have.
 */
export async function assessRelease(
  context: ReleaseContext,
  assess: Assess,
  release: Release,
  principal: Principal,
): Promise<ReleasedOutcome[]> {
  const places = visiblePlaces(context, release, principal)
  const located = await Promise.all(release.versions.map((released) => locate(places, released)))
  const options = { reader: principal, readWithinMs: PATIENCE_MS }
  const assessments = await assess(located.flat(), 'unknown', options)
  return located.map(({ length }) => {
    const [own, ...attached] = assessments.splice(0, length)
    return own ? joined(own, attached.filter(mayHavePackages)) : outcomeOf([], [GONE], '')
  })
}

/**
 * Says why versions of a release are withheld from clients in the furthest stage that the principal sees, with one reason for each such
 * version. It does not look inside versions, so it is fast enough for lists.
 */
export async function withheldIn(context: ReleaseContext, release: Release, principal: Principal): Promise<string[]> {
  const places = visiblePlaces(context, release, principal)
  const reasons = release.versions.map(async (released) => {
    const place = places.find(({ format }) => format.name === released.format)
    const record = await place?.version(released)
    return record && place?.whyWithheld(record)
  })
  return (await Promise.all(reasons)).filter((reason) => reason !== undefined)
}

/** The repositories of the furthest stage come first. */
function visiblePlaces(context: ReleaseContext, release: Release, principal: Principal): StageRepository[] {
  return placesOf(release)
    .toReversed()
    .flatMap((entry) => context.openScopes(entry))
    .filter(({ record }) => context.gate.sees(principal, record))
}

/** Returns the version and then its attachments, or nothing. */
async function locate(places: readonly StageRepository[], released: ReleasedVersion): Promise<AssessedVersion[]> {
  for (const place of places.filter(({ format }) => format.name === released.format)) {
    const record = await place.version(released)
    if (!record || !released.files.every((file) => includesFile(record.files, file))) continue
    const version = { repository: place.record, record, shown: released.shown }
    return [version, ...attachmentsOf(version, place.format, await descriptionsOf(place, recordsOf(released)))]
  }
  return []
}

function joined(own: Assessment, attached: readonly Assessment[]): ReleasedOutcome {
  const all = [own, ...attached]
  const advisories = all.flatMap(findingsIn).sort((a, b) => bySeverity(a.advisory, b.advisory))
  const gaps = distinctGaps(all.flatMap(gapsIn))
  return outcomeOf([...all.flatMap(blocksIn), ...advisories], gaps, own.compared)
}

/**
 * Warns of versions that have turned bad since they were promoted. They do not stop a rollback, which is often urgent, and they were in the
 * stage all along. The stage's severity counts, or else `critical`.
 */
export async function rollbackWarnings(
  { gate }: ReleaseContext,
  assess: Assess,
  stage: StageRecord,
  plans: readonly RollbackPlan[],
  principal: Principal,
): Promise<string[]> {
  const versions = plans.flatMap(({ target, returning }) =>
    returning
      .filter(({ files }) => files.every(({ path }) => gate.maySeeMetadata(principal, target.record, path)))
      .map((record) => ({
        repository: target.record,
        record,
        shown: shownAs(target.format, record),
        refusal: target.refusalOf(record),
      })),
  )
  const assessments = await assess(versions, storedConditions(stage).advisoriesFrom ?? 'critical', {
    reader: principal,
    readWithinMs: PATIENCE_MS,
  })
  return versions.flatMap(({ shown, refusal }, i) => {
    const assessment = assessments[i]
    const findings = assessment?.outcome === 'found' ? listed(assessment.findings.map(lineOf), 3) : undefined
    const start = `Warning: the rollback returns to ${labelOf(shown)}`
    if (refusal) return `${start}, which clients cannot get: ${refusal}`
    return findings ? `${start}, which advisories or blocks now affect: ${findings}` : []
  })
}
