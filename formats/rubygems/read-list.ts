/**
 * GET of a list of all gems. A virtual repository with upstreams sends their lists, which may have 200,000 lines, followed by its own:
 * Bundler lets later lines about a gem replace earlier ones. The lists that `gem` reads are joined, too (all-specs.ts). A node that is cut
 * off makes a list that it lacks from its records.
 */
import { createHash } from 'node:crypto'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { type Reply, slice } from '../../protocol/http/reply.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { lru } from '../../protocol/runtime/lru.js'
import { type FoundList, joinedSpecs } from './all-specs.js'
import { digestHeaders } from './info.js'
import { isText } from './lists.js'
import { recordedList } from './recorded-list.js'
import { unindexedList } from './unindexed.js'

/** The lines before '---' are about the list itself. */
const MAX_HEAD = 1024
const BEGIN = '---\n'
/** Digest headers of joined lists, by the digests of their parts. */
const known = lru<Record<string, string>>(100)

export async function readList(call: RouteCall<unknown>): Promise<Reply> {
  const { repository, request } = call
  const path = request.path.slice(request.path.lastIndexOf('/') + 1)
  const headers = {
    // The lists change with every push.
    'cache-control': `${repository.record.public ? 'public' : 'private'}, no-cache`,
    ...(isText(path) ? { 'content-type': 'text/plain; charset=utf-8' } : {}),
  }
  const upstreams = repository.virtual?.members.filter(({ record }) => record.type === 'remote') ?? []
  if (upstreams.length > 0) {
    const inTurn = [...upstreams.toReversed(), repository]
    const found = await Promise.all(inTurn.map((one) => findList(call, one, path)))
    // Without local gems, the virtual repository's own list is that of an upstream.
    const lists = [...new Map(found.flatMap((list) => (list ? [[list.digest, list]] : []))).values()]
    if (lists.length > 0 && isText(path)) return joinedReply(call, lists, headers)
    if (lists.length > 1) return packedReply(await joinedSpecs(call, lists), headers)
  }
  try {
    const reply = await call.send(path, ({ digest, hashes: { md5 } }) => ({
      ...headers,
      ...(md5 === undefined ? {} : digestHeaders(md5, Buffer.from(digest, 'hex'))),
    }))
    if (reply) return isText(path) ? reply : withoutTime(reply)
  } catch (error) {
    return joinedReply(call, [await listStored(repository, path, error)], headers)
  }
  throw new RegistryError('missing', `There is no ${path} here yet`)
}

/**
 * `gem` asks for changes since the second in which it read a list. If the next list was made in that second, it would be told for good that
 * nothing has changed.
 */
function withoutTime(reply: Reply): Reply {
  const { 'last-modified': _, ...headers } = reply.headers
  return { ...reply, headers }
}

async function joinedReply(
  { request: { signal } }: RouteCall<unknown>,
  [first, ...others]: readonly FoundList[],
  headers: Record<string, string>,
): Promise<Reply> {
  const parts = first ? [first.bytes] : []
  for (const { bytes } of others) parts.push(await withoutHead(bytes, signal))
  const body = joinedBytes(parts)
  const key = [first, ...others].map((part) => part?.digest).join()
  const digests = known.get(key) ?? (await digestsOf(body, signal))
  known.set(key, digests)
  return { status: 200, headers: { ...headers, ...digests }, body }
}

/** undefined: an upstream does not have the list. Others go on without it. */
async function findList(
  call: RouteCall<unknown>,
  repository: Repository,
  path: string,
): Promise<FoundList | undefined> {
  try {
    const file = await repository.file(path)
    if (!file) {
      if (await hasLocalGems(repository)) throw new RegistryError('unavailable', `${repository.key} has no ${path} yet`)
      const made = isText(path) ? await unindexedList(repository, path) : undefined
      return made && listIn(repository, made)
    }
    // Counts the download: a node fetches new generations of the lists that its clients use.
    if (repository === call.repository && call.request.method === 'GET') await call.file(file)
    return { of: repository, bytes: await repository.open(file), digest: file.digest }
  } catch (error) {
    return listStored(repository, path, error)
  }
}

async function hasLocalGems({ virtual }: Repository): Promise<boolean> {
  for (const member of virtual?.members ?? [])
    if (member.record.type === 'local' && (await member.packages({ limit: 1 })).length > 0) return true
  return false
}

async function packedReply(list: Buffer, headers: Record<string, string>): Promise<Reply> {
  const digests = digestHeaders(
    createHash('md5').update(list).digest('hex'),
    createHash('sha256').update(list).digest(),
  )
  return { status: 200, headers: { ...headers, ...digests }, body: list }
}

/** Throws the error again unless the list is only temporarily unavailable and gems are stored here. */
async function listStored(repository: Repository, path: string, error: unknown): Promise<FoundList> {
  const isCutOff = error instanceof RegistryError && error.kind === 'unavailable'
  const list = isCutOff ? await recordedList(repository.held(), path) : undefined
  if (!list) throw error
  return listIn(repository, list)
}

function listIn(repository: Repository, list: Buffer): FoundList {
  return { of: repository, bytes: wholeBytes(list), digest: createHash('sha256').update(list).digest('hex') }
}

async function withoutHead(bytes: Bytes, signal: AbortSignal): Promise<Bytes> {
  let head = ''
  for await (const chunk of bytes.read({ start: 0, end: Math.min(MAX_HEAD, bytes.size) }, signal))
    head += Buffer.from(chunk).toString('latin1')
  const start = head.startsWith(BEGIN) ? 0 : head.indexOf(`\n${BEGIN}`) + 1
  return slice(bytes, head.startsWith(BEGIN, start) ? start + BEGIN.length : 0, bytes.size)
}

async function digestsOf(body: Bytes, signal: AbortSignal): Promise<Record<string, string>> {
  const [md5, sha256] = [createHash('md5'), createHash('sha256')]
  for await (const chunk of body.read(undefined, signal)) for (const hash of [md5, sha256]) hash.update(chunk)
  return digestHeaders(md5.digest('hex'), sha256.digest())
}

/** Several bodies as one, of which any range can be read. */
function joinedBytes(parts: readonly Bytes[]): Bytes {
  const size = parts.reduce((sum, part) => sum + part.size, 0)
  return {
    size,
    source: parts[0]?.source ?? 'cache',
    async *read({ start, end } = { start: 0, end: size }, signal) {
      let at = 0
      for (const part of parts) {
        const range = { start: Math.max(0, start - at), end: Math.min(part.size, end - at) }
        if (range.start < range.end) yield* part.read(range, signal)
        at += part.size
      }
    },
  }
}

function wholeBytes(whole: Uint8Array): Bytes {
  return {
    size: whole.length,
    source: 'cache',
    whole,
    async *read({ start, end } = { start: 0, end: whole.length }) {
      yield whole.subarray(start, end)
    },
  }
}
