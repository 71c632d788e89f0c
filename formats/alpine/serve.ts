/** Serves packages, indexes, keys and listings of folders. */

import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { listing } from '../generic/listing.js'
import { sendIndex } from '../generic/waiting.js'
import { isKeyFile, KEY_NAMES } from './keys.js'
import { EMPTY_INDEX, isIndexOfBranch } from './name.js'
import { noarchPath } from './noarch.js'

const KEY_NAMES_BYTES = 4096
/** apk sends five requests for one file. */
const REDIRECTS = { most: 4, waitMs: 45_000 }

export async function get(call: RouteCall<{ path: string }>): Promise<Reply> {
  const { path } = call.params
  if (path === '' || path.endsWith('/')) return listing(call)
  return (await call.send(path)) ?? (await getNoarch(call, path)) ?? missing(call, path)
}

async function getNoarch(call: RouteCall<unknown>, asked: string): Promise<Reply | undefined> {
  const path = await noarchPath(call.repository, asked, (one) => call.may('read', one))
  const file = path === undefined ? undefined : await call.repository.file(path)
  // Unlike `send`, `file` makes no reply that is repeated for everybody who may read the requested path.
  return file && call.file(file)
}

export async function getIndex(call: RouteCall<unknown>, path: string): Promise<Reply> {
  return (
    (await sendIndex(call, path, REDIRECTS, () => ({ 'cache-control': 'no-cache' }))) ??
    (await getEmptyIndex(call, path)) ??
    missing(call, path)
  )
}

/** apk fails for a repository without an index. Other folders than branches, and branches that an upstream lacks, are probably mistakes. */
async function getEmptyIndex({ repository }: RouteCall<unknown>, path: string): Promise<Reply | undefined> {
  if (repository.record.type === 'remote' || repository.virtual?.hasRemoteMember || !isIndexOfBranch(path))
    return undefined
  const file = await repository.file(EMPTY_INDEX)
  if (!file) return undefined
  const body = await collect((await repository.open(file)).read(), file.size)
  // The reply has no date, because the branch's first index may have the same one.
  return { status: 200, headers: { 'content-type': 'application/gzip', 'cache-control': 'no-cache' }, body }
}

/** Gitea's address, for `curl -JO`. */
export async function getNewestKey(call: RouteCall<unknown>): Promise<Reply> {
  const { repository } = call
  const names = (await repository.file(KEY_NAMES)) ?? missing(call, 'key')
  const [name] = (await collect((await repository.open(names)).read(), KEY_NAMES_BYTES)).toString().split('\n')
  const path = `keys/${name}`
  const reply = isKeyFile(path) ? await getIndex(call, path) : missing(call, 'key')
  return { ...reply, headers: { ...reply.headers, 'content-disposition': `attachment; filename="${name}"` } }
}

export function missing({ repository }: RouteCall<unknown>, path: string): never {
  throw new RegistryError('missing', `There is no ${path} in ${repository.key}`)
}
