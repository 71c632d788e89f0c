/** The console's pages for readers, from the records of this node. */
import { openReadingSite } from '../../admin/reading-site.js'
import { formats } from '../../formats/index.js'
import { isConsolePath, withPrefixedLinks } from '../../protocol/http/path.js'
import type { HttpRequest } from '../../protocol/http/request.js'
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
export async function nodePages({
  name,
  state,
  gate,
  api,
  replica,
  outdated,
}: NodePagesParts): Promise<(request: HttpRequest, isLost?: boolean) => ReturnType<AppHandler>> {
  const site = await openReadingSite({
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
  })
  return (request, isLost = false) =>
    isLost || isConsolePath(request.path)
      ? site(request)?.then((reply) => withPrefixedLinks(request, reply))
      : undefined
}
