/**
 * Shares a file within the site, and among the sites of a hub, while it is still arriving from an upstream. It has no digest yet, so its home
 * follows from its path. The home reads it as it would for a client, from its hub or from the primary, and the others read along. They need
 * not trust the home, because the primary sends them the hash of each block (protocol/contract/wire/arriving.ts).
 */

import type { Digest } from '../../protocol/contract/records/files.js'
import type { NodeCertificate } from '../../protocol/contract/trust/certificate.js'
import { type ArrivingPeerAsk, decodeArrivingPeerAsk } from '../../protocol/contract/wire/arriving.js'
import type { Repository } from '../../protocol/format/repository.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import type { BandwidthLimits } from '../mesh/bandwidth-limits.js'
import { homesNearFirst } from '../mesh/fetching/homes.js'
import type { ConnectedPeer } from '../mesh/mesh.js'
import type { Neighbours } from '../mesh/neighbours.js'

export interface SiteArrivalsParts {
  mesh: Pick<Neighbours, 'self' | 'members' | 'near' | 'isDetour' | 'isTopLevel' | 'isRelayed' | 'request' | 'handle'>
  limits: BandwidthLimits
  /** True if the certificate's owner may have the content of the scope from this node. */
  covers: (certificate: NodeCertificate, scope: string) => boolean
  /** The repository of a scope, with its rules. */
  open: (scope: string) => Pick<Repository, 'fileOrArrival'> | undefined
}

/** The primary had a block before it is asked of the home. A home that sends nothing for this long is given up. */
const IDLE_MS = 8000

export class SiteArrivals {
  /** Bytes since the start. */
  readonly counts = { fromPeers: 0, toPeers: 0 }
  readonly #parts: SiteArrivalsParts

  constructor(parts: SiteArrivalsParts) {
    this.#parts = parts
    parts.mesh.handle('arriving', (from, payload, signal) => this.#serve(from, decodeArrivingPeerAsk(payload), signal))
  }

  /** The peers of this site that may hold the scope. */
  neighbours(scope: string): string[] {
    return this.#holders(scope).filter((peer) => this.#parts.mesh.near(peer))
  }

  /** undefined: this node reads the file from the primary. */
  homeOf(scope: string, path: string): string | undefined {
    const { mesh } = this.#parts
    return homesNearFirst(sha256(`${scope}\0${path}`) as Digest, mesh.self, this.#holders(scope), mesh, true)[0]
  }

  /** The bytes are not verified. */
  async *read(home: string, ask: ArrivingPeerAsk, signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const { mesh, limits } = this.#parts
    // The reader takes no more blocks than the primary sends hashes.
    const options = { signal, limit: Number.MAX_SAFE_INTEGER, bulk: true, idleMs: IDLE_MS }
    for await (const chunk of mesh.request(home, 'arriving', Buffer.from(JSON.stringify(ask)), options)) {
      this.counts.fromPeers += chunk.length
      await limits.download(home, chunk.length, signal)
      yield chunk
    }
  }

  #holders(scope: string): string[] {
    const { mesh, covers } = this.#parts
    return mesh
      .members()
      .filter(({ peer, certificate }) => !mesh.isRelayed(peer) && covers(certificate, scope))
      .map(({ peer }) => peer)
  }

  async *#serve(
    { peer, certificate }: ConnectedPeer,
    { scope, path, tag, from }: ArrivingPeerAsk,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { covers, open, limits } = this.#parts
    if (!covers(certificate, scope)) throw new RegistryError('forbidden', 'The peer may not hold this repository')
    const found = await open(scope)?.fileOrArrival(path)
    if (!found || 'digest' in found || found.tag !== tag)
      throw new RegistryError('missing', 'This file is not arriving here')
    for await (const chunk of found.read({ start: from, end: found.size ?? Number.POSITIVE_INFINITY }, signal)) {
      await limits.upload(peer, chunk.length, signal)
      this.counts.toPeers += chunk.length
      yield Buffer.from(chunk)
    }
  }
}
