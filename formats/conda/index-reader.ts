/**
 * Reads the repodata.json of another channel. Channels correct dependencies there after publication, so records are passed on as they are,
 * except for what clients must not get (upstream-record.ts).
 */

import type { PromisedHashes, UpstreamFile } from '../../protocol/contract/records/files.js'
import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import type { SectionReader } from '../../protocol/format/sections.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { isObject, type JsonObject, stringIn } from '../text/json.js'
import { rowsOf } from '../text/json-tables.js'
import { plausibleTime } from '../text/time.js'
import { type CondaBuild, TABLES } from './entry.js'
import { type CondaFileName, parseFileName, recordedPath } from './name.js'
import { packShard } from './shard.js'
import { cleanRecord, withoutLoneSurrogates } from './upstream-record.js'
import { hasHugeNumber, isVersion } from './version.js'

export interface IndexedBuild extends CondaBuild {
  named: CondaFileName
  promised: PromisedHashes
  /** ISO 8601; '': the index does not tell. */
  publishedAt: string
}

export const MOST_ENTRY_BYTES = 256 * 1024
const QUOTE = 0x22
/** The end of the year 9999. conda takes smaller timestamps for seconds, and larger ones for milliseconds. */
const LAST_SECOND = 253_402_300_799

export const indexReader: SectionReader = {
  async *entries(index, onFolder) {
    for await (const rows of rowsOf(index, ['info', ...TABLES], MOST_ENTRY_BYTES)) {
      const entries: Buffer[] = []
      for (const { table, text } of rows) {
        if (table !== 'info') entries.push(text)
        else if (keyOf(text) === 'base_url') onFolder(stringIn(valueIn(text)))
      }
      yield entries
    }
  },
  nameOf: (entry) => parseFileName(keyOf(entry))?.name,
  async read(section, entries) {
    const builds = new Map<string, IndexedBuild>()
    for (const entry of entries) {
      if (pace.isDue) await pace.rest()
      const build = readBuild(entry)
      if (build && isReadable(build)) builds.set(build.file, build)
    }
    const grouped = new Map<string, IndexedBuild[]>()
    for (const build of builds.values()) {
      const same = grouped.get(build.named.version)
      if (same) same.push(build)
      else grouped.set(build.named.version, [build])
    }
    const versions: OfferedVersion[] = []
    for (const [version, same] of grouped) {
      if (pace.isDue) await pace.rest()
      versions.push(offerOf(version, same, section.slice(0, -1)))
    }
    return { versions, digest: sha256(await packShard([...grouped.values()].flat())) }
  },
}

/** undefined unless the record has the name and version of its file: rules go by the file, and clients by the record. */
export function readBuild(entry: Buffer): IndexedBuild | undefined {
  const [named, record] = [parseFileName(keyOf(entry)), valueIn(entry)]
  if (!named || !isObject(record)) return undefined
  if (stringIn(record.name).toLowerCase() !== named.name || record.version !== named.version) return undefined
  return { file: named.file, named, record, promised: promisedBy(record), publishedAt: dateOf(record) }
}

/** Whether clients can read the record once it is cleaned, which happens in place. */
function isReadable({ named: { version, build }, record }: IndexedBuild): boolean {
  return isVersion(version) && !hasHugeNumber(version) && cleanRecord(record, build)
}

export function keyOf(row: Buffer): string {
  const key = row.toString('latin1', 1, row.indexOf(QUOTE, 1))
  // Some writers of JSON escape `+`.
  return key.includes('\\')
    ? key.replace(/\\u00([\da-f]{2})/gi, (_, code: string) => Buffer.from(code, 'hex').toString())
    : key
}

/** The size and the depth of a row are limited already. */
function valueIn(row: Buffer): unknown {
  try {
    return JSON.parse(withoutLoneSurrogates(row.toString('utf8', row.indexOf(':', row.indexOf(QUOTE, 1)) + 1)))
  } catch (cause) {
    throw new RegistryError('invalid', 'An entry of the index is not JSON', { cause, code: 'invalid_json' })
  }
}

function offerOf(version: string, builds: readonly IndexedBuild[], subdir: string): OfferedVersion {
  const files = builds.map(
    ({ named, promised, publishedAt }): UpstreamFile => ({
      path: recordedPath(named, subdir),
      offered: true,
      promised,
      ...(publishedAt && { publishedAt }),
    }),
  )
  const [publishedAt = ''] = files.flatMap((file) => file.publishedAt ?? []).sort()
  const members = builds.map(({ file, record }) => `"${subdir}/${file}":${JSON.stringify(record)}`)
  return { version, publishedAt, files, meta: `{${members.join()}}` }
}

function promisedBy(record: JsonObject): PromisedHashes {
  if (record.sha256 && typeof record.sha256 === 'string') return { sha256: record.sha256.toLowerCase() }
  return record.md5 && typeof record.md5 === 'string' ? { md5: record.md5.toLowerCase() } : {}
}

/** Newer channels also tell when they got the file. */
function dateOf({ indexed_timestamp, timestamp }: JsonObject): string {
  const time = indexed_timestamp || timestamp
  if (typeof time !== 'number' || time <= 0) return ''
  return (
    plausibleTime(new Date(Math.min(time > LAST_SECOND ? time : time * 1000, LAST_SECOND * 1000)).toISOString()) ?? ''
  )
}
