/** The REST endpoint that copies and moves versions. Artifactory's calls for that, and for promoting a build, become calls of it. */
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { transferRequest, transferShape } from '../../../protocol/rest/shapes/transfer.js'
import { someOf } from '../../../protocol/runtime/some-of.js'
import type { OpenReleases } from './open.js'

export function transferEndpoint({ releases }: { releases: OpenReleases }) {
  return endpoint({
    name: 'transfers.create',
    method: 'POST',
    path: `${API}/transfers`,
    summary:
      'Copies or moves the versions that some files belong to, all of them or none. Into the next stage, they are promoted',
    access: 'authenticated',
    body: transferRequest,
    reply: transferShape,
    handle: async ({ body, principal, note }) => {
      const { from, to, dry_run, comment } = body
      const files = someOf(body.files.map(({ path }) => path)).slice(0, 500)
      Object.assign(note, { verb: body.move ? 'move' : 'copy', files, from, to, dry_run, ...(comment && { comment }) })
      const done = await (await releases.load()).transfers.transfer(body, principal)
      if (done.release !== null) note.release = done.release
      return done
    },
  })
}
