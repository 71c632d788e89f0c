/** REST endpoint that tells which machines have a file. It needs a log-in even for public files, because it names nodes. */

import type { Digest } from '../../protocol/contract/records/files.js'
import { accessRefused } from '../../protocol/registry/access/refusal.js'
import { requireFile } from '../../protocol/registry/access/visible-files.js'
import { endpoint } from '../../protocol/rest/api/endpoint.js'
import type { ReadOptions } from '../../protocol/rest/api/read-options.js'
import { copiesShape } from '../../protocol/rest/shapes/copies.js'
import type { BlobCopies } from './copies.js'

export interface CopiesOptions extends Pick<ReadOptions, 'gate' | 'open'> {
  copiesOf: (digest: Digest) => Promise<BlobCopies>
}

export function copiesEndpoint({ gate, open, copiesOf }: CopiesOptions) {
  return endpoint({
    name: 'copies.get',
    method: 'GET',
    path: '/api/v1/repositories/{key}/copies/{path*}',
    summary: 'Which machines have a file: the primary, and the nodes that answer within 3 seconds',
    access: { repository: 'look' },
    reply: copiesShape,
    handle: async ({ repository, principal, params: { path } }) => {
      if (!principal.user) throw accessRefused(gate, principal, 'Only a user can do this')
      const { digest } = await requireFile(open(repository, principal), path)
      const { primary, nodes, silent } = await copiesOf(digest)
      return { primary, nodes: nodes.map(({ name, site }) => ({ name, site: site ?? null })), silent }
    },
  })
}
