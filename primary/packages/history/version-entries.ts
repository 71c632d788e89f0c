/** Writes what a change did to a version (events/actions.ts) as an entry of the history that one reader sees. */
import type { z } from 'zod'
import type { Change } from '../../../protocol/contract/records/changes.js'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { Format } from '../../../protocol/format/format.js'
import { isVersion } from '../../../protocol/registry/catalogue/reader.js'
import type { historyEntryShape } from '../../../protocol/rest/shapes/history.js'
import { unmarked } from '../../../protocol/stores/metadata/review-mark.js'
import type { LoggedChange } from '../../database/log/entries.js'
import {
  actionOf,
  isImplied,
  isSameUpload,
  reviewActionOf,
  type VersionAction,
  type VersionActionType,
} from '../../events/actions.js'
import { isDigest } from '../../events/sentence.js'
import type { PackagePast } from './past-rows.js'

export type HistoryEntry = z.input<typeof historyEntryShape>
type HistoryAction = Pick<HistoryEntry, 'action'> & { tag?: string | undefined; reason?: string | undefined }

/** A change with what it did. A review takes the place of the publish that it begins with. */
export interface PackageChange extends LoggedChange {
  action: VersionAction | undefined
}

/** A package in one repository, as a reader may see it. */
export interface VisiblePast {
  key: string
  format: Format | undefined
  past: PackagePast
  canRead: (path: string) => boolean
  /** Recorded names of the versions that are listed today. */
  listed: ReadonlySet<string>
  namesAdministrators: boolean
}

const ACTION_NAMES: Readonly<Record<VersionActionType, HistoryEntry['action']>> = {
  'version.published': 'published',
  'version.removed': 'removed',
  'version.restored': 'restored',
  'version.held': 'held',
  'version.released': 'released',
  'version.rejected': 'rejected',
  'files.added': 'files_added',
  'files.removed': 'files_removed',
  'tag.moved': 'tagged',
}

export function withAction({ number, change }: LoggedChange): PackageChange {
  return { number, change, action: reviewActionOf(change) ?? actionOf(change) }
}

/** `request`: all changes to the package that were made together with this one. undefined: there is nothing to show this reader. */
export async function versionEntry(
  read: VisiblePast,
  { number, change, action }: PackageChange,
  request: readonly PackageChange[],
): Promise<HistoryEntry | undefined> {
  const { past, format, canRead } = read
  const id = await versionOf(past, change, number)
  const record = id === undefined ? undefined : await past.version(id, number)
  if (!record || !isVersion(format, record)) return undefined
  if (!pathsOf(record).some(canRead)) return undefined
  const actions = request.flatMap((one) => one.action ?? [])
  if (action && (isImplied(action, actions) || action.paths?.some(canRead) === false)) return undefined
  if (action?.type === 'files.added' && isSameUpload(record.publishedAt, change.at)) return undefined
  // A chart that is pushed again takes over the paths of its previous manifest, which is recorded as another version.
  if (action?.type === 'files.removed' && request.some(({ change: { kind } }) => kind === 'publish' || kind === 'add'))
    return undefined
  const isAmended = !action && change.kind === 'amend'
  const done = isAmended ? changedState(format, await past.version(record.version, number - 1), record) : named(action)
  const version = await past.labelOf(record)
  // A manifest that never had a tag is usually a part of an image.
  if (!done || (isDigest(version) && !read.listed.has(record.version))) return undefined
  return {
    action: done.action,
    at: change.at,
    by: read.namesAdministrators || !['released', 'rejected'].includes(done.action) ? change.by : null,
    repository: read.key,
    versions: [{ version, id: record.version, is_listed: read.listed.has(record.version) }],
    tag: done.tag ?? null,
    reason: done.reason || null,
  }
}

/** A version that is quarantined has its files in the mark of the review. */
function pathsOf(row: VersionRecord): string[] {
  const { files, review, package: name } = unmarked(row)
  const paths = [...files, ...(review?.arrived ?? [])].map(({ path }) => path)
  return paths.length > 0 ? paths : [name]
}

async function versionOf(past: PackagePast, change: Change, number: number): Promise<string | undefined> {
  if (change.kind === 'publish') return change.manifest.version
  if (change.kind === 'tag') return change.version ?? past.tagged(change.tag, number - 1)
  return 'version' in change ? (change.version ?? undefined) : undefined
}

function named(action: VersionAction | undefined): HistoryAction | undefined {
  if (!action) return undefined
  const { type, version, tag, reason } = action
  return { action: version === null ? 'untagged' : ACTION_NAMES[type], tag, reason }
}

/** Formats record deprecations and yanks in the entry of a version, each in its own way. */
function changedState(
  format: Format | undefined,
  before: VersionRecord | undefined,
  after: VersionRecord,
): HistoryAction | undefined {
  const [old = {}, now = {}] = [before, after].map((record) => record && format?.facts?.(record, undefined))
  if (old.withdrawn !== now.withdrawn)
    return now.withdrawn === undefined ? { action: 'reinstated' } : { action: 'withdrawn', reason: now.withdrawn }
  if (old.deprecated !== now.deprecated)
    return now.deprecated === undefined ? { action: 'undeprecated' } : { action: 'deprecated', reason: now.deprecated }
  return undefined
}
