/**
 * Admits a file of an upstream before any client gets a byte of it. A file that passes is recorded, and never judged again. Any other file
 * gets no record, so that no node can serve it; the verdict is recorded as the review of its version.
 */

import type { Position, Step } from '../../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { Manifest, VersionKey, VersionRecord, VersionReview } from '../../../protocol/contract/records/packages.js'
import { isIndexKind, siteOf } from '../../../protocol/format/download-site.js'
import type { VersionFacts } from '../../../protocol/format/facts.js'
import { errorOf } from '../../../protocol/format/reason.js'
import { AWAITS_APPROVAL, reviewRefusal } from '../../../protocol/registry/rules/review.js'
import type { Proposal } from '../../../protocol/stores/metadata/ledger.js'
import { markOf, withholds } from '../../../protocol/stores/metadata/review-mark.js'
import type { AdmissionContext } from './context.js'
import { factsForPanel } from './upstream-facts.js'
import { includesFile, isAdmitted, noteOf, shownAs, storedFiles } from './versions.js'

interface ArrivedFile extends VersionKey {
  file: RecordedFile
}

/** Throws `forbidden` if the version is quarantined or rejected. */
export async function admitArrival(
  context: AdmissionContext,
  proposal: Proposal,
  arrived: ArrivedFile,
): Promise<Position> {
  const { repository, format, metadata, ledger, locks } = context
  if (!isOfVersion(context, arrived)) return ledger.commit(proposal)
  const facts = await factsForPanel(context, arrived.file)
  return locks.run(repository.scope, [arrived], async () => {
    const own = await metadata.version(repository.scope, arrived.package, arrived.version)
    const manifest = await manifestOf(context, arrived)
    const review = withholds(own?.review)
      ? own.review
      : await judge(context, manifest, arrived.file, own?.review, facts)
    // Where files are versions, the record of an approved one is replaced by that of the file.
    if (!review)
      return ledger.commit(own?.review && !format.upstream?.listing ? { ...proposal, redeploy: true } : proposal)
    // A recorded quarantine would also keep out the file that the validators wait for.
    if (review !== own?.review && !review.reasons.every(({ waits }) => waits))
      await ledger.commit({
        scope: repository.scope,
        by: proposal.by,
        steps: [reviewStep(context, manifest, review, own)],
      })
    const shown = shownAs(format, manifest)
    throw errorOf(reviewRefusal(repository.key, shown, review), shown)
  })
}

/** False for documents about a repository or a package, such as its newest version. */
function isOfVersion({ format, repository }: AdmissionContext, { file, ...key }: ArrivedFile): boolean {
  const { upstream, grammar } = format
  if (!isAdmitted(format, key)) return false
  if (!upstream?.listing) return !isIndexKind(siteOf(repository, upstream)?.kindOf(file.path))
  return (
    key.version !== '' && !(upstream.mutable?.(file.path) && grammar?.compare?.(key.version, key.version) === undefined)
  )
}

/** The version as the upstream lists it, with the files that are stored here. */
export async function manifestOf(
  { recorded, metadata, repository, now }: AdmissionContext,
  arrived: ArrivedFile,
): Promise<Manifest> {
  const { package: name, version, file } = arrived
  const listed = await recorded.recorded(name, version)
  const offered = listed?.files ?? []
  const stored = await Promise.all(
    offered.map(({ path }) => (path === file.path ? file : metadata.file(repository.scope, path))),
  )
  const files = stored.filter((one) => one !== undefined)
  const [meta, publishedAt] = [listed?.meta ?? '', listed?.publishedAt || now()]
  return { package: name, version, files: files.includes(file) ? files : [...files, file], meta, publishedAt }
}

/** undefined: the file may be used. A reviewer's approval covers the other files of its version, unless a validator refuses one. */
async function judge(
  { repository, format, panel, recorded, now }: AdmissionContext,
  manifest: Manifest,
  file: RecordedFile,
  approved: VersionReview | undefined,
  factsInFile: VersionFacts | undefined,
): Promise<VersionReview | undefined> {
  if (approved && includesFile(approved.arrived, file)) return undefined
  const notes = await recorded
    .held()
    .package(manifest.package)
    .catch(() => undefined)
  const { refusals, holds } = await panel.ask({
    repository,
    format,
    manifest,
    notes,
    arrived: [file],
    tags: [],
    publisher: '',
    factsInFile,
  })
  const decided = { since: now(), by: 'upstream', arrived: [file] }
  if (refusals.length > 0) return { state: 'rejected', reasons: refusals, ...decided }
  // An approval without files is a verdict that was withdrawn (new-verdict.ts), and covers nothing.
  const isCovered = approved?.arrived.length && approved.arrived.every(({ path }) => path !== file.path)
  if (isCovered && !panel.reconsiders(approved.by) && !(await isSubstitute({ format, recorded }, manifest, file)))
    return undefined
  const isNew = storedFiles(manifest.files).length === 1
  const reasons = repository.rules?.holdsNew && isNew ? [AWAITS_APPROVAL, ...holds] : holds
  return reasons.length === 0 ? undefined : { state: 'held', reasons, ...decided }
}

/** When a tag moves, the upstream lists the archive of another commit in place of the approved one. */
async function isSubstitute(
  { format, recorded }: Pick<AdmissionContext, 'format' | 'recorded'>,
  key: VersionKey,
  { path }: RecordedFile,
): Promise<boolean> {
  if (format.upstream?.listing?.hasMovableTags) return true
  if (!format.upstream?.mayBeGenerated?.(path)) return false
  const listed = await recorded.recorded(key.package, key.version)
  return listed?.files.some((one) => one.path === path) === true
}

function reviewStep(
  { format }: AdmissionContext,
  manifest: Manifest,
  review: VersionReview,
  own: VersionRecord | undefined,
): Step {
  const [files, note] = [[markOf(review)], noteOf(format, manifest, review)]
  if (own) return { kind: 'add', package: own.package, version: own.version, files, note }
  return { kind: 'publish', manifest: { ...manifest, files }, note }
}
