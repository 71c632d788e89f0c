/** Creates the libp2p node that the mesh runs on, with every important limit in one place. */

import { createPublicKey } from 'node:crypto'
import { type CircuitRelayService, circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import { generateKeyPairFromSeed, privateKeyFromRaw } from '@libp2p/crypto/keys'
import { type GossipSub, type GossipsubOpts, gossipsub } from '@libp2p/gossipsub'
import { identify } from '@libp2p/identify'
import type { Libp2p, PeerId } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { rawPublicKey } from '../../../protocol/contract/trust/raw-key.js'
import { privateKeyOf } from '../key.js'
import { corkWrites } from './corking.js'
import { speaksOther } from './negotiation.js'
import { type CertificateExchange, SECURED, secured } from './secured.js'

export type MeshNode = Libp2p<{
  identify: ReturnType<ReturnType<typeof identify>>
  gossip: GossipSub
  relay: CircuitRelayService
}>

export interface MeshNodeOptions {
  /** 32 raw bytes. */
  seed: Uint8Array
  listen: string[]
  announce: string[] | undefined
  /** Maximum number of connections. */
  connections: number
  judge: CertificateExchange
  /** True if the peer is refused before any data is exchanged. */
  denied: (peer: PeerId) => boolean
  gossip: Partial<GossipsubOpts>
}

/** Timeout for outgoing dials and for incoming handshakes. */
export const DIAL_MS = 10_000

/** Window of a yamux stream: more than the credit of our streams, less than yamux's default of 16 MiB. */
const STREAM_WINDOW_BYTES = 4_194_304
const STREAMS = 64
/** Connections relayed through this node per peer, and relayed connections that this node accepts. */
const RELAYED = 32

/** The peer id of a private key, for the certificate. */
export async function peerOf(seed: Uint8Array): Promise<string> {
  return peerIdFromPrivateKey(await generateKeyPairFromSeed('Ed25519', seed)).toString()
}

/** Adds the peer's id to its addresses. Without it, libp2p accepts whoever answers there, and opens one connection for each dial. */
export function dialTargets(peer: string, addresses: readonly string[]): Multiaddr[] {
  return addresses.map((address) => multiaddr(address.includes('/p2p/') ? address : `${address}/p2p/${peer}`))
}

/** The returned node is not started. */
export async function newMeshNode(options: MeshNodeOptions): Promise<MeshNode> {
  const { listen, announce, connections, denied } = options
  const streamOptions = { maxStreamWindowSize: STREAM_WINDOW_BYTES }
  const streams = { streamOptions, maxInboundStreams: STREAMS, maxOutboundStreams: STREAMS, enableKeepAlive: false }
  // libp2p would derive the public key in JavaScript, which takes a twentieth of a second at the start.
  const publicKey = rawPublicKey(createPublicKey(privateKeyOf(options.seed)))
  const node = await createLibp2p({
    privateKey: privateKeyFromRaw(Buffer.concat([options.seed, publicKey])),
    addresses: { listen, ...(announce ? { announce } : {}) },
    transports: [tcp(), circuitRelayTransport({ maxInboundStopStreams: RELAYED })],
    connectionEncrypters: [secured(options.judge)],
    streamMuxers: [yamux(streams)],
    connectionGater: {
      denyDialPeer: denied,
      denyInboundConnection: (connection) => speaksOther(connection, SECURED),
      denyInboundEncryptedConnection: denied,
    },
    connectionManager: {
      maxConnections: connections,
      // An office behind one address opens all its connections at once.
      inboundConnectionThreshold: 1000,
      maxIncomingPendingConnections: 64,
      dialTimeout: DIAL_MS,
      inboundUpgradeTimeout: DIAL_MS,
      reconnectRetries: 0,
    },
    connectionMonitor: { enabled: false },
    services: {
      identify: identify(),
      gossip: gossipsub(options.gossip),
      relay: circuitRelayServer({
        maxInboundHopStreams: RELAYED,
        maxOutboundStopStreams: RELAYED,
        reservations: { applyDefaultLimit: false },
      }),
    },
    start: false,
  })
  node.addEventListener('connection:open', ({ detail }) => corkWrites(detail))
  return node
}

/**
 * libp2p remembers every peer that it ever dialled or met. The returned function makes it forget all except the current members. It keeps
 * its own list, because listing the peer store decodes every record.
 */
export function peerStoreSweep(
  node: Pick<MeshNode, 'peerStore' | 'addEventListener'>,
  members: { has(peer: string): boolean },
): () => Promise<void> {
  const stored = new Map<string, PeerId>()
  node.addEventListener('peer:update', ({ detail: { peer } }) => stored.set(peer.id.toString(), peer.id))
  return async () => {
    for (const [peer, id] of stored) if (!members.has(peer) && stored.delete(peer)) await node.peerStore.delete(id)
  }
}
