/** Forwards to the primary the requests that only it can answer, and keeps the files that are pushed on that way. */

import { join } from 'node:path'
import type { Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { errorFields } from '../../protocol/process/observe/log.js'
import type { Cache } from '../../protocol/stores/cache/cache.js'
import { spareRoom } from '../../protocol/stores/cache/spare-room.js'
import type { NodeAccessParts } from '../access/feature.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { LinkParts } from '../link/feature.js'
import type { Replica } from '../replica/replica.js'
import { forward } from './forward.js'
import { Pushes } from './pushes.js'

interface PushesNeeds extends NodeProcessParts, LinkParts, NodeAccessParts {
  cache: Cache
  replica: Replica
}

export interface PushesParts {
  pushes: Pushes
  /** Forwards the request to the primary. `changesNothing`: the reply need not wait until this node has applied a change. */
  forwarding: (request: HttpRequest, changesNothing?: boolean) => Promise<Reply>
}

const EXPIRE_MS = 600_000

export const pushesFeature = nodeFeature({
  open: async (parts: PushesNeeds): Promise<PushesParts> => {
    const { program, link, relayed, replica, later } = parts
    const pushes = await openPushes(parts)
    const forwarding = (request: HttpRequest, changesNothing = false) =>
      forward(program.buildStep?.mark(request) ?? request, {
        link,
        pushes,
        // A node that cannot store the change does not answer the next read from its own records.
        reached: async (position, timeoutMs) =>
          changesNothing ||
          (replica.refusal !== undefined && later('gaps').isInLog) ||
          replica.reached(position, timeoutMs),
        onDownload: (bytes) => {
          relayed.fromPrimary += bytes
        },
      })
    return { pushes, forwarding }
  },
})

async function openPushes({
  settings: { data },
  cache,
  replica,
  holds,
  log,
  life,
  later,
}: PushesNeeds): Promise<Pushes> {
  const pushes = new Pushes({
    folder: join(data, 'pushes'),
    cache,
    spare: () => spareRoom(data),
    recorded: async (digest) => {
      for (const { scope, path } of await replica.holders(digest)) {
        const [repository, file] = [replica.state.scope(scope), await replica.state.file(scope, path)]
        if (
          repository &&
          holds(repository) &&
          file?.digest === digest &&
          (await later('registry').passes(scope, digest))
        )
          return { file, scope }
      }
      return undefined
    },
    fetchSoon: (file, scope) => later('prefetch').fetchSoon(file, scope),
    nowMs: () => performance.now(),
    onError: (error) => log.warn(errorFields(error), 'a pushed file was not kept; it is fetched when a client asks'),
  })
  await pushes.start()
  life.onClose(() => pushes.close())
  life.regularly(() => pushes.expire(), EXPIRE_MS, 'abandoned uploads were not removed')
  return pushes
}
