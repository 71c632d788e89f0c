/** Reports to the primary which blobs are in the cache, when it asks for that. */

import type { Digest } from '../../protocol/contract/records/files.js'
import { encodeHoldings, type HoldingsRequest, holdingsIn } from '../../protocol/contract/wire/holdings.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import type { PrimaryLink } from '../link/link.js'

export interface HoldingsReporterOptions {
  link: Pick<PrimaryLink, 'request'>
  cache: { digests(): Iterable<Digest> }
  site: string | undefined
  onError: (error: unknown) => void
}

const DEADLINE_MS = 10_000

export class HoldingsReporter {
  readonly #options: HoldingsReporterOptions
  #answering = false

  constructor(options: HoldingsReporterOptions) {
    this.#options = options
  }

  /** Handles a notice from the feed. */
  receive(notice: Record<string, unknown>): void {
    const asked = holdingsIn(notice)
    if (!asked || this.#answering) return
    this.#answering = true
    this.#report(asked)
      .catch(this.#options.onError)
      .finally(() => {
        this.#answering = false
      })
  }

  async #report({ id, bits, digests }: HoldingsRequest): Promise<void> {
    const { link, cache, site } = this.#options
    const held = digests
      ? encodeHoldings(
          [...cache.digests()].filter((digest) => digests.includes(digest)),
          0,
        )
      : encodeHoldings(cache.digests(), bits)
    const query = site === undefined ? '' : `?site=${encodeURIComponent(site)}`
    const reply = await link.request('PUT', `/fleet/v1/holdings/${id}${query}`, {
      body: singleChunk(held),
      signal: deadline(DEADLINE_MS),
    })
    // 404: the report came too late.
    await reply.body.dump()
  }
}
