/** The full index of a subdir, plain, with gzip or with zstd. It is streamed from compressed pieces, which are kept for each group of packages. */
import { decode, encode } from '@msgpack/msgpack'
import { gzipHeaders, identityHeaders, wantsGzip } from '../../protocol/http/compress.js'
import { gather } from '../../protocol/http/gather.js'
import type { Reply } from '../../protocol/http/reply.js'
import { SHELVES } from '../../protocol/registry/kinds/remote/stored-section.js'
import { joinedChunks } from '../../protocol/runtime/chunks.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { asOneMember, packGzipPiece } from '../archive/join-gzip.js'
import { asOneFrame, packZstd, unpackOwnZstd } from '../archive/pack-zstd.js'
import type { JsonObject } from '../text/json.js'
import {
  groupsOf,
  indexHeaders,
  infoOf,
  outlineOf,
  type PackageGroup,
  type SubdirCall,
  versionsOfEach,
} from './channel.js'
import { ALL_TABLES, buildsIn, byTable, type CondaTable, rowOf, TABLES } from './entry.js'

/** Text, or some members of a table in compressed form. */
type RepodataPiece = string | Uint8Array
/** The compressed pieces of a group, for each table. */
type GroupPieces = Uint8Array[][]

const PIECE_CHARACTERS = 256 * 1024
/** Each chunk of a reply costs a write here, and a call of the decoder at the client. */
const CHUNK_BYTES = 48 * 1024
/** This much is rendered before the reply begins, so that a small index has a length, and most failures have a status. */
const AHEAD_BYTES = 64 * 1024

export async function readRepodata(call: SubdirCall<{ index: string }>): Promise<Reply> {
  const outline = await outlineOf(call)
  const groups = await groupsOf(call, outline)
  const headers = indexHeaders(call, `W/"${sha256(groups.map(({ key }) => key).join() + (outline.about ?? ''))}"`)
  const pieces = (read: typeof zstdPieces) => piecesOf(infoOf(call, outline), groups, (group) => read(call, group))
  // micromamba asks in this way whether the index exists, and then reads shards. An index with all groups is too large to have a length.
  const replyOf = call.request.method === 'HEAD' && groups.length === SHELVES ? unrenderedReply : begunReply
  if (call.params.index.endsWith('.zst')) return replyOf(headers, asOneFrame(pieces(zstdPieces)))
  headers['content-type'] = 'application/json'
  return wantsGzip(call.request)
    ? replyOf(gzipHeaders(headers), asOneMember(pieces(gzipPieces)))
    : replyOf(identityHeaders(headers), asText(pieces(zstdPieces)))
}

async function unrenderedReply(headers: Reply['headers'], body: AsyncIterable<Uint8Array>): Promise<Reply> {
  return { status: 200, headers, body }
}

async function begunReply(headers: Reply['headers'], body: AsyncIterable<Uint8Array>): Promise<Reply> {
  const gathered = await gather(joinedChunks(body, CHUNK_BYTES), AHEAD_BYTES)
  return { status: 200, headers, body: 'whole' in gathered ? gathered.whole : gathered.stream }
}

async function* piecesOf(
  info: JsonObject,
  groups: readonly PackageGroup[],
  read: (group: PackageGroup) => Promise<GroupPieces>,
): AsyncGenerator<RepodataPiece, void, undefined> {
  const withV3 = new Set<PackageGroup>()
  async function* table(name: string, place: number, some: Iterable<PackageGroup>): AsyncGenerator<RepodataPiece> {
    yield `"${name}":{`
    let count = 0
    for (const group of some) {
      const tables = await read(group)
      if (tables.slice(TABLES.length).some((pieces) => pieces.length > 0)) withV3.add(group)
      for (const piece of tables[place] ?? []) {
        if (pace.isDue) await pace.rest()
        if (count++ > 0) yield ','
        yield piece
      }
    }
    yield '}'
  }
  yield `{"info":${JSON.stringify(info)},`
  for (const [place, name] of TABLES.entries()) {
    yield* table(name, place, groups)
    yield ','
  }
  if (withV3.size > 0) {
    yield '"v3":{'
    yield* table('tar.bz2', ALL_TABLES.indexOf('v3/tar.bz2'), withV3)
    yield ','
    yield* table('conda', ALL_TABLES.indexOf('v3/conda'), withV3)
    yield '},'
  }
  yield '"removed":[],"repodata_version":1}'
}

function zstdPieces(call: SubdirCall, group: PackageGroup): Promise<GroupPieces> {
  return cached(call, `zstd ${group.key}`, () => renderGroup(group, call.params.subdir))
}

function gzipPieces(call: SubdirCall, group: PackageGroup): Promise<GroupPieces> {
  return cached(call, `gzip ${group.key}`, async () => {
    const tables = await zstdPieces(call, group)
    for (const pieces of tables)
      for (const [at, frame] of pieces.entries()) pieces[at] = await packGzipPiece(await unpackOwnZstd(frame))
    return tables
  })
}

async function cached(call: SubdirCall, key: string, render: () => Promise<GroupPieces>): Promise<GroupPieces> {
  return decode(await call.piece(key, async () => encode(await render()), { isBulk: true })) as GroupPieces
}

async function renderGroup(group: PackageGroup, subdir: string): Promise<GroupPieces> {
  const [frames, texts] = [byTable((): Uint8Array[] => []), byTable(() => '')]
  const pack = async (table: CondaTable): Promise<void> => {
    if (texts[table] !== '') frames[table].push(await packZstd(Buffer.from(texts[table])))
    texts[table] = ''
  }
  for await (const [, versions] of versionsOfEach(await group.packages()))
    for (const build of buildsIn(versions, subdir)) {
      if (pace.isDue) await pace.rest()
      const { table, key } = rowOf(build)
      texts[table] += `${texts[table] && ','}"${key}":${JSON.stringify(build.record)}`
      if (texts[table].length >= PIECE_CHARACTERS) await pack(table)
    }
  for (const table of ALL_TABLES) await pack(table)
  return ALL_TABLES.map((table) => frames[table])
}

async function* asText(pieces: AsyncIterable<RepodataPiece>): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const piece of pieces) yield typeof piece === 'string' ? Buffer.from(piece) : await unpackOwnZstd(piece)
}
