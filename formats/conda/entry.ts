/**
 * The entry (`meta`) of a version: the record that repodata.json has for each of its files. Versions that were published here also have facts.
 *
 *     {"linux-64/moss-1.0-py312_0.conda": {"name": "moss", "depends": […], …}, "osx-arm64/…": {…}, "about": {…}}
 *
 * An imported build that its channel had removed from the index has its record under `removed/SUBDIR/FILE`, so it is served but not listed.
 * A build that an upstream lists only for newer clients (CEP 48) has it under `v3/SUBDIR/FILE`.
 */
import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { JsonObject } from '../text/json.js'
import { channelPath } from './name.js'

export interface CondaBuild {
  file: string
  record: JsonObject
  isV3?: boolean
}

/** Indexes list the two kinds of file apart. */
export const TABLES = ['packages', 'packages.conda'] as const
export const V3 = 'v3/'
/** The tables within the member `v3`. Their keys lack the ending of the file. */
export const V3_TABLES = ['v3/tar.bz2', 'v3/conda'] as const
export const ALL_TABLES = [...TABLES, ...V3_TABLES] as const
export type CondaTable = (typeof ALL_TABLES)[number]

/** The table in which an index lists a build, and its key there. */
export function rowOf({ file, isV3 }: CondaBuild): { table: CondaTable; key: string } {
  const isNew = file.endsWith('.conda')
  if (!isV3) return { table: isNew ? 'packages.conda' : 'packages', key: file }
  const table = isNew ? 'v3/conda' : 'v3/tar.bz2'
  return { table, key: file.slice(0, V3.length - table.length - 1) }
}

export function byTable<T>(make: () => T): Record<CondaTable, T> {
  return { packages: make(), 'packages.conda': make(), 'v3/tar.bz2': make(), 'v3/conda': make() }
}

export function removedPlace(path: string): string {
  return `removed/${channelPath(path)}`
}

/** Only publish.ts, correction.ts, index-reader.ts and source-records.ts write entries. */
export function readEntry(meta: string): Record<string, JsonObject> {
  return JSON.parse(meta || '{}') as Record<string, JsonObject>
}

/**
 * The builds whose files the versions have, since rules and rights take only the files away. The first one of each name counts. Entries are
 * parsed one at a time, because a package may have ten thousand builds.
 */
export function* buildsIn(versions: readonly Manifest[], subdir: string): Generator<CondaBuild, void, undefined> {
  const seen = new Set<string>()
  for (const { files, meta } of versions) {
    const places = files.map(({ path }) => channelPath(path)).filter((place) => place.startsWith(`${subdir}/`))
    const entry = places.length > 0 ? readEntry(meta) : {}
    for (const place of places) {
      const record = entry[place] ?? entry[V3 + place]
      if (!record || seen.has(place)) continue
      seen.add(place)
      yield { file: place.slice(subdir.length + 1), record, isV3: !entry[place] }
    }
  }
}
