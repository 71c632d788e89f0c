/** The REST endpoint for the SBOM of a release. */

import { z } from 'zod'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { sbomFormatQuery } from '../../protection/sbom/sbom.endpoints.js'
import type { ReleaseSbomParts } from './sbom.js'

export function releaseSbomEndpoint(parts: ReleaseSbomParts) {
  return endpoint({
    name: 'sbom.of_release',
    method: 'GET',
    path: `${API}/releases/{name}/sbom`,
    summary: 'The SBOM of a release: its versions, and the packages in its images',
    access: 'authenticated',
    query: z.strictObject({ format: sbomFormatQuery }),
    reply: 'raw',
    handle: async (call) =>
      (await import('./sbom.js')).releaseSbomReply(parts, call, call.params.name, call.query.format),
  })
}
