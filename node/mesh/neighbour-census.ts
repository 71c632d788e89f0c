/** Compares the nodes that the primary has named with those that are connected, for the doctor. */
import type { NeighbourCounts } from '../../protocol/process/doctor/connections.js'
import type { Mesh } from './mesh.js'

type CountedMesh = Pick<Mesh, 'self' | 'member' | 'isRelayed' | 'isTopLevel' | 'hubs' | 'failedDials'>

const MOST_FAILURES = 8

export class NeighbourCensus {
  readonly site: string | undefined
  /** The peers in the primary's last list. */
  known: readonly { peer: string; node?: string; near?: boolean | undefined }[] = []
  /** The address from which the primary has last heard this node. */
  seenAt: string | undefined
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
    const counts = { known: known.length, connected: connected.length, relayed: relayed.length, hubs }
    for (const { peer, node } of known) {
      const failures = this.#mesh.member(peer) && !this.#mesh.isRelayed(peer) ? [] : this.#mesh.failedDials(peer)
      if (failures.length > 0) return { ...counts, undialled: { node, failures: failures.slice(0, MOST_FAILURES) } }
    }
    return counts
  }

  /** The same without the id and the addresses of another node. */
  publicCount(): NeighbourCounts {
    const { undialled, ...counts } = this.count()
    return undialled
      ? { ...counts, undialled: { failures: undialled.failures.map(({ cause }) => ({ cause })) } }
      : counts
  }
}
