/**
 * What the index of an imported channel says about its builds. Channels correct dependencies in the index alone, and take builds out of it
 * without deleting their files. The source's record therefore counts before the one in the package.
 */
import { isDeepStrictEqual } from 'node:util'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { isObject, type JsonObject } from '../text/json.js'
import { rowsOf } from '../text/json-tables.js'
import { readEntry, removedPlace, TABLES } from './entry.js'
import { type IndexedBuild, keyOf, MOST_ENTRY_BYTES, readBuild } from './index-reader.js'
import { channelPath } from './name.js'
import { cleanRecord } from './upstream-record.js'

/** `ImportedItem.entry` of a build that the index names as removed. */
const REMOVED = '"removed"'
/** These fields are those of the stored file, whatever the source says. */
const OF_FILE = ['name', 'version', 'build', 'subdir', 'md5', 'sha256', 'size', 'indexed_timestamp']
/** These fields of the package stay if the source's record lacks them. */
const DEFAULTS = ['license', 'license_family', 'timestamp']

/** The text for `ImportedItem.entry`; undefined: clients could not read the record. */
export function entryOf({ record, named }: IndexedBuild): string | undefined {
  const fields = Object.fromEntries(Object.entries(record).filter(([field]) => !OF_FILE.includes(field)))
  return cleanRecord(fields, named.build) ? JSON.stringify(fields) : undefined
}

/** Gives the files of one subdir what its index says about them. The keys of `files` are their names; each is deleted when it is yielded. */
export async function* withRecords<File extends object>(
  index: AsyncIterable<Uint8Array>,
  files: Map<string, File>,
): AsyncGenerator<File & { entry?: string | undefined }, void, undefined> {
  const removed = new Set<string>()
  for await (const rows of rowsOf(index, ['info', ...TABLES], MOST_ENTRY_BYTES, ['removed']))
    for (const { table, text } of rows) {
      const name = keyOf(text)
      const file = table === 'info' ? undefined : files.get(name)
      if (file && table === 'removed') removed.add(name)
      const build = file && table !== 'removed' ? readBuild(text) : undefined
      if (!file || !build) continue
      files.delete(name)
      yield { ...file, entry: entryOf(build) }
    }
  for (const [name, file] of files) {
    files.delete(name)
    yield removed.has(name) ? { ...file, entry: REMOVED } : file
  }
}

/** The entry of a version in which the build at `path` has the source's record. Returns `meta` itself if it has that already. */
export function withSourceRecord(meta: string, path: string, entry: string): string {
  const [listed, unlisted] = [channelPath(path), removedPlace(path)]
  const before = readEntry(meta)
  const { [listed]: shown, [unlisted]: hidden, ...others } = before
  const [own, said] = [shown ?? hidden, jsonIn(entry)]
  if (!own) return meta
  const after = isObject(said)
    ? { ...others, [listed]: { ...only(DEFAULTS, own), ...said, ...only(OF_FILE, own) } }
    : { ...others, [unlisted]: own }
  return isDeepStrictEqual(before, after) ? meta : JSON.stringify(after)
}

function only(fields: readonly string[], record: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(record).filter(([field]) => fields.includes(field)))
}
