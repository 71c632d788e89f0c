/**
 * Handles parts that are uploaded before their version and shared with other versions, such as the layers of images (`Format.parts`). A
 * part is withheld as long as only withheld or refused versions need it. In a repository that quarantines every new version, a part is withheld from
 * its arrival.
 */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { VersionKey, VersionRecord, VersionReview } from '../../../protocol/contract/records/packages.js'
import { rowKey } from '../../../protocol/contract/records/rows.js'
import type { Format } from '../../../protocol/format/format.js'
import { AWAITS_APPROVAL } from '../../../protocol/registry/rules/review.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Proposal } from '../../../protocol/stores/metadata/ledger.js'
import { isMark, markOf, REVIEW_PATH, withholds } from '../../../protocol/stores/metadata/review-mark.js'
import type { AdmissionContext } from './context.js'
import { storedFiles } from './versions.js'

const HEX_DIGEST = /[0-9a-f]{40,128}/g
/** A data set has a part for each file. A review names no more than these, and a proposal changes no more, or the ledger would stall. */
const MANY_PARTS = 1000
/** More reads at once would take all connections to the database. */
const PARALLEL_READS = 4

export function isPart({ parts }: Format, name: string): boolean {
  return parts !== undefined && parts.packageOf(name) !== name
}

/** The parts that the versions of a proposal consist of. */
export function partsIn(format: Format, { present = [], steps }: Proposal): VersionKey[] {
  const restored = steps.filter((step) => step.kind === 'restore')
  return [...present, ...restored]
    .filter((key) => isPart(format, key.package))
    .map((key) => ({ package: key.package, version: key.version }))
}

/** The parts that a review names. It names none if they are many, and the entry of its version tells them. */
export function partsToName({ parts: support }: Format, parts: VersionKey[]): VersionKey[] {
  return support?.composition && parts.length > MANY_PARTS ? [] : parts
}

/** The parts of a version under review: those that the review names, or else those of its entry. */
export function partsOf({ format, repository }: AdmissionContext, version: VersionRecord): VersionKey[] {
  const { parts = [] } = version.review ?? {}
  if (parts.length > 0 || repository.type !== 'local') return parts
  const uses = [...new Set(format.parts?.composition?.linksOf(version).uses)]
  const holders = format.parts?.namesOf(version.package).filter((name) => isPart(format, name)) ?? []
  return holders.flatMap((holder) => uses.map((part) => ({ package: holder, version: part })))
}

/** Whether one proposal can take these steps about parts. */
export function fitInOneProposal(steps: readonly Step[]): boolean {
  return steps.length <= MANY_PARTS
}

/** Commits steps about parts until one proposal can take the rest, and returns that rest. */
export async function commitSurplus(
  { ledger, repository }: AdmissionContext,
  by: string,
  steps: Step[],
): Promise<Step[]> {
  const rest = [...steps]
  while (!fitInOneProposal(rest)) await ledger.commit({ scope: repository.scope, by, steps: rest.splice(-MANY_PARTS) })
  return rest
}

export function withNewPartsWithheld({ repository, format, now }: AdmissionContext, { steps, by }: Proposal): Step[] {
  if (!repository.rules?.holdsNew || repository.type !== 'local') return steps
  return steps.map((step) => {
    if (step.kind !== 'publish' || !isPart(format, step.manifest.package)) return step
    const mark = markOf({ state: 'part', reasons: [AWAITS_APPROVAL], since: now(), by, arrived: [] })
    return { ...step, manifest: { ...step.manifest, files: [...step.manifest.files, mark] } }
  })
}

/**
 * Withholds the parts of a quarantined version that no usable version of its package needs. The caller has locked the parts. If they are
 * many, most are withheld at once, and only the steps for the others are returned.
 */
export async function withholdingSteps(
  context: AdmissionContext,
  name: string,
  review: Pick<VersionReview, 'parts' | 'reasons' | 'since' | 'by'>,
): Promise<Step[]> {
  const { parts = [], reasons, since, by } = review
  const open = (await rowsOf(context, parts)).filter(({ files }) => !files.some(isMark))
  if (open.length === 0) return []
  const needed = new Set<string>()
  for await (const usable of context.metadata.versions(context.repository.scope, name)) {
    if (pace.isDue) await pace.rest()
    const isNamed = withholds(usable.review) ? undefined : partsNamedIn(usable.meta)
    for (const { version } of open) if (isNamed?.(version)) needed.add(version)
  }
  const files = [markOf({ state: 'part', reasons, since, by, arrived: [] })]
  const steps = open
    .filter(({ version }) => !needed.has(version))
    .map((part): Step => ({ kind: 'add', package: part.package, version: part.version, files }))
  return commitSurplus(context, by, steps)
}

/** The entry of a version names its parts by their digests. It is read only once, since it can have megabytes and thousands of parts. */
function partsNamedIn(entry: string): (part: string) => boolean {
  const digests = new Set(entry.match(HEX_DIGEST))
  return (part) => {
    const [digest] = part.match(HEX_DIGEST) ?? []
    return digest === undefined ? entry.includes(part) : digests.has(digest)
  }
}

/** The parts of a refused version have been stored already. They stay withheld until a usable version needs them, or the upkeep removes them. */
export async function withholdRefusedParts(
  context: AdmissionContext,
  name: string,
  { parts = [], reasons, by }: Pick<VersionReview, 'parts' | 'reasons' | 'by'>,
): Promise<void> {
  const { ledger, locks, metadata, now } = context
  const { scope } = context.repository
  await locks.run(scope, parts, async () => {
    const stored: VersionKey[] = []
    for (const part of parts) if (await metadata.version(scope, part.package, part.version)) stored.push(part)
    const steps = await withholdingSteps(context, name, { parts: stored, reasons, since: now(), by })
    if (steps.length > 0) await ledger.commit({ scope, by, steps })
  })
}

/** Frees the parts of a version that may be used. The caller has locked them. */
export async function freeingSteps(context: AdmissionContext, parts: readonly VersionKey[]): Promise<Step[]> {
  return (await rowsOf(context, parts))
    .filter(({ files }) => files.some(isMark))
    .map(({ package: name, version, files }) => ({
      kind: 'withdraw',
      package: name,
      version,
      path: REVIEW_PATH,
      freed: storedFiles(files),
    }))
}

/** Includes removed parts, which the same proposal restores. */
export async function rowsOf({ rows, repository }: AdmissionContext, parts: readonly VersionKey[]) {
  const read = (part: VersionKey) => rows.get(rowKey('version', repository.scope, part.package, part.version))
  const found = []
  for (let at = 0; at < parts.length; at += PARALLEL_READS)
    found.push(...(await Promise.all(parts.slice(at, at + PARALLEL_READS).map(read))))
  return found.filter((row) => row !== undefined)
}
