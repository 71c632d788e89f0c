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
import { ALL_TABLES, type CondaBuild, V3 } from './entry.js'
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
/** These members of `info` would be wrong for Cairn's own index, which has other addresses and may have fewer builds. */
const OWN_INFO = ['subdir', 'base_url', 'shards_base_url', 'repodata_revisions']
const MOST_INFO_BYTES = 16 * 1024
/** The end of the year 9999. conda takes smaller timestamps for seconds, and larger ones for milliseconds. */
const LAST_SECOND = 253_402_300_799

export const indexReader: SectionReader = {
  async *entries(index, onFolder, onAbout) {
    const about = new Map<string, unknown>()
    let aboutBytes = 0
    for await (const rows of rowsOf(orEmptyObject(index), ['info', ...ALL_TABLES], MOST_ENTRY_BYTES)) {
      const entries: Buffer[] = []
      for (const { table, text } of rows) {
        if (table !== 'info') entries.push(table.startsWith(V3) ? markedAsV3(table, text) : text)
        else if (keyOf(text) === 'base_url') onFolder(stringIn(valueIn(text)))
        else if (!OWN_INFO.includes(keyOf(text)) && aboutBytes + text.length <= MOST_INFO_BYTES) {
          aboutBytes += text.length
          about.set(keyOf(text), valueIn(text))
        }
      }
      yield entries
    }
    if (about.size > 0) onAbout?.(JSON.stringify(Object.fromEntries(about)))
  },
  nameOf: (entry) => parseFileName(fileOf(entry))?.name,
  async read(section, entries) {
    const builds = new Map<string, IndexedBuild>()
    for (const entry of entries) {
      if (pace.isDue) await pace.rest()
      const build = readBuild(entry)
      // A build that all clients can read stays in their table.
      if (build && isReadable(build) && !(build.isV3 && builds.has(build.file))) builds.set(build.file, build)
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
  const [named, record] = [parseFileName(fileOf(entry)), valueIn(entry)]
  if (!named || !isObject(record)) return undefined
  if (stringIn(record.name).toLowerCase() !== named.name || record.version !== named.version) return undefined
  const isV3 = keyOf(entry).startsWith(V3)
  return { file: named.file, named, record, isV3, promised: promisedBy(record), publishedAt: dateOf(record) }
}

/** Whether clients can read the record once it is cleaned, which happens in place. */
function isReadable({ named: { version, build }, record }: IndexedBuild): boolean {
  return isVersion(version) && !hasHugeNumber(version) && cleanRecord(record, build)
}

export function fileOf(entry: Buffer): string {
  const key = keyOf(entry)
  return key.startsWith(V3) ? key.slice(V3.length) : key
}

/** Gives a row of a table in `v3` the key `v3/FILE`, since an entry is stored without its table. */
function markedAsV3(table: string, row: Buffer): Buffer {
  const end = row.indexOf(QUOTE, 1)
  const key = `"${V3}${row.toString('latin1', 1, end)}.${table.slice(V3.length)}`
  return Buffer.concat([Buffer.from(key, 'latin1'), row.subarray(end)])
}

/** An empty file is an index without packages (CEP 36). */
async function* orEmptyObject(index: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  let isBlank = true
  for await (const chunk of index) {
    isBlank &&= chunk.every((byte) => byte === 0x20 || byte === 0x0a || byte === 0x0d)
    yield chunk
  }
  if (isBlank) yield Buffer.from('{}')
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
  const members = builds.map(
    ({ file, record, isV3 }) => `"${isV3 ? V3 : ''}${subdir}/${file}":${JSON.stringify(record)}`,
  )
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
