/** REST endpoints for SBOMs: those that Cairn makes, and those that are attached to versions. */
import { z } from 'zod'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { attachedSbomShape, sbomFormat, sbomList } from '../../../protocol/rest/shapes/sbom.js'
import type { SbomCall, SbomParts } from './replies.js'

export const sbomFormatQuery = sbomFormat
  .default('cyclonedx')
  .meta({ description: 'CycloneDX 1.6 or SPDX 2.3, as JSON' })
const ofVersion = z.strictObject({
  package: z.string().min(1).max(1024),
  version: z.string().min(1).max(512).optional().meta({ description: 'Or a tag. Default: the newest version' }),
  platform: z.string().min(1).max(100).optional().meta({ description: 'One image of an index, such as linux/arm64' }),
})

export function sbomEndpoints(parts: SbomParts) {
  const load = () => import('./replies.js')
  const replies = async (call: SbomCall) => new (await load()).SbomReplies(parts, call)
  return [
    endpoint({
      name: 'sbom.of_repository',
      method: 'GET',
      path: `${API}/repositories/{key}/sbom`,
      summary: 'The SBOM of a repository: the versions that it holds, as far as you may see and use them',
      access: { repository: 'see' },
      query: z.strictObject({
        format: sbomFormatQuery,
        contents: z.enum(['true', 'false']).default('false').meta({ description: 'Adds the packages in each image' }),
      }),
      reply: 'raw',
      handle: async (call) => (await replies(call)).ofRepository(call.query.format, call.query.contents === 'true'),
    }),
    endpoint({
      name: 'sbom.of_version',
      method: 'GET',
      path: `${API}/repositories/{key}/version/sbom`,
      summary: 'The SBOM of a version or an image. X-Cairn-Complete is false if it names gaps',
      access: { repository: 'see' },
      query: ofVersion.extend({ format: sbomFormatQuery }),
      reply: 'raw',
      handle: async (call) => (await replies(call)).ofVersion(call.query, call.query.format),
    }),
    endpoint({
      name: 'sbom.list',
      method: 'GET',
      path: `${API}/repositories/{key}/version/sboms`,
      summary: 'Lists the SBOMs of a version: those that Cairn makes, and those that were uploaded',
      access: { repository: 'see' },
      query: ofVersion,
      reply: sbomList,
      handle: async (call) => (await replies(call)).list(call.query),
    }),
    endpoint({
      name: 'sbom.attach',
      method: 'POST',
      path: `${API}/repositories/{key}/version/sboms`,
      summary: 'Keeps the body, CycloneDX or SPDX in JSON of at most 32 MiB, with a version. An image gets a referrer',
      access: { repository: 'publish' },
      query: ofVersion,
      body: 'stream',
      reply: attachedSbomShape,
      status: 201,
      handle: async (call) => {
        const attached = await (await replies(call)).attach(call.query)
        Object.assign(call.note, attached)
        return attached
      },
    }),
    endpoint({
      name: 'sbom.get',
      method: 'GET',
      path: `${API}/repositories/{key}/version/sboms/{id}`,
      summary: 'An uploaded SBOM of materials. That of an attestation is taken out of it, without checking a signature',
      access: { repository: 'see' },
      query: ofVersion,
      reply: 'raw',
      handle: async (call) => (await replies(call)).attached(call.query, call.params.id),
    }),
    endpoint({
      name: 'sbom.detach',
      method: 'DELETE',
      path: `${API}/repositories/{key}/version/sboms/{id}`,
      summary: 'Removes an attached SBOM from a version. It needs the right to delete',
      access: { repository: 'see' },
      query: ofVersion,
      reply: 'empty',
      handle: async (call) => {
        Object.assign(call.note, call.query)
        await (await replies(call)).detach(call.query, call.params.id)
      },
    }),
  ]
}
