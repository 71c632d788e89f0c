/** Upstreams: the other registries from which remote repositories get their packages. */

import { failedWith } from '../../../protocol/process/doctor/examine.js'
import { checkReverseProxy } from '../../../protocol/process/doctor/machine.js'
import { feature, type ProcessParts } from '../../feature.js'
import { checkOutgoingProxy, checkUpstreams } from './checks.js'
import { observeUpstreams } from './metrics.js'
import { openUpstreams, type PrimaryUpstreamsParts } from './open.js'
import { upstreamOptions } from './options.js'
import { upstreamEndpoints } from './upstreams.endpoints.js'

export const upstreamsFeature = feature({
  open: async (parts: ProcessParts & PrimaryUpstreamsParts) => ({
    upstreams: await openUpstreams(parts.settings, parts),
  }),
  endpoints: [upstreamEndpoints],
  observe: ({ upstreams }, metrics) => observeUpstreams(metrics, upstreams.client),
  checks: (parts, { request, isThorough }) => ({
    proxies: async () => [
      ...checkReverseProxy(parts.settings, request),
      ...(isThorough ? await checkOutgoingProxy(parts.settings) : []),
    ],
    upstreams: () => checkUpstreams(parts, isThorough),
  }),
  checksWhenStopped: (settings) => ({
    proxies: () => checkOutgoingProxy(settings),
    upstreams: () => upstreamOptions(settings).then(() => [], failedWith('Correct the setting')),
  }),
  state: {
    tables: {
      upstream_credential: { is: 'carried', parcel: 'upstream', by: 'scope', repository: 'deleted' },
      upstream_document: { is: 'lost', as: 'the addresses of files at upstreams', repository: 'deleted' },
    },
  },
})
