/** Builds conda packages and the indexes of channels, and reads sharded indexes as clients do. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { decode } from '@msgpack/msgpack'
import { unpackZstd } from '../../formats/archive/zstd.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { zstd } from './packing.js'
import { tar } from './tar-writer.js'
import { zip } from './zip-writer.js'

export interface CondaDraft {
  name: string
  version?: string
  build?: string
  subdir?: string
  /** A `.tar.bz2`, which needs the program bzip2. */
  isOld?: boolean
  /** Further fields of info/index.json. */
  index?: Record<string, unknown>
  about?: Record<string, unknown>
  /** The path of the file that it installs. Default: `share/NAME.txt`. */
  installs?: string
  /** Default: the version and the build. */
  content?: string
}

export interface BuiltConda {
  file: string
  /** `SUBDIR/FILE`. */
  path: string
  bytes: Buffer
  /** The entry that a channel has for it. */
  record: Record<string, unknown>
}

export type CondaTables = Record<'packages' | 'packages.conda', Record<string, Record<string, unknown>>>

/** The package installs one file. */
export function condaOf({
  name,
  version = '1.0.0',
  build = '0',
  subdir = 'noarch',
  isOld,
  index: more,
  about = {},
  installs = `share/${name}.txt`,
  content = `${version} ${build}`,
}: CondaDraft): BuiltConda {
  const noarch = subdir === 'noarch' ? { noarch: 'generic' } : {}
  const index = { name, version, build, build_number: 0, subdir, depends: [], ...noarch, ...more }
  const installed = { name: installs, content }
  const paths = [
    {
      _path: installed.name,
      path_type: 'hardlink',
      sha256: sha256(installed.content),
      size_in_bytes: installed.content.length,
    },
  ]
  const info = Object.entries({ index, about, paths: { paths, paths_version: 1 } }).map(([part, content]) => ({
    name: `info/${part}.json`,
    content: JSON.stringify(content),
  }))
  const stem = `${name}-${version}-${build}`
  const bytes = isOld
    ? execFileSync('bzip2', { input: tar([installed, ...info]) })
    : condaZip(stem, tar(info), tar([installed]))
  const file = stem + (isOld ? '.tar.bz2' : '.conda')
  const sums = { md5: createHash('md5').update(bytes).digest('hex'), sha256: sha256(bytes), size: bytes.length }
  return { file, path: `${subdir}/${file}`, bytes, record: { ...index, ...sums } }
}

/** The information comes last, as conda's own tools write it. */
export function condaZip(stem: string, info: Buffer, files = tar([])): Buffer {
  return zip([
    { name: 'metadata.json', content: '{"conda_pkg_format_version": 2}', stored: true },
    { name: `pkg-${stem}.tar.zst`, content: zstd(files), stored: true },
    { name: `info-${stem}.tar.zst`, content: zstd(info), stored: true },
  ])
}

export function repodataOf(packages: readonly Pick<BuiltConda, 'file' | 'record'>[], more: object = {}): Buffer {
  const table = (ending: string) =>
    Object.fromEntries(packages.flatMap(({ file, record }) => (file.endsWith(ending) ? [[file, record]] : [])))
  return Buffer.from(
    JSON.stringify({ info: {}, packages: table('.bz2'), 'packages.conda': table('.conda'), ...more }, undefined, 1),
  )
}

export function filesOf(tables: CondaTables): string[] {
  return Object.keys({ ...tables.packages, ...tables['packages.conda'] }).sort()
}

type GetInChannel = (path: string) => Promise<Response>

export async function unpackedBody(reply: Response): Promise<Buffer> {
  const body = Buffer.from(await reply.arrayBuffer())
  assert.equal(reply.status, 200, body.toString())
  return Buffer.from(await unpackZstd(body, 4 * 1024 * 1024))
}

/** The path of each package's shard. */
export async function shardPaths(get: GetInChannel, subdir: string): Promise<Record<string, string>> {
  const index = decode(await unpackedBody(await get(`/${subdir}/repodata_shards.msgpack.zst`)))
  const { shards } = index as { shards: Record<string, Uint8Array> }
  return Object.fromEntries(
    Object.entries(shards).map(([name, digest]) => [
      name,
      `/${subdir}/shards/${Buffer.from(digest).toString('hex')}.msgpack.zst`,
    ]),
  )
}

/** Reads all three indexes of a subdir. Asserts that they have the same records, and that each shard is named by its SHA-256. */
export async function listedIn(get: GetInChannel, subdir: string): Promise<CondaTables> {
  const sharded: CondaTables = { packages: {}, 'packages.conda': {} }
  for (const path of Object.values(await shardPaths(get, subdir))) {
    const reply = await get(path)
    assert.ok(path.includes(sha256(Buffer.from(await reply.clone().arrayBuffer()))), path)
    const shard = decode(await unpackedBody(reply)) as CondaTables
    for (const table of ['packages', 'packages.conda'] as const)
      for (const [file, record] of Object.entries(shard[table])) {
        for (const hash of ['md5', 'sha256']) record[hash] &&= Buffer.from(record[hash] as Uint8Array).toString('hex')
        sharded[table][file] = record
      }
  }
  const whole = { info: { subdir }, ...sharded, removed: [], repodata_version: 1 }
  assert.deepEqual(await (await get(`/${subdir}/repodata.json`)).json(), whole)
  assert.deepEqual(JSON.parse(String(await unpackedBody(await get(`/${subdir}/repodata.json.zst`)))), whole)
  return sharded
}
