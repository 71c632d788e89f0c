/** Composes the part of a node that keeps what is pushed through it. */
import { join } from 'node:path'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { errorFields, type Logger } from '../../protocol/process/observe/log.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import type { Cache } from '../../protocol/stores/cache/cache.js'
import { spareRoom } from '../../protocol/stores/cache/spare-room.js'
import type { Replica } from '../replica/replica.js'
import { Pushes, type PushesOptions } from './pushes.js'

export interface PushesParts extends Pick<PushesOptions, 'fetchSoon'> {
  cache: Cache
  replica: Pick<Replica, 'holders' | 'state'>
  /** True if this node holds the repository. */
  holds: (record: RepositoryRecord) => boolean
  /** True if the rules of the scope let nodes have the blob. */
  passes: (scope: string, digest: Digest) => Promise<boolean>
  log: Logger
  life: Lifetime
}

const EXPIRE_MS = 600_000

export async function openPushes(data: string, parts: PushesParts): Promise<Pushes> {
  const { cache, replica, holds, passes, fetchSoon, log, life } = parts
  const pushes = new Pushes({
    folder: join(data, 'pushes'),
    cache,
    spare: () => spareRoom(data),
    recorded: async (digest) => {
      for (const { scope, path } of await replica.holders(digest)) {
        const [repository, file] = [replica.state.scope(scope), await replica.state.file(scope, path)]
        if (repository && holds(repository) && file?.digest === digest && (await passes(scope, digest)))
          return { file, scope }
      }
      return undefined
    },
    fetchSoon,
    nowMs: () => performance.now(),
    onError: (error) => log.warn(errorFields(error), 'a pushed file was not kept; it is fetched when a client asks'),
  })
  await pushes.start()
  life.onClose(() => pushes.close())
  life.regularly(() => pushes.expire(), EXPIRE_MS, 'abandoned uploads were not removed')
  return pushes
}
