/** The complete REST interface of the primary: the endpoints of all features, the overview of protection, the doctor, and the OpenAPI document. */

import {
  type Doctor,
  doctorEndpoint,
  thoroughDoctorEndpoint,
  type WarningsParts,
  warningsEndpoint,
} from '../protocol/rest/api/doctor.js'
import type { ApiEndpoint } from '../protocol/rest/api/endpoint.js'
import { openApiEndpoint } from '../protocol/rest/api/openapi.js'
import { type Api, serveApi } from '../protocol/rest/api/serve.js'
import { FEATURES } from './features.js'
import { type ProtectionOverviewParts, protectionOverviewEndpoints } from './protection/overview/overview.endpoints.js'

export type PrimaryApiOptions = Parameters<typeof FEATURES.endpoints>[0] &
  ProtectionOverviewParts &
  WarningsParts & { doctor: Doctor }

/** `onRemoved`: receives the path of each resource that a request has removed. */
export function primaryApi(options: PrimaryApiOptions, onRemoved?: (path: string) => Promise<void>): Api {
  const { metadata, gate, audit } = options
  return serveApi(primaryEndpoints(options), {
    metadata,
    gate,
    audit: async (entry) => {
      await audit.record(entry)
      if (entry.outcome === 'ok' && entry.action.endsWith('.delete')) await onRemoved?.(entry.subject)
    },
  })
}

/** Every endpoint of the primary, with its route and its schemas. */
export type PrimaryEndpoint = ReturnType<typeof FEATURES.endpoints | typeof endpointsBesideFeatures>[number]

export function primaryEndpoints(options: PrimaryApiOptions): ApiEndpoint[] {
  const { version } = options
  const endpoints: ApiEndpoint[] = [...FEATURES.endpoints(options), ...endpointsBesideFeatures(options)]
  const document: ApiEndpoint = openApiEndpoint(() => ({ version, endpoints: [...endpoints, document] }))
  return [...endpoints, document]
}

function endpointsBesideFeatures(options: PrimaryApiOptions) {
  return [
    ...protectionOverviewEndpoints(options),
    doctorEndpoint(options),
    thoroughDoctorEndpoint(options),
    warningsEndpoint(options),
  ]
}
