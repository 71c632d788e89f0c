/** Chooses how the downloads of a request are counted. They name who downloads only while an administrator has switched that on. */

import type { Principal } from '../../contract/records/principal.js'
import type { HttpRequest } from '../../http/request.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { CountDownload } from './file-reply.js'

export type CountFor = (principal: Principal, request: HttpRequest) => CountDownload | undefined

export function counting(metadata: Pick<Metadata, 'access'>, count: CountDownload | undefined): CountFor {
  return (principal, request) => {
    if (request.isUncounted) return undefined
    if (!count || !metadata.access('safeguards', 'registry')?.downloaderDays) return count
    // Most replies are no downloads, and need not ask for the address.
    return (record, path, times) =>
      count(record, path, times, { user: principal.user?.name ?? '', address: request.remote })
  }
}
