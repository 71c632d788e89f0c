/** A peer with a valid certificate that misbehaves: plain libp2p, so that a test can send what Mesh never would. */
import { randomBytes } from 'node:crypto'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import type { Libp2p, PrivateKey, Stream } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { peerOf } from '../../../node/mesh/connections/libp2p.js'
import { secured } from '../../../node/mesh/connections/secured.js'
import type { Mesh } from '../../../node/mesh/mesh.js'
import { issueCertificate } from '../../../protocol/contract/trust/certificate.js'
import { EXCHANGE } from '../../../protocol/contract/wire/peer.js'
import type { Rig } from './rig.js'

export interface RawPeer {
  self: string
  dial(mesh: Mesh): Promise<void>
  /** Opens a stream for requests; with `bare`, nothing has been negotiated on it. */
  stream(mesh: Mesh, bare?: boolean): Promise<Stream>
  close(): Promise<void>
}

export async function rawPeer(rig: Rig, name: string): Promise<RawPeer> {
  const seed = randomBytes(32)
  const self = await peerOf(seed)
  const iat = Math.floor(rig.time.getTime() / 1000)
  const certificate = await issueCertificate(rig.key, {
    fleet: rig.fleet,
    sub: name,
    name,
    peer: self,
    repositories: ['*'],
    iat,
    exp: iat + 3600,
  })
  const node = await bareNode(seed, certificate)
  return {
    self,
    dial: async (mesh) => {
      await node.dial(
        mesh.addresses.map((address) => multiaddr(address)),
        { force: true },
      )
    },
    stream: (mesh, bare = false) => open(node, mesh, bare),
    close: async () => {
      await node.stop()
    },
  }
}

/** `key` is the seed of an Ed25519 key, as every node has one, or any other key. */
export async function bareNode(key: Uint8Array | PrivateKey, certificate: string): Promise<Libp2p> {
  const judge = { certificate: () => certificate, judge: () => Promise.resolve(), spoken: () => [EXCHANGE] }
  return createLibp2p({
    privateKey: key instanceof Uint8Array ? await generateKeyPairFromSeed('Ed25519', key) : key,
    transports: [tcp()],
    connectionEncrypters: [secured(judge)],
    streamMuxers: [yamux()],
  })
}

async function open(node: Libp2p, mesh: Mesh, bare: boolean): Promise<Stream> {
  const connection = node.getConnections().find(({ remotePeer }) => remotePeer.toString() === mesh.self)
  if (!connection) throw new Error('not connected')
  return bare ? Reflect.get(connection, 'muxer').createStream({}) : connection.newStream(EXCHANGE)
}
