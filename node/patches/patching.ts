/**
 * Rebuilds a blob from a similar one that the site holds, where that is faster than the line. Only the blob's home in the site does so, and
 * the other nodes take the pieces from it as usual. Each piece is verified like one that was fetched, so a patch needs no trust. Whatever
 * goes wrong, the transfer fetches the remaining pieces.
 */

import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import { LEAST_PATCHED_BYTES, MOST_BASES } from '../../protocol/contract/wire/patch.js'
import type { ScopedBlob } from '../../protocol/registry/similar-files.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import type { TimerClock } from '../../protocol/runtime/clock.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PatchInput } from '../../protocol/stores/deltas/patches.js'
import { geometryOf } from '../mesh/fetching/pieces.js'
import type { PieceRebuilder, RebuiltTransfer } from '../mesh/fetching/rebuilder.js'
import { Frontier } from './frontier.js'
import type { LineSpeed } from './line-speed.js'
import type { PatchSupply } from './patch-supply.js'
import { rebuiltPieces } from './rebuilt-pieces.js'
import { isAtNearPeer, siteHomes } from './site-holdings.js'

export interface BaseCandidates {
  similar: ScopedBlob[]
  /** Blobs of other names or repositories, which are used only if they begin like the new one. */
  distant: ScopedBlob[]
}

export interface PatchingParts {
  supply: Pick<PatchSupply, 'isAvailable' | 'choose' | 'read'>
  line: LineSpeed
  /** The blobs that may resemble this one, the most promising first. */
  candidates: (blob: StoredBlob, scope: string) => Promise<BaseCandidates>
  isCached: (digest: Digest) => boolean
  open: (blob: StoredBlob, scope: string) => Promise<Bytes>
  clock: TimerClock
  onFailure: (error: unknown, blob: StoredBlob) => void
}

/** An unknown line is measured with this many pieces. If they take longer than this, it is thin. */
const [PROBE_PIECES, PROBE_MS] = [4, 1000]
/** So many of the bases that the primary chooses from are kept for distant ones. */
const DISTANT_BASES = 4
/** At most so much of a patch is on its way. A slow patch is given up only when it has saved more than is lost with it. */
const UNDER_WAY_BYTES = 4_194_304

export class Patching implements PieceRebuilder {
  /** `rebuiltBytes` did not cross the line, and `patchBytes` came in their place. */
  readonly counts = { rebuiltBytes: 0, patchBytes: 0, failures: 0 }
  readonly #parts: PatchingParts
  /** The blobs that wait for patches. They would have to share the line. */
  #running = 0

  constructor(parts: PatchingParts) {
    this.#parts = parts
  }

  crossedLine(bytes: number, askedMs: number): void {
    this.#parts.line.arrived(bytes, askedMs)
  }

  rebuild(transfer: RebuiltTransfer): Promise<void> | undefined {
    const { stored, swarm } = transfer
    if (stored.size < LEAST_PATCHED_BYTES || !this.#parts.supply.isAvailable || this.#isLineFaster(stored))
      return undefined
    return siteHomes(stored, transfer)[0] === swarm.self ? this.#attempt(transfer) : undefined
  }

  #isLineFaster({ size }: StoredBlob): boolean {
    return this.#parts.line.isKnown && !this.#parts.line.isSlowerThanPatch(size)
  }

  async #attempt(whole: RebuiltTransfer): Promise<void> {
    const stop = new AbortController()
    const giveUp = (): void => stop.abort()
    whole.signal.addEventListener('abort', giveUp, { once: true })
    const transfer = { ...whole, signal: stop.signal }
    const { supply, line, clock, onFailure } = this.#parts
    const { stored, scope, signal, release } = transfer
    this.#running++
    const pieceMs = (): number => line.msFor(geometryOf(stored.size).pieceBytes * this.#running)
    const frontier = new Frontier({ pieces: geometryOf(stored.size).pieces, release, giveUp, clock, pieceMs })
    try {
      const candidates = await this.#parts.candidates(stored, scope)
      const [similar, distant] = await Promise.all([
        this.#atSite(candidates.similar, transfer),
        this.#atSite(candidates.distant, transfer),
      ])
      const own = similar.slice(0, MOST_BASES - Math.min(DISTANT_BASES, distant.length))
      const bases = [...own, ...distant].slice(0, MOST_BASES)
      if (bases.length === 0 || (await isAtNearPeer(stored, transfer))) return
      if (line.needsProbe(stored.size)) await this.#probe(frontier, signal)
      if (this.#isLineFaster(stored) || signal.aborted) return
      const chosen = await supply.choose(
        {
          digest: stored.digest,
          scope,
          bases: bases.map(({ digest }) => digest),
          scopes: bases.map((base) => base.scope),
        },
        signal,
      )
      const base = (chosen.isAlike ? bases : own).find(({ digest }) => digest === chosen.base)
      if (!base) return
      if (!chosen.isAlike) frontier.doubt()
      await this.#apply(base, transfer, frontier)
    } catch (error) {
      if (signal.aborted || isDeclined(error)) return
      this.counts.failures++
      onFailure(error, stored)
    } finally {
      this.#running--
      frontier.close()
      giveUp()
    }
  }

  async #atSite(similar: ScopedBlob[], transfer: RebuiltTransfer): Promise<ScopedBlob[]> {
    const isCached = ({ digest }: StoredBlob): boolean => this.#parts.isCached(digest)
    const isNear = await Promise.all(
      similar
        .slice(0, MOST_BASES)
        .map(async (blob) => isCached(blob) || isAtNearPeer(blob, { ...transfer, scope: blob.scope })),
    )
    return similar.filter((blob, at) => isNear[at] ?? isCached(blob)).slice(0, MOST_BASES)
  }

  async #probe(frontier: Frontier, ended: AbortSignal): Promise<void> {
    const signal = deadline(PROBE_MS, ended)
    frontier.advance(PROBE_PIECES)
    while (!this.#parts.line.isKnown && !signal.aborted) await this.#parts.line.measured.next({ signal })
  }

  async #apply(base: ScopedBlob, transfer: RebuiltTransfer, frontier: Frontier): Promise<void> {
    const { supply, line } = this.#parts
    const { stored, scope, signal } = transfer
    const geometry = geometryOf(stored.size)
    const verifier = transfer.verifier()
    // The hashes travel beside the patch. If they fail, the first piece reports it.
    verifier.catch(() => undefined)
    const { applyPatch } = await import('../../protocol/stores/deltas/patches.js')
    const patch = supply.read(
      { digest: stored.digest, scope, base: base.digest, baseScope: base.scope, gapBytes: geometry.pieceBytes },
      transfer,
    )
    let [patchBytes, savedBytes] = [0, 0]
    const counted = this.#counted(patch, (bytes) => {
      patchBytes += bytes
      frontier.arriving()
    })
    const parts = applyPatch(await this.#opened(base), counted, { size: stored.size, signal })
    let hasLost: (() => boolean) | undefined
    for await (const piece of rebuiltPieces(parts, geometry)) {
      if ('gapEnd' in piece) {
        frontier.skipped(piece.gapEnd)
        hasLost = undefined
        continue
      }
      signal.throwIfAborted()
      const { index, bytes } = piece
      const verified = (await verifier)(index, bytes)
      const saved = frontier.awaits(index) ? bytes.length : 0
      this.counts.rebuiltBytes += saved
      savedBytes += saved
      await transfer.keep(index, verified)
      frontier.rebuilt(index)
      line.rebuilt(bytes.length)
      hasLost ??= line.race()
      const likelyPatchBytes = (patchBytes * geometry.pieces) / (index + 1)
      if (hasLost() && savedBytes >= Math.min(UNDER_WAY_BYTES, likelyPatchBytes)) return
    }
  }

  /** A peer's blob is fetched only if the patch refers to it, since it takes room in the cache. */
  async #opened({ scope, ...base }: ScopedBlob): Promise<PatchInput> {
    const { isCached, open } = this.#parts
    let bytes = isCached(base.digest) ? await open(base, scope) : undefined
    return {
      size: base.size,
      async *read(range, signal) {
        bytes ??= await open(base, scope)
        yield* bytes.read(range, signal)
      },
    }
  }

  async *#counted(
    patch: AsyncIterable<Uint8Array>,
    onBytes: (bytes: number) => void,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of patch) {
      this.counts.patchBytes += chunk.length
      onBytes(chunk.length)
      yield chunk
    }
  }
}

/** True if the sender is of an earlier version, or withholds the base. */
function isDeclined(error: unknown): boolean {
  return error instanceof RegistryError && ['missing', 'forbidden', 'unsupported'].includes(error.kind)
}
