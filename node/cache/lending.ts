/** Sends the primary pieces that its disk lost, if they are in the cache here. */

import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import { encodePieceAnswer } from '../../protocol/contract/wire/swarm.js'
import { type WantedLeaves, wantedIn } from '../../protocol/contract/wire/wanted.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { Slots } from '../../protocol/runtime/slots.js'
import type { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import type { PrimaryLink } from '../link/link.js'

export interface LendingOptions {
  link: Pick<PrimaryLink, 'request'>
  cache: { readonly disk: Pick<DiskBlobs, 'piece'>; has(digest: Digest): boolean }
  /** The blob's record at this node. */
  held: (scope: string, digest: Digest) => Promise<StoredBlob | undefined>
  onError: (error: unknown) => void
}

const [AT_ONCE, WAITING] = [4, 256]
const DEADLINE_MS = 10_000

export class Lending {
  readonly #options: LendingOptions
  readonly #slots = new Slots(AT_ONCE, WAITING)

  constructor(options: LendingOptions) {
    this.#options = options
  }

  /** Handles a notice from the feed. */
  receive(notice: Record<string, unknown>): void {
    const wanted = wantedIn(notice)
    if (wanted && this.#options.cache.has(wanted.digest)) this.#lend(wanted).catch(this.#options.onError)
  }

  async #lend({ scope, digest, first, count, size, root }: WantedLeaves): Promise<void> {
    const { link, cache, held } = this.#options
    const signal = deadline(DEADLINE_MS)
    await this.#slots.enter(signal)
    try {
      const stored =
        size === undefined || root === undefined ? await held(scope, digest) : { digest, size, root, hashes: {} }
      if (!stored) return
      const piece = await cache.disk.piece(stored, first, count, scope, signal)
      const path = `/fleet/v1/pieces/${digest}?scope=${encodeURIComponent(scope)}`
      const reply = await link.request('PUT', path, { body: parts(encodePieceAnswer({ first, ...piece })), signal })
      // 404: another node was faster.
      await reply.body.dump()
    } finally {
      this.#slots.leave()
    }
  }
}

async function* parts(all: readonly Uint8Array[]): AsyncGenerator<Uint8Array, void, undefined> {
  yield* all
}
