/**
 * Connects two nodes that cannot dial each other through a third one to which both are connected (libp2p's circuit relay v2). Their
 * certificate handshake runs end to end, so the relay cannot read what it passes on. Since only members are ever connected, a node relays
 * for members only. Nothing is reserved before it is needed.
 */
import type { CircuitRelayService } from '@libp2p/circuit-relay-v2'
import type { Connection, Libp2p } from '@libp2p/interface'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'

/** Number of relays tried for one dial. A relay that is not connected to the target refuses at once. */
const TRIED = 8

/** Relayed addresses of `peer`, through peers that this node is connected to. */
export function relayedAddresses(others: readonly string[], peer: string, random: () => number): Multiaddr[] {
  const shuffled = others.map((other) => ({ other, order: random() })).sort((a, b) => a.order - b.order)
  return shuffled.slice(0, TRIED).map(({ other }) => multiaddr(`/p2p/${other}/p2p-circuit/p2p/${peer}`))
}

/**
 * Returns the addresses that need no relay. A node that was once reached through a relay announces that way too, and libp2p refuses a
 * whole list that contains it.
 */
export function directAddresses(addresses: readonly Multiaddr[]): string[] {
  return addresses.map(String).filter((address) => !address.includes('/p2p-circuit'))
}

/**
 * Makes each directly connected peer reachable through this node while it stays connected. Returns the set of peers that are connected only
 * through a relay; it is kept up to date. `onDirect` is called when such a peer has got a direct connection.
 */
export function relayForPeers(
  node: Libp2p<{ relay: CircuitRelayService }>,
  onDirect: (peer: string) => void,
): ReadonlySet<string> {
  const { reservations } = node.services.relay
  const relayed = new Set<string>()
  // The reservation ends with the connection, not by time.
  const signal = Object.assign(new AbortController().signal, { reset: () => undefined, clear: () => undefined })
  const look = ({ detail: { remotePeer } }: CustomEvent<Connection>): void => {
    const open = node.getConnections(remotePeer).filter(({ status }) => status === 'open')
    const direct = open.find((connection) => connection.direct)
    if (direct) reservations.set(remotePeer, { addr: direct.remoteAddr, expiry: new Date(8.64e15), signal })
    else reservations.delete(remotePeer)
    const peer = remotePeer.toString()
    if (open.length > 0 && !direct) relayed.add(peer)
    else if (relayed.delete(peer) && direct) onDirect(peer)
  }
  node.addEventListener('connection:open', look)
  node.addEventListener('connection:close', look)
  return relayed
}
