/** Compares the nodes that the primary has named with those that are connected, for the doctor. */
import type { NeighbourCounts } from '../../protocol/process/doctor/connections.js'
import type { Mesh } from './mesh.js'

type CountedMesh = Pick<Mesh, 'self' | 'member' | 'isRelayed' | 'isTopLevel' | 'hubs'>

export class NeighbourCensus {
  readonly site: string | undefined
  /** The peers in the primary's last list. */
  known: readonly { peer: string; near?: boolean | undefined }[] = []
  readonly #mesh: CountedMesh

  constructor(mesh: CountedMesh, site: string | undefined) {
    this.#mesh = mesh
    this.site = site
  }

  count(): NeighbourCounts {
    const known = this.known.filter(({ near }) => near || this.site === undefined)
    const connected = known.filter(({ peer }) => this.#mesh.member(peer))
    const relayed = connected.filter(({ peer }) => this.#mesh.isRelayed(peer))
    const hubs = this.#mesh.isTopLevel(this.#mesh.self) ? undefined : this.#mesh.hubs().length
    return { known: known.length, connected: connected.length, relayed: relayed.length, hubs }
  }
}
