/** Fetches patches, unverified. The nodes of a region ask a hub, which keeps each patch for a while, and all others ask the primary. */

import {
  type BaseAnswer,
  type BaseAsk,
  baseAnswerShape,
  decodePatchAsk,
  type PatchAsk,
} from '../../protocol/contract/wire/patch.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { KeptPatches } from '../../protocol/stores/deltas/kept-patches.js'
import { limited, type PrimaryLink, refusal } from '../link/link.js'
import type { BandwidthLimits } from '../mesh/bandwidth-limits.js'
import { FarBytes } from '../mesh/far-bytes.js'
import { homes } from '../mesh/fetching/homes.js'
import type { RebuiltTransfer } from '../mesh/fetching/rebuilder.js'
import { PRIMARY } from '../mesh/fetching/request-plan.js'
import type { ConnectedPeer } from '../mesh/mesh.js'
import type { Neighbours } from '../mesh/neighbours.js'
import type { EntitlementCheck } from '../mesh/serving/blob-server.js'

export interface PatchSupplyParts {
  link: Pick<PrimaryLink, 'request' | 'json' | 'reachable'>
  mesh: Pick<Neighbours, 'request' | 'handle' | 'near'>
  limits: BandwidthLimits
  entitled: EntitlementCheck
  /** Only a hub keeps patches. */
  kept: KeptPatches | undefined
}

type PatchChunks = AsyncGenerator<Uint8Array, void, undefined>

const REFUSAL_BYTES = 65_536

export class PatchSupply {
  /** The bytes of patches since the start. */
  readonly counts = { fromPrimary: 0, fromPeers: 0, toPeers: 0 }
  readonly fromAfar: FarBytes
  readonly #parts: PatchSupplyParts

  constructor(parts: PatchSupplyParts) {
    this.#parts = parts
    this.fromAfar = new FarBytes(parts.mesh)
    if (parts.kept)
      parts.mesh.handle('patch', (from, payload, signal) => this.#serve(from, decodePatchAsk(payload), signal))
  }

  get isAvailable(): boolean {
    return this.#parts.link.reachable
  }

  /** Lets the primary choose among the bases, since it can look into the new blob. */
  async choose(ask: BaseAsk, signal: AbortSignal): Promise<BaseAnswer> {
    return baseAnswerShape.parse(await this.#parts.link.json('POST', '/fleet/v1/base', ask, signal))
  }

  async *read(
    ask: PatchAsk,
    { swarm, stored, signal }: Pick<RebuiltTransfer, 'swarm' | 'stored' | 'signal'>,
  ): PatchChunks {
    const { mesh, limits } = this.#parts
    const isHub = (peer: string): boolean =>
      swarm.isTopLevel(peer) && swarm.isEntitled(peer, ask.baseScope ?? ask.scope)
    const hubs = swarm.isTopLevel(swarm.self) ? [] : swarm.entitled(ask.scope).filter(isHub)
    const [hub] = homes(ask.digest, hubs)
    if (hub === undefined) return yield* this.#own(ask, signal)
    // A patch may wait long for its turn. Meanwhile the line takes over its pieces, and the end of the transfer ends this request.
    const options = { signal, limit: 2 * stored.size, bulk: true, idleMs: Number.POSITIVE_INFINITY }
    for await (const chunk of mesh.request(hub, 'patch', Buffer.from(JSON.stringify(ask)), options)) {
      this.counts.fromPeers += chunk.length
      this.fromAfar.add(hub, chunk.length)
      await limits.download(hub, chunk.length, signal)
      yield chunk
    }
  }

  async *#serve({ peer, certificate }: ConnectedPeer, ask: PatchAsk, signal: AbortSignal): PatchChunks {
    for (const [scope, digest] of [
      [ask.scope, ask.digest],
      [ask.baseScope ?? ask.scope, ask.base],
    ] as const)
      if (!(await this.#parts.entitled(certificate, scope, digest)))
        throw new RegistryError('forbidden', 'The peer may not have these blobs, or they are not known here')
    for await (const chunk of this.#own(ask, signal)) {
      await this.#parts.limits.upload(peer, chunk.length, signal)
      this.counts.toPeers += chunk.length
      yield chunk
    }
  }

  #own(ask: PatchAsk, signal: AbortSignal): PatchChunks {
    return this.#parts.kept?.read(ask, (stop) => this.#fromPrimary(ask, stop), signal) ?? this.#fromPrimary(ask, signal)
  }

  async *#fromPrimary(ask: PatchAsk, signal: AbortSignal): PatchChunks {
    const { link, limits } = this.#parts
    // A patch may wait long for its turn, which says nothing about the primary.
    const request = {
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(ask),
      fromClient: true,
      signal,
    }
    const reply = await link.request('POST', '/fleet/v1/patch', request)
    if (reply.status !== 200) throw refusal(reply, await limited(reply.body, REFUSAL_BYTES))
    for await (const chunk of reply.body) {
      this.counts.fromPrimary += chunk.length
      await limits.download(PRIMARY, chunk.length, signal)
      yield chunk
    }
  }
}
