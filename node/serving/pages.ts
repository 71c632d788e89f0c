/** The console's pages for readers, from the records of this node. Their code is loaded with the first visit, which most nodes never get. */
import type { ReadingSite, ReadingSiteSource } from '../../admin/reading-site.js'
import { formats } from '../../formats/index.js'
import { isConsolePath, withPrefixedLinks } from '../../protocol/http/path.js'
import { type HttpRequest, isRead } from '../../protocol/http/request.js'
import type { AppHandler } from '../../protocol/process/app/app.js'
import type { Gate } from '../../protocol/registry/access/gate.js'
import type { Api } from '../../protocol/rest/api/serve.js'
import { isManualPath } from '../../protocol/runtime/manual.js'
import type { OutdatedGuard } from '../outdated/guard.js'
import type { Replica } from '../replica/replica.js'

export interface NodePagesParts {
  name: string
  state: Replica['state']
  gate: Gate
  api: Api
  replica: Replica
  outdated: Pick<OutdatedGuard, 'require' | 'refuse'>
}

/** `isLost`: nothing else at this node has the address. */
export function nodePages({
  name,
  state,
  gate,
  api,
  replica,
  outdated,
}: NodePagesParts): (request: HttpRequest, isLost?: boolean) => ReturnType<AppHandler> {
  const source: ReadingSiteSource = {
    rest: api,
    gate,
    metadata: state,
    formats,
    nowMs: () => replica.nowMs,
    node: () => ({
      name,
      ageMs: replica.isTimeKnown && replica.isComplete ? replica.ageMs : undefined,
      isBorrowing: replica.isBorrowing,
    }),
    authenticate: async (request) => {
      // The manual is shown at once, also to a visitor who cannot be identified.
      if (isManualPath(request.path)) outdated.refuse({})
      else await outdated.require({}, request.signal)
      const credentials = request.headers.get('authorization')
      return credentials === undefined ? gate.anonymous : gate.authenticate(credentials, request.remote)
    },
  }
  let site: Promise<ReadingSite> | undefined
  const show = async (request: HttpRequest) => {
    site ??= import('../../admin/reading-site.js').then(({ openReadingSite }) => openReadingSite(source))
    return withPrefixedLinks(request, await (await site)(request))
  }
  return (request, isLost = false) =>
    isRead(request) && (isLost || isConsolePath(request.path)) ? show(request) : undefined
}
