/**
 * Locks, with which people reserve files that cannot be merged. A lock holds for all branches. It is recorded as a version without files of
 * the package `[FOLDER/]locks`, named by the hash of the locked path, so nodes, leases and backups need to know nothing about locks.
 */
import { z } from 'zod'
import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { readJson, validate } from '../../protocol/http/body.js'
import type { Reply } from '../../protocol/http/reply.js'
import { accountKey } from '../../protocol/registry/access/ownership.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { checkPath } from '../generic/path.js'
import { lfsReply } from '../text/lfs-batch.js'

type LocksCall = RouteCall<{ locks: string }>

/** A lock as clients get it. */
interface LfsLock {
  id: string
  path: string
  locked_at: string
  owner: { name: string }
}

const MOST_LOCKS = 10_000
const PAGE = 1000
const BODY_BYTES = 16 * 1024

/** `account` tells the owner from a later user of the same name. */
const lockEntry = z.object({ path: z.string(), owner: z.string(), account: z.string() })
const lockRequest = z.object({
  path: z.string().regex(/^[^\p{Cc}\p{Cs}]{1,1024}$/u, 'It must have 1 to 1,024 characters, and no control character'),
})
const unlockRequest = z.object({ force: z.boolean().nullish() })
const pageRequest = z.object({ cursor: z.string().nullish(), limit: z.int().nonnegative().nullish() })

export async function createLock(call: LocksCall): Promise<Reply> {
  const { principal, repository, params } = call
  const target = call.target()
  if (!principal.user && !principal.token) throw new RegistryError('unauthenticated', 'A lock needs an owner; log in')
  checkPath(params.locks)
  const { path } = await readJson(call.request, lockRequest, BODY_BYTES)
  const meta = JSON.stringify({ path, owner: principal.name, account: accountKey(principal) })
  const manifest = { package: params.locks, version: versionFor(path), files: [], meta, publishedAt: target.now() }
  let existing: Manifest | undefined
  await changePackage(call, params.locks, async (before) => {
    existing = await repository.version(params.locks, manifest.version)
    if (existing) return undefined
    if ((before.package?.versions ?? 0) >= MOST_LOCKS)
      throw new RegistryError('conflict', `There are ${MOST_LOCKS} locks, which is the limit; unlock some files`)
    return { steps: [{ kind: 'publish', manifest }] }
  })
  const lock = lockIn(existing ?? manifest)
  return existing ? lfsReply({ lock, message: lockedBy(lock) }, 409) : lfsReply({ lock }, 201)
}

/** Breaking somebody else's lock takes the right to delete. */
export async function unlock(call: RouteCall<{ locks: string; id: string }>): Promise<Reply> {
  const { locks, id } = call.params
  const { force } = await readJson(call.request, unlockRequest, BODY_BYTES)
  let lock: LfsLock | undefined
  await changePackage(call, locks, async () => {
    const record = await findLock(call, { id })
    if (!record) throw new RegistryError('missing', 'There is no lock with this id')
    lock = lockIn(record)
    if (!isOwn(call, record)) {
      if (!force) throw new RegistryError('forbidden', `${lockedBy(lock)}; --force breaks the lock`)
      call.requireAccess('delete', locks)
    }
    return { steps: [{ kind: 'remove', package: locks, version: record.version }] }
  })
  return lfsReply({ lock })
}

export async function listLocks(call: LocksCall): Promise<Reply> {
  // The client asks `lfs.url` for this list, and `lfs.pushurl` for everything else about locks.
  if (call.repository.record.type === 'remote')
    throw new RegistryError(
      'unsupported',
      'A mirror does not know the locks. With lfs.pushurl set to the Git server, list them with `git lfs locks --verify`, and release one with `git lfs unlock --id ID`',
    )
  const { path = '', id = '', cursor, limit = 0 } = Object.fromEntries(new URLSearchParams(call.request.query))
  if (path || id) {
    const found = await findLock(call, { path, id })
    return lfsReply({ locks: found ? [lockIn(found)] : [] })
  }
  const { records, next } = await pageOf(call, validate({ cursor, limit: Number(limit) }, pageRequest, 'query'))
  return lfsReply({ locks: records.map(lockIn), next_cursor: next })
}

/** The client refuses to push changes to the files in `theirs`. */
export async function verifyLocks(call: LocksCall): Promise<Reply> {
  // A repository that takes no pushes must not claim that nothing is locked.
  call.target()
  const { records, next } = await pageOf(call, await readJson(call.request, pageRequest, BODY_BYTES))
  const locks = (areOwn: boolean) => records.filter((record) => isOwn(call, record) === areOwn).map(lockIn)
  return lfsReply({ ours: locks(true), theirs: locks(false), next_cursor: next })
}

async function findLock({ repository, params }: LocksCall, { path = '', id = '' }): Promise<Manifest | undefined> {
  const version = path ? versionFor(path) : /^[0-9a-f]{20}/.exec(id)?.[0]
  const record = version === undefined ? undefined : await repository.version(params.locks, version)
  return record && (!id || lockIn(record).id === id) ? record : undefined
}

/** Pages are in the order of versions, so that a lock is not skipped when others come or go between two requests. */
async function pageOf(
  { repository, params }: LocksCall,
  { cursor, limit }: z.output<typeof pageRequest>,
): Promise<{ records: Manifest[]; next: string | undefined }> {
  const rest: Manifest[] = []
  for await (const record of repository.versions(params.locks)) {
    if (record.version >= (cursor ?? '')) rest.push(record)
    if (pace.isDue) await pace.rest()
  }
  const records = rest.sort((a, b) => (a.version < b.version ? -1 : 1)).splice(0, Math.min(limit || PAGE, PAGE))
  return { records, next: rest[0]?.version }
}

function versionFor(path: string): string {
  return sha256(path).slice(0, 20)
}

/** The id contains the time, so that a late request cannot release the next lock on the same path. */
function lockIn({ version, meta, publishedAt }: Manifest): LfsLock {
  const { path, owner } = lockEntry.parse(jsonIn(meta))
  const id = version + Date.parse(publishedAt).toString(16)
  return { id, path, locked_at: `${publishedAt.slice(0, 19)}Z`, owner: { name: owner } }
}

function isOwn({ principal }: LocksCall, { meta }: Manifest): boolean {
  return lockEntry.parse(jsonIn(meta)).account === accountKey(principal)
}

function lockedBy({ path, owner }: LfsLock): string {
  return `${path} is locked by ${owner.name}`
}
