/** A shard (CEP 16): the builds of one package in one subdir, as compressed MessagePack. Equal builds give equal bytes. */
import { decodeMulti, Encoder } from '@msgpack/msgpack'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { packZstd } from '../archive/pack-zstd.js'
import type { JsonObject } from '../text/json.js'
import { byTable, type CondaBuild, type CondaTable, rowOf, TABLES, V3, V3_TABLES } from './entry.js'

const [MAP_32, MAP_OF_THREE, MAP_OF_FOUR] = [0xdf, 0x83, 0x84]
const MAP_HEAD_BYTES = 5
const encoder = new Encoder({ ignoreUndefined: true })

export async function packShard(builds: Iterable<CondaBuild>): Promise<Uint8Array> {
  const tables = byTable((): Buffer[] => [])
  for (const build of builds) {
    if (pace.isDue) await pace.rest()
    const [{ record }, { table, key }] = [build, rowOf(build)]
    tables[table].push(encoded(key), encoded({ ...record, sha256: binary(record.sha256), md5: binary(record.md5) }))
  }
  const partsOf = (table: CondaTable) => [
    encoded(table.replace(V3, '')),
    mapHead(tables[table].length / 2),
    Buffer.concat(tables[table]),
  ]
  const hasV3 = V3_TABLES.some((table) => tables[table].length > 0)
  const parts = [
    Buffer.of(hasV3 ? MAP_OF_FOUR : MAP_OF_THREE),
    ...TABLES.flatMap(partsOf),
    ...(hasV3 ? [encoded('v3'), mapHead(V3_TABLES.length), ...V3_TABLES.flatMap(partsOf)] : []),
  ]
  return packZstd(Buffer.concat([...parts, encoded('removed'), encoded([])]))
}

/** A part of the sharded index: a MessagePack map from the names of packages to the digests of their shards. */
export function encodeDigests(digests: ReadonlyMap<string, string>): Buffer {
  const members = [...digests].flatMap(([name, digest]) => [encoded(name), encoded(binary(digest))])
  return Buffer.concat([mapHead(digests.size), ...members])
}

/** Looks for a digest in a result of `encodeDigests`. */
export function nameOfDigest(part: Buffer, digest: string): string | undefined {
  const wanted = Buffer.from(digest, 'hex')
  const items = part.includes(wanted) ? [...decodeMulti(part.subarray(MAP_HEAD_BYTES))] : []
  const at = items.findIndex((item) => item instanceof Uint8Array && wanted.equals(item))
  return at < 0 ? undefined : String(items[at - 1])
}

/** Joins results of `encodeDigests`. The addresses are relative, so one index serves all names of a registry. */
export function packShardIndex(about: JsonObject, parts: readonly Buffer[]): Promise<Uint8Array> {
  const info = { ...about, base_url: '', shards_base_url: './shards/' }
  return packZstd(
    Buffer.concat([
      Buffer.of(MAP_OF_THREE),
      ...['version', 1, 'info', info, 'shards'].map(encoded),
      mapHead(parts.reduce((sum, part) => sum + part.readUInt32BE(1), 0)),
      ...parts.map((part) => part.subarray(MAP_HEAD_BYTES)),
    ]),
    // Digests cannot be compressed, so a higher level would only take longer.
    1,
  )
}

/** Long maps are written member by member, so that other requests pass in between. */
function mapHead(members: number): Buffer {
  const head = Buffer.of(MAP_32, 0, 0, 0, 0)
  head.writeUInt32BE(members, 1)
  return head
}

function encoded(value: unknown): Buffer {
  return Buffer.from(encoder.encodeSharedRef(value))
}

function binary(hash: unknown): Buffer | undefined {
  return typeof hash === 'string' ? Buffer.from(hash, 'hex') : undefined
}
