/**
 * The lists in Ruby's own format of a virtual repository over upstreams, which `gem update`, `outdated` and `fetch` read. As everywhere, a
 * gem that was published here, or that an earlier upstream has, hides those of the same name.
 */
import { createHash } from 'node:crypto'
import { pipeline, Readable } from 'node:stream'
import { createGzip } from 'node:zlib'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { unpackList } from '../../protocol/registry/kinds/unpack-list.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { lru } from '../../protocol/runtime/lru.js'
import { HEAD_BYTES, headOfList, joinSpecs, type SpecList } from './joined-specs.js'
import { namesIn } from './recorded-list.js'

export interface FoundList {
  /** Where it was found. */
  of: Repository
  bytes: Bytes
  /** SHA-256 */
  digest: string
}

const PACKED_LIMIT = 256 * 1024 * 1024
/** The list of all public gems changes every minute, and takes seconds to join. */
const KEPT_MS = 60_000
const known = lru<Promise<Buffer>>(10, KEPT_MS)

/** `lists`: of the upstreams, the last one first, and of the repository itself. */
export async function joinedSpecs({ repository }: RouteCall<unknown>, lists: readonly FoundList[]): Promise<Buffer> {
  const hosted = new Set<string>()
  for (const member of repository.virtual?.members ?? [])
    if (member.record.type === 'local') for await (const name of namesIn(member)) hosted.add(name)
  const rules = [repository, ...(repository.virtual?.members ?? [])].map(({ record }) => record.rules)
  const key = createHash('sha256')
    .update(JSON.stringify([repository.key, lists.map(({ digest }) => digest), [...hosted], rules]))
    .digest('hex')
  const joining = known.get(key) ?? join(repository, lists, hosted)
  known.set(key, joining)
  joining.catch(() => known.delete(key))
  return joining
}

async function join(repository: Repository, lists: readonly FoundList[], hosted: ReadonlySet<string>): Promise<Buffer> {
  const upstreams = lists.filter(({ of }) => of !== repository).toReversed()
  const own = lists.filter(({ of }) => of === repository)
  const earlier = new Set<string>()
  const parts: SpecList[] = []
  for (const { of, bytes } of upstreams) {
    const taken = await takenFrom(of, repository, hosted)
    const names = new Set<string>()
    parts.push({
      length: await lengthOf(bytes),
      body: unpackList('.gz', bytes),
      hides: (name) => {
        names.add(name)
        return taken(name) || earlier.has(name)
      },
      end: () => {
        for (const name of names) earlier.add(name)
      },
    })
  }
  for (const { bytes } of own)
    parts.push({ length: await lengthOf(bytes), body: unpackList('.gz', bytes), hides: () => false })
  const packing = createGzip()
  pipeline(Readable.from(joinSpecs(parts), { objectMode: false }), packing, () => undefined)
  return collect(packing as AsyncIterable<Uint8Array>, PACKED_LIMIT)
}

/** Names that a member may not provide. Where names are merged, it may. */
async function takenFrom(
  member: Repository,
  repository: Repository,
  hosted: ReadonlySet<string>,
): Promise<(name: string) => boolean> {
  const taken = new Set<string>()
  for (const name of hosted)
    if (!(await repository.virtual?.answering(name))?.some((one) => one === member)) taken.add(name)
  return (name) => taken.has(name) || member.screen?.reserves(name) === true
}

async function lengthOf(bytes: Bytes): Promise<number> {
  let head = Buffer.alloc(0)
  for await (const chunk of unpackList('.gz', bytes)) {
    head = Buffer.concat([head, chunk])
    if (head.length >= HEAD_BYTES) break
  }
  return headOfList(head).length
}
