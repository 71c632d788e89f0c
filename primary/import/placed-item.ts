/**
 * Turns an item of a source's listing into a row of the journal: validates its values, and asks the format for its place in the order of
 * copying.
 */

import type { PromisedHashes } from '../../protocol/contract/records/files.js'
import type { ImportPlace, ImportSupport } from '../../protocol/format/imported-file.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import type { SourceItem } from './source.js'

export interface PlacedItem {
  id: string
  /** The path in a form that the journal can store. */
  path: string
  group: string
  /** Sorts by group, stage, date and path, and is unique. */
  turn: string
  isPart: boolean
  item: SourceItem
}

/** Hexadecimal digits of each hash, the strongest first. */
export const DIGITS = { sha256: 64, sha512: 128, sha1: 40, md5: 32 } as const
/** Keeps keys within what a database index can hold. */
const KEY_CHARACTERS = 200

/** undefined: the format skips the file. */
export function placeItem(listed: SourceItem, support: ImportSupport): PlacedItem | undefined {
  const item = checked(listed)
  // An index that could not be read is reported, although the format would not copy it.
  const place = placeOf(item, support) ?? (item.hides === undefined ? undefined : {})
  if (!place) return undefined
  if (place.isUndated) item.publishedAt = undefined
  const path = item.path.replaceAll('\0', '')
  const id = sha256(JSON.stringify([item.path, Object.entries(item.fields ?? {}).sort()])).slice(0, 32)
  const group = groupKey(place.group ?? stemOf(path))
  const turn = [group, place.stage ?? 0, item.publishedAt ?? '', path.slice(-KEY_CHARACTERS), id].join('\x01')
  return { id, path, group, turn, isPart: place.isPart === true, item }
}

/** The lines of an export keep their order within a package. Stages are compared as texts, so these all have one length. */
function placeOf(item: SourceItem, support: ImportSupport): ImportPlace | undefined {
  if (!item.exported) return support.place ? support.place(item) : {}
  const { record, turn } = item.exported
  return { group: record.part_of ?? record.package, stage: 10 ** 12 + turn }
}

/** The name of a group as the journal stores it. */
export function groupKey(group: string): string {
  return group.replaceAll('\0', '').slice(0, KEY_CHARACTERS)
}

export function fileNameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}

function stemOf(path: string): string {
  return fileNameOf(path)
    .replace(/[-_.]v?\d.*$/s, '')
    .toLowerCase()
}

function checked(item: SourceItem): SourceItem {
  const { size, publishedAt = '', digests, tags } = item
  const ms = Date.parse(publishedAt)
  return {
    ...item,
    size: size !== undefined && Number.isSafeInteger(size) && size >= 0 ? size : undefined,
    // NuGet's servers date unlisted versions to the year 1900.
    publishedAt: ms > 0 && ms < Date.UTC(10_000, 0) ? new Date(ms).toISOString() : undefined,
    digests: digests && wellFormed(digests),
    tags: tags && [...new Set(tags)].sort(),
  }
}

function wellFormed(digests: PromisedHashes): PromisedHashes {
  const found: PromisedHashes = {}
  for (const name of Object.keys(DIGITS) as (keyof PromisedHashes)[]) {
    const value = digests[name]?.trim().toLowerCase()
    if (value?.length === DIGITS[name] && /^[0-9a-f]+$/.test(value)) found[name] = value
  }
  return found
}
