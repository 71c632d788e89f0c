/** Records which peers follow which blob at this node. A home uses it to introduce nodes that want the same bytes to each other. */
import { Pulse } from '../../../protocol/runtime/pulse.js'

export interface Roster {
  /** Beats when a peer joins. */
  readonly joined: Pulse
  /** In order of arrival. A peer that left is replaced by undefined, so that readers can remember an index. */
  readonly peers: (string | undefined)[]
}

export class Rosters {
  readonly #rosters = new Map<string, Roster>()

  /** `group` names a blob and the peers that can exchange it. The caller must call `leave` with the same arguments. */
  join(group: string, peer: string): Roster {
    const roster = this.#rosters.get(group) ?? { joined: new Pulse(), peers: [] }
    this.#rosters.set(group, roster)
    roster.peers.push(peer)
    roster.joined.beat()
    return roster
  }

  leave(group: string, peer: string): void {
    const roster = this.#rosters.get(group)
    const at = roster?.peers.indexOf(peer) ?? -1
    if (!roster || at < 0) return
    roster.peers[at] = undefined
    if (roster.peers.every((other) => other === undefined)) this.#rosters.delete(group)
  }
}
