/**
 * Clients resolve dependencies from a version's entry in the index (`meta`), and in several formats the same bytes can be published with
 * another entry. So a release fixes the entries, too. They are read from past rows, like the notes on its packages. A promotion carries the
 * entry that a version had when the release was created, and is refused if the entry has changed in the stage that it comes from.
 * Properties are no part of this: clients ignore them, and people set them while they test a release.
 */

import type { VersionKey, VersionRecord } from '../../../protocol/contract/records/packages.js'
import { readProperties, writeProperties } from '../../../protocol/contract/records/properties.js'
import { recordsOf } from '../../../protocol/contract/records/releases.js'
import { rowKey } from '../../../protocol/contract/records/rows.js'
import { jsonIn } from '../../../protocol/runtime/reading/json-in.js'
import type { LoggedEntry, Release, ReleaseHistory } from './history.js'

export interface FixedEntries {
  /** The record with the entry that it had when the release was created. */
  asReleased(format: string, record: VersionRecord): VersionRecord
  hasChanged(format: string, record: VersionRecord): boolean
}

type PastEntries = (format: string, version: VersionKey) => string | undefined

/** `from`: the creation or promotion by which the release came into the stage that it is read in. */
export async function fixedEntries(
  history: ReleaseHistory,
  release: Release,
  from: LoggedEntry,
): Promise<FixedEntries> {
  const [created] = release.entries
  const released = await entriesAfter(history, release, created)
  // A stage keeps its own entry for a version that it had with the same bytes before the release came.
  const arrived = from.number === created.number ? released : await entriesAfter(history, release, from)
  return {
    asReleased(format, record) {
      const meta = released(format, record) ?? record.meta
      if (meta === record.meta) return record
      const [plain, properties] = [withoutProperties(meta), readProperties(record.meta)]
      return { ...record, meta: Object.keys(properties).length === 0 ? plain : writeProperties(plain, properties) }
    },
    hasChanged(format, record) {
      const before = arrived(format, record) ?? record.meta
      // A record without files only describes others, and follows later publishes.
      return before !== record.meta && record.files.length > 0 && comparable(before) !== comparable(record.meta)
    },
  }
}

async function entriesAfter(history: ReleaseHistory, { versions }: Release, entry: LoggedEntry): Promise<PastEntries> {
  const keyOf = (format: string, one: VersionKey) =>
    rowKey('version', entry.scopes[format] ?? '', one.package, one.version)
  const keys = versions.flatMap((version) => recordsOf(version).map((one) => keyOf(version.format, one)))
  const past = await history.rowsAt(entry, keys, await history.endOf(entry))
  return (format, version) => past(keyOf(format, version))?.meta
}

function withoutProperties(meta: string): string {
  const names = Object.keys(readProperties(meta))
  return names.length === 0 ? meta : writeProperties(meta, Object.fromEntries(names.map((name) => [name, null])))
}

/** Normalises an entry. Setting a property serialises the entry again, so differences in formatting must not count. */
function comparable(meta: string): string {
  return JSON.stringify(jsonIn(withoutProperties(meta) || '{}') ?? meta)
}
