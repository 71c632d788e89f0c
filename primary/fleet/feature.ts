/** The fleet: its nodes and their leases, the port that answers them, and the proofs that their witnesses cosign. */

import { errorFields } from '../../protocol/process/observe/log.js'
import { addressesEndpoint } from '../../protocol/rest/api/addresses.js'
import { clientPackageEndpoints } from '../../protocol/rest/api/client-package.js'
import { proofEndpoints } from '../../protocol/rest/api/proofs.js'
import { Prover } from '../../protocol/stores/proofs/prover.js'
import { provableLog } from '../database/log/postgres-log.js'
import { feature, type ProcessParts } from '../feature.js'
import { checkFleetAddress, checkNodes } from './checks.js'
import { openClientPackages } from './client-packages.js'
import { copiesEndpoint } from './copies.endpoints.js'
import { historyEndpoints } from './history/history.endpoints.js'
import { leaseEndpoints } from './leases.endpoints.js'
import { lockSurveyEndpoints } from './lock-surveys.endpoints.js'
import { meshEndpoints } from './mesh.endpoints.js'
import { observeFleet } from './metrics.js'
import { nodeEndpoints } from './nodes.endpoints.js'
import { type OpenFleetParts, openFleet } from './open.js'
import { overviewEndpoint } from './overview.endpoints.js'
import { orInTunnel } from './tunnels.js'

const HISTORY = { is: 'lost', as: 'counts of downloads, who downloaded, and other statistics' } as const

async function open(parts: ProcessParts & OpenFleetParts) {
  const { pool, state: metadata, signer, signing, keys } = parts.storage
  const onUnkept = (error: unknown) => parts.log.warn(errorFields(error), 'the small client was not kept')
  const clientPackages = await openClientPackages({ root: parts.root, data: parts.settings.data, signing, onUnkept })
  const { endpoints: fleetPort, ...fleet } = await openFleet(parts.settings, parts, clientPackages)
  const witnessed = () => fleet.witnesses.newest
  const prover = new Prover({ log: provableLog(pool, signer), metadata, keys: signing.publicKeys, witnessed })
  return { ...fleet, clientPackages, fleetPort, fleet: keys.fleet, prover, authorOf: prover.authorOf.bind(prover) }
}

export const fleetFeature = feature({
  open,
  endpoints: [
    nodeEndpoints,
    addressesEndpoint,
    clientPackageEndpoints,
    copiesEndpoint,
    meshEndpoints,
    historyEndpoints,
    lockSurveyEndpoints,
    leaseEndpoints,
    proofEndpoints,
    overviewEndpoint,
  ],
  configuration: () => import('./configuration.js'),
  observe: (parts, metrics) => {
    observeFleet(metrics, parts)
    metrics.gauge(
      'cairn_feeds',
      'Nodes connected to the feed of this primary.',
      () => parts.storage.pieceRequests.nodes,
    )
  },
  checks: (parts, { isThorough }) => ({
    ports: async () => {
      const [{ settings }, { pin }] = [parts, parts.storage.keys.tls]
      return isThorough ? orInTunnel(await checkFleetAddress(settings, pin), settings, pin) : []
    },
    nodes: () => checkNodes(parts),
  }),
  state: {
    tables: {
      node_join: { is: 'carried', parcel: 'node', by: 'id' },
      node_policy: { is: 'carried', parcel: 'node', by: 'id' },
      node_status: { is: 'rebuilt' },
      node_reporter: HISTORY,
      node_counts: HISTORY,
      node_outage: HISTORY,
    },
  },
})
