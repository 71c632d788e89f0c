/** Records which peers follow which blob at this node. A home uses it to introduce nodes that want the same bytes to each other. */
import type { Digest } from '../../../protocol/records/files.js'
import { Pulse } from '../../../protocol/runtime/pulse.js'

export interface Roster {
  /** Beats when a peer joins. */
  readonly joined: Pulse
  /** In order of arrival. A peer that left is replaced by undefined, so that readers can remember an index. */
  readonly peers: (string | undefined)[]
}

export class Rosters {
  readonly #rosters = new Map<Digest, Roster>()

  /** The caller must call `leave` with the same arguments. */
  join(digest: Digest, peer: string): Roster {
    const roster = this.#rosters.get(digest) ?? { joined: new Pulse(), peers: [] }
    this.#rosters.set(digest, roster)
    roster.peers.push(peer)
    roster.joined.beat()
    return roster
  }

  leave(digest: Digest, peer: string): void {
    const roster = this.#rosters.get(digest)
    const at = roster?.peers.indexOf(peer) ?? -1
    if (!roster || at < 0) return
    roster.peers[at] = undefined
    if (roster.peers.every((other) => other === undefined)) this.#rosters.delete(digest)
  }
}
