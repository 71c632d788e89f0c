/**
 * The date from which the age of an upstream's file counts. It is the one that the upstream's server assigned: in its index, or else as
 * Last-Modified of the file. Only if there is neither, the age counts from when the file or its version was first seen here. The answer
 * follows from records alone, so it is the same on every machine.
 */

import type { PackageFile } from '../../contract/records/files.js'
import type { FileRecord, UpstreamDates } from '../../contract/records/packages.js'
import type { DatedFile, FileDates } from '../../format/file-dates.js'
import type { UpstreamProtocol } from '../../format/upstream.js'
import { listsFile } from './unlisted.js'

export type ListedDates = UpstreamDates & { files: readonly PackageFile[] }

interface FileDateSources {
  path: string
  /** Absent until the upstream has been asked for the file. */
  file: DatedFile | undefined
  /** The version in the upstream's listing, if one is recorded. */
  listed: ListedDates | undefined
  /** The records of the files that date the version (`datedBy`). */
  leading: readonly FileRecord[]
}

const NOT_KNOWN: UpstreamDates = { publishedAt: '' }

/** The date that the upstream's index gives for a file, if that date is final. */
export function indexDateOf(
  upstream: UpstreamProtocol,
  listed: ListedDates | undefined,
  path: string,
): string | undefined {
  if (!listed || !isDatedByIndex(upstream, listed)) return undefined
  if (upstream.mutable?.(path)) return listed.publishedAt
  const named = upstream.listing?.hasDeclaredDates ? undefined : listed.files.find((one) => one.path === path)
  return named && (('offered' in named && named.publishedAt) || listed.publishedAt)
}

/** `publishedAt` is '' while the date depends on a file that has not arrived. */
export function fileDatesOf(upstream: UpstreamProtocol, { path, file, listed, leading }: FileDateSources): FileDates {
  // Sections list every file, so the date of a version says nothing about a file that was taken out of them.
  if (listed && upstream.listing?.sections && !listsFile(listed.files, path))
    return fileDatesOf(upstream, { path, file, listed: undefined, leading })
  const indexed = indexDateOf(upstream, listed, path)
  if (indexed !== undefined) return { publishedAt: indexed }
  // Earlier versions of Cairn recorded files without the upstream's date.
  const canAsk =
    file && (file.upstreamAt === undefined || (!file.upstreamAt && !file.declaredAt && !!upstream.dateBeside?.(path)))
  const isArriving = file?.publishedAt === undefined
  const named = listed?.files.find((one) => one.path === path)
  const joined = named && 'offered' in named ? named.publishedAt : undefined
  if (listed && isDatedByIndex(upstream, listed)) {
    // A file that the index does not date may have joined its version later, but not earlier.
    const publishedAt = latest(joined ?? listed.publishedAt, file?.upstreamAt)
    return canAsk && isArriving ? NOT_KNOWN : { publishedAt, canAsk: canAsk === true }
  }
  if (!file) return NOT_KNOWN
  if (file.upstreamAt) return { publishedAt: file.upstreamAt }
  const told =
    leading.find((one) => one.upstreamAt)?.upstreamAt || (listed?.dateLookup === 'found' && listed.publishedAt)
  if (told) return { publishedAt: told, canAsk: file.upstreamAt === undefined }
  if (file.publishedAt === undefined) return NOT_KNOWN
  // Clients ask for one file of a version after the other, and each would wait anew if it had a time of its own.
  const seenAt = earliest(
    file.publishedAt,
    joined ?? listed?.seenAt ?? listed?.publishedAt,
    ...leading.map((one) => one.publishedAt),
  )
  return { publishedAt: earliest(seenAt, file.declaredAt), seenAt, canAsk: canAsk === true }
}

/** Listings that earlier versions of Cairn recorded do not say which of their dates are first sightings, but the format does. */
function isDatedByIndex({ listing }: UpstreamProtocol, { seenAt, dateLookup }: ListedDates): boolean {
  return seenAt === undefined && dateLookup === undefined && listing?.datedBy === undefined
}

/** Times in ISO 8601 and UTC are ordered like their texts. */
export function latest(one: string, other = ''): string {
  return other > one ? other : one
}

export function earliest(one: string, ...others: (string | undefined)[]): string {
  return others.reduce<string>((first, other) => (other && other < first ? other : first), one)
}
