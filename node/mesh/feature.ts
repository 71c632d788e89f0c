/** The connections to other nodes. Other features register their requests with the mesh before its ports are opened. */

import type { Keyring } from '../../protocol/contract/trust/certificate.js'
import { errorFields } from '../../protocol/process/observe/log.js'
import type { Registry } from '../../protocol/registry/serving/registry.js'
import type { MetadataState } from '../../protocol/stores/metadata/state.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import { announcedAddresses, publishedBulkPort } from './announced.js'
import { BandwidthLimits } from './bandwidth-limits.js'
import { listenMultiaddrs } from './connections/multiaddrs.js'
import { Mesh } from './mesh.js'
import { NeighbourCensus } from './neighbour-census.js'
import { reportedLinks } from './reported-links.js'

interface MeshNeeds extends NodeProcessParts {
  state: MetadataState
  keyring: Keyring
  logTime: () => Date
}

export interface MeshParts {
  mesh: Mesh
  limits: BandwidthLimits
  census: NeighbourCensus
}

export const meshFeature = nodeFeature({
  open: openMesh,
  start: ({ state, mesh }) => {
    state.onChange((change) => change.kind === 'access' && change.subject === 'node' && mesh.review())
  },
  observe: ({ mesh }, metrics) => {
    metrics.gauge('cairn_peers', 'Connected peers.', () => mesh.peers().length)
    metrics.gauge(
      'cairn_peer_offences_total',
      'What peers did that no honest one does.',
      () => mesh.reputation.offences,
    )
    metrics.gauge('cairn_peers_refused', 'Peers that are refused for it now.', () => mesh.reputation.banned)
  },
  health: ({ mesh, census }) => ({
    peers: mesh.peers().length,
    site: census.site ?? null,
    neighbours: census.publicCount(),
  }),
  status: ({ settings, mesh, census }) => ({
    addresses: announcedAddresses(settings, mesh.addresses, census.seenAt),
    peers: mesh.members().length,
    neighbours: census.count(),
    links: reportedLinks(mesh, settings),
    site: settings.site,
    region: settings.region,
    hub: settings.hub || undefined,
  }),
})

/** This entry needs the registry only to come after it, since its rules decide what peers may have. */
export const meshPortsFeature = nodeFeature({
  open: async ({ mesh, life }: NodeProcessParts & { mesh: Mesh; registry: Registry }) => {
    await mesh.start()
    life.onClose(() => mesh.close())
    return {}
  },
})

function openMesh({ settings, own, state, keyring, logTime, log }: MeshNeeds): MeshParts {
  const { uploadRate: upload, downloadRate: download, linkRate } = settings
  const limits = new BandwidthLimits({ upload, download, link: linkRate }, Date.now)
  const mesh = new Mesh({
    seed: Buffer.from(own.current.seed, 'base64url'),
    keyring,
    certificate: () => own.current.certificate,
    logTime,
    revoked: (certificate) => state.access('node', certificate.sub)?.revoked === true,
    listen: listenMultiaddrs(settings.meshHost, settings.meshPort),
    bulk: { host: settings.meshHost, port: settings.bulkPort, publishedPort: publishedBulkPort(settings) },
    mdns: settings.mdns,
    site: settings.site,
    region: settings.region,
    hub: settings.hub,
    limits,
    onFault: (sentence, error) => log.warn(errorFields(error), sentence),
    onOffence: (peer, certificate, offence, refused) =>
      log.warn({ peer, name: certificate?.name, offence, refused }, 'a peer violated the protocol'),
  })
  return { mesh, limits, census: new NeighbourCensus(mesh, settings.site) }
}
