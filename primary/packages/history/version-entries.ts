/** Says what a change did to a version, as a person would name it. Changes that only complete an upload or a removal are left out. */
import type { z } from 'zod'
import type { historyEntryShape } from '../../../protocol/api/shapes/history.js'
import { isVersion } from '../../../protocol/catalogue/reader.js'
import type { Format } from '../../../protocol/format.js'
import { REVIEW_PATH, unmarked } from '../../../protocol/metadata/review-mark.js'
import type { Change } from '../../../protocol/records/changes.js'
import type { VersionRecord } from '../../../protocol/records/packages.js'
import { isDigest } from '../../events/sentence.js'
import type { NumberedChange, PackagePast } from './past-rows.js'

export type HistoryEntry = z.input<typeof historyEntryShape>
type Deed = Pick<HistoryEntry, 'action'> & { tag?: string; reason?: string }

/** A package in one repository, as a reader may see it. */
export interface ReadPast {
  key: string
  format: Format | undefined
  past: PackagePast
  mayLook: (path: string) => boolean
  /** Recorded names of the versions that are listed today. */
  listed: ReadonlySet<string>
  namesAdministrators: boolean
}

/** Some clients send each file of a version by itself. Files that follow within this time belong to the same upload. */
const UPLOAD_MS = 600_000

/** `request`: all changes to the package that were made together with this one. undefined: there is nothing to tell this reader. */
export async function versionEntry(
  read: ReadPast,
  { number, change }: NumberedChange,
  request: readonly Change[],
): Promise<HistoryEntry | undefined> {
  const { past, format, mayLook } = read
  const id = await versionOf(past, change, number)
  const record = id === undefined ? undefined : await past.version(id, number)
  if (!record || !isVersion(format, record)) return undefined
  if (!pathsOf(record).some(mayLook)) return undefined
  const deed = await deedOf(read, { number, change }, request, record)
  const version = await past.labelOf(record)
  // A manifest that never had a tag is usually a part of an image.
  if (!deed || (isDigest(version) && !read.listed.has(record.version))) return undefined
  return {
    action: deed.action,
    at: change.at,
    by: read.namesAdministrators || !['released', 'rejected'].includes(deed.action) ? change.by : null,
    repository: read.key,
    versions: [{ version, id: record.version, is_listed: read.listed.has(record.version) }],
    tag: deed.tag ?? null,
    reason: deed.reason || null,
  }
}

/** A version that is held for review has its files in the mark of the review. */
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

async function deedOf(
  read: ReadPast,
  { number, change }: NumberedChange,
  request: readonly Change[],
  record: VersionRecord,
): Promise<Deed | undefined> {
  const isShown = (path: string) => path !== REVIEW_PATH && read.mayLook(path)
  const comesWith = (...kinds: Change['kind'][]) => request.some(({ kind }) => kinds.includes(kind))
  if ('note' in change && change.note) return { action: change.note.outcome, reason: change.note.reason }
  switch (change.kind) {
    case 'publish':
      return { action: 'published' }
    case 'remove':
      return { action: 'removed' }
    case 'restore':
      return { action: 'restored' }
    case 'add': {
      const isLater = Date.parse(change.at) - Date.parse(record.publishedAt) > UPLOAD_MS
      return isLater && change.files.some(({ path }) => isShown(path)) ? { action: 'files_added' } : undefined
    }
    case 'withdraw':
      return isShown(change.path) && !comesWith('add', 'publish') ? { action: 'files_removed' } : undefined
    case 'tag':
      if (comesWith('publish', 'remove', 'restore')) return undefined
      return { action: change.version === null ? 'untagged' : 'tagged', tag: change.tag }
    case 'amend':
      return changedState(read.format, await read.past.version(record.version, number - 1), record)
    default:
      return undefined
  }
}

/** Formats record deprecations and yanks in the entry of a version, each in its own way. */
function changedState(
  format: Format | undefined,
  before: VersionRecord | undefined,
  after: VersionRecord,
): Deed | undefined {
  const [old = {}, now = {}] = [before, after].map((record) => record && format?.facts?.(record, undefined))
  if (old.withdrawn !== now.withdrawn)
    return now.withdrawn === undefined ? { action: 'reinstated' } : { action: 'withdrawn', reason: now.withdrawn }
  if (old.deprecated !== now.deprecated)
    return now.deprecated === undefined ? { action: 'undeprecated' } : { action: 'deprecated', reason: now.deprecated }
  return undefined
}
