/** Archives that an upstream only points to, and that a forge at another host packs on request (`UpstreamProtocol.mayBeGenerated`). */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { UpstreamReply } from './client.js'
import type { UpstreamRequests } from './requests.js'

export function isAtForge(
  requests: Pick<UpstreamRequests, 'formatOf' | 'baseOf'>,
  repository: RepositoryRecord,
  path: string,
  url: URL,
): boolean {
  const { upstream } = requests.formatOf(repository)
  return upstream?.mayBeGenerated?.(path) === true && url.origin !== requests.baseOf(repository).origin
}

/** Forges answer 404 for private projects, too. The upstream lists the file, so clients must not be told that it does not exist. */
export function forgeRefusal({ key }: RepositoryRecord, path: string, { url, status }: UpstreamReply): RegistryError {
  return new RegistryError(
    'upstream',
    `The upstream of ${key} has ${path} at ${url.host}, which answered ${status}. ` +
      'If that host needs a token, an administrator can add one to upstream_other_auth',
    { code: 'forge_refused' },
  )
}
