/** Makes patches for nodes. A patch tells something of its base, so the node must be entitled to both blobs, as if it fetched them whole. */

import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import type { BaseAnswer, BaseAsk, PatchAsk } from '../../protocol/contract/wire/patch.js'
import type { ScopedBlob } from '../../protocol/registry/similar-files.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Blobs } from '../../protocol/stores/blobs/store.js'
import type { KeptPatches } from '../../protocol/stores/deltas/kept-patches.js'

/** Returns the record of a blob if the node may have it. Throws `missing`, `forbidden`. */
export type PermittedBlob = (digest: Digest, scope: string) => Promise<StoredBlob>

export class FleetPatches {
  /** The patches that were made since the start, and the bytes of patches that were sent. */
  readonly counts = { made: 0, sentBytes: 0 }
  readonly #blobs: Pick<Blobs, 'open'>
  readonly #kept: KeptPatches

  constructor(blobs: Pick<Blobs, 'open'>, kept: KeptPatches) {
    this.#blobs = blobs
    this.#kept = kept
  }

  /** Chooses among the bases that a node has. */
  async base({ digest, scope, bases, scopes }: BaseAsk, permitted: PermittedBlob): Promise<BaseAnswer> {
    const file = await inScope(digest, scope, permitted)
    const found = await Promise.allSettled(bases.map((base, at) => inScope(base, scopes?.[at] ?? scope, permitted)))
    const candidates = found.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))
    const { bestBase } = await import('../../protocol/stores/deltas/best-base.js')
    const best = await bestBase(file, candidates, (blob) => this.#blobs.open(blob, blob.scope))
    if (!best) throw new RegistryError('missing', 'None of these blobs can be the base of a patch')
    return { base: best.base.digest, isAlike: best.isAlike }
  }

  async open(ask: PatchAsk, permitted: PermittedBlob, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    const [base, file] = await Promise.all([
      inScope(ask.base, ask.baseScope ?? ask.scope, permitted),
      inScope(ask.digest, ask.scope, permitted),
    ])
    return this.#counted(this.#kept.read(ask, (stop) => this.#make(base, file, ask, stop), signal))
  }

  async *#make(
    base: ScopedBlob,
    file: ScopedBlob,
    { gapBytes }: PatchAsk,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { makePatch } = await import('../../protocol/stores/deltas/patches.js')
    this.counts.made++
    yield* makePatch(await this.#blobs.open(base, base.scope), await this.#blobs.open(file, file.scope), {
      gapBytes,
      signal,
    })
  }

  async *#counted(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of chunks) {
      this.counts.sentBytes += chunk.length
      yield chunk
    }
  }
}

async function inScope(digest: Digest, scope: string, permitted: PermittedBlob): Promise<ScopedBlob> {
  return { ...(await permitted(digest, scope)), scope }
}
