/**
 * The sharded index (CEP 16): the SHA-256 of each package's shard, and the shards by these digests. Shards are rendered when they are
 * requested. The digests of an upstream's shards were computed when its index was read, so only filtered and own packages cost anything.
 */

import type { Outline } from '../../protocol/format/sections.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { lru } from '../../protocol/runtime/lru.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import {
  groupsOf,
  indexHeaders,
  infoOf,
  outlineOf,
  type PackageGroup,
  pieceOfOutline,
  type SubdirCall,
  versionsOfEach,
} from './channel.js'
import { buildsIn } from './entry.js'
import { encodeDigests, nameOfDigest, packShard, packShardIndex } from './shard.js'

/** The packages of the shards that this process has listed, also in earlier indexes, by the beginning of their digests. */
const listedNames = lru<string>(300_000)

export async function readShardIndex(call: SubdirCall): Promise<Reply> {
  const outline = await outlineOf(call)
  const render = async () => packShardIndex(infoOf(call, outline), await listShards(call, outline))
  const body = await pieceOfOutline(call, outline, 'index', render)
  return { status: 200, headers: indexHeaders(call, `"${sha256(body)}"`), body }
}

/**
 * A missing shard ends a client's run. So a client whose index has become outdated gets the package as it is now. The bytes also differ
 * from their digest if the primary has another version of the compressor. conda and pixi use the digest only as a name, and do not verify it.
 */
export async function readShard(call: SubdirCall<{ shard: string }>): Promise<Reply> {
  const { subdir, shard } = call.params
  const [digest = ''] = shard.split('.')
  const outline = await outlineOf(call)
  // The client may have its index from another machine.
  const name =
    listedName(digest) ?? (await listShards(call, outline)).map((part) => nameOfDigest(part, digest)).find(Boolean)
  const found = name !== undefined && call.may('read', name) ? outline.package(name) : undefined
  if (!found)
    throw new RegistryError('missing', `There is no such shard in ${call.repository.key}; read its index again`)
  const render = async () => packShard(buildsIn(await found.versions(), subdir))
  const body = await call.piece(`shard ${subdir} ${name} ${found.stamp}`, render)
  const control = sha256(body) === digest ? 'public, max-age=31536000, immutable' : 'no-store'
  return { status: 200, headers: { 'content-type': 'application/zstd', 'cache-control': control }, body }
}

/** The package of a shard that this process has listed. */
export function listedName(digest: string): string | undefined {
  return listedNames.get(keyOf(digest))
}

/** The part of the index for each group. */
async function listShards(call: SubdirCall, outline: Outline): Promise<Buffer[]> {
  const parts: Buffer[] = []
  for (const group of await groupsOf(call, outline)) {
    if (pace.isDue) await pace.rest()
    const part = await call.piece(`digests ${group.key}`, () => renderDigests(group, call.params.subdir))
    parts.push(Buffer.from(part.buffer, part.byteOffset, part.length))
  }
  return parts
}

async function renderDigests(group: PackageGroup, subdir: string): Promise<Buffer> {
  const packages = await group.packages()
  const digests = new Map(packages.map(([name, { offer }]) => [name, offer?.digest ?? '']))
  for await (const [name, versions] of versionsOfEach(packages.filter(([, { offer }]) => !offer))) {
    const [first] = buildsIn(versions, subdir)
    if (first) digests.set(name, sha256(await packShard(buildsIn(versions, subdir))))
    else digests.delete(name)
  }
  for (const [name, digest] of digests) listedNames.set(keyOf(digest), name)
  return encodeDigests(digests)
}

/** The first 96 bits, in a string that does not keep the whole digest in memory. */
function keyOf(digest: string): string {
  return Buffer.from(digest, 'hex').toString('latin1', 0, 12)
}
