/** Chooses the connections that a heartbeat reports. The primary draws the lines between sites on its map from them. */
import type { NodeLocation } from './connections/locations.js'
import type { Mesh } from './mesh.js'

const MOST_LINKS = 64

/** One end's report is enough, so a hub leaves it to the many nodes of its region. Beyond the limit, the nearest peers are reported. */
export function reportedLinks(
  mesh: Pick<Mesh, 'peers' | 'siteOf' | 'isTopLevel'>,
  { site, hub }: NodeLocation,
): { node: string; rttMs: number | undefined }[] {
  const far = Number.POSITIVE_INFINITY
  return mesh
    .peers()
    .filter(({ peer }) => (site === undefined || mesh.siteOf(peer) !== site) && (!hub || mesh.isTopLevel(peer)))
    .sort((a, b) => (a.rttMs ?? far) - (b.rttMs ?? far) || 0)
    .slice(0, MOST_LINKS)
    .map(({ node, rttMs }) => ({ node, rttMs }))
}
