/** The connections that a node reports for the map of the mesh. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { NodeLocation } from '../../node/mesh/connections/locations.js'
import { reportedLinks } from '../../node/mesh/reported-links.js'

/** Peers are named `site/name`, and are listed from near to far. */
function reported(own: NodeLocation, peers: readonly string[]): string[] {
  const mesh = {
    peers: () => peers.map((peer, rttMs) => ({ peer, node: peer, name: peer, repositories: [], rttMs })),
    siteOf: (peer: string) => peer.split('/')[0] || undefined,
    isTopLevel: (peer: string) => peer.endsWith('hub'),
  }
  return reportedLinks(mesh, own).map(({ node }) => node)
}

it('a node reports its link to another site, however many nearer peers its own site has', () => {
  const neighbours = Array.from({ length: 70 }, (_, at) => `oslo/${at}`)
  assert.deepEqual(reported({ site: 'oslo' }, [...neighbours, 'rome/1']), ['rome/1'])
})

it('a node without a site reports its 64 nearest peers', () => {
  const peers = Array.from({ length: 70 }, (_, at) => `/${at}`)
  assert.deepEqual(reported({}, peers), peers.slice(0, 64))
})

it('a link between a hub and a node of its region is reported by the node', () => {
  assert.deepEqual(reported({ site: 'oslo', hub: true }, ['rome/1', 'lima/hub']), ['lima/hub'])
  assert.deepEqual(reported({ site: 'rome' }, ['oslo/hub']), ['oslo/hub'])
})
