/** The calls of other registries' REST interfaces that build scripts publish with. Each stands for an endpoint of Cairn. */
import { type HttpRequest, withRequestView } from '../../http/request.js'
import type { Metadata } from '../../stores/metadata/metadata.js'

/** Artifactory */
const BUILD_INFO = /^(?:\/artifactory)?\/api\/build\/?$/
/** Nexus */
const COMPONENTS = /^(?:\/nexus)?\/service\/rest\/(?:v1|beta)\/components$/

/** Returns any other request as it is. */
export function withOwnApiPath(
  request: HttpRequest,
  metadata: Pick<Metadata, 'repository' | 'repositories'>,
): HttpRequest {
  if (request.method === 'PUT' && BUILD_INFO.test(request.path))
    return withRequestView(request, { path: '/api/v1/build-info' })
  if (request.method !== 'POST' || !COMPONENTS.test(request.path)) return request
  const name = new URLSearchParams(request.query).get('repository') ?? ''
  const record = metadata.repository(name) ?? metadata.repositories().find((one) => one.formerNames?.includes(name))
  const path = `/api/v1/repositories/${encodeURIComponent(record?.key ?? (name || '-'))}/components`
  return withRequestView(request, { path, query: '' })
}
