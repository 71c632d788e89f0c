/**
 * Fetches blob bytes from the primary for the mesh: ranges, the leaf hashes that pieces are verified against, and bundles of small blobs.
 * The bytes are unverified.
 */

import type { StoredBlob } from '../../protocol/contract/records/files.js'
import { type BundleAsk, type BundledBlob, decodeBundle, encodeBundleAsk } from '../../protocol/contract/wire/swarm.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type GetRange, inParts } from './in-parts.js'
import type { LinkReply, LinkRequest, PrimaryLink } from './link.js'

/** A larger blob gets connections of its own, so that it delays no others. Several lanes can take more. */
const [LARGEST_ON_LANE, LARGEST_ON_LANES] = [8 * 1024 * 1024, 64 * 1024 * 1024]

/** All guesses together get the share of one download, and keep the order in which a client will probably need them. */
const GUESSES = 'guesses'

type BytesLink = Pick<PrimaryLink, 'reachable' | 'quietMs' | 'byteLanes' | 'request'>

export class LinkBytes {
  readonly #link: BytesLink
  readonly #isGuess: boolean
  #received = 0
  #receivedMs = Number.NEGATIVE_INFINITY

  /** `isGuess`: no client has asked for these bytes yet, so the primary counts no use, and sends only what it has. */
  constructor(link: BytesLink, isGuess = false) {
    this.#link = link
    this.#isGuess = isGuess
  }

  get reachable(): boolean {
    return this.#link.reachable
  }

  get quietMs(): number {
    return Math.min(this.#link.quietMs, performance.now() - this.#receivedMs)
  }

  /** Milliseconds since bytes of a blob last arrived. */
  get idleMs(): number {
    return performance.now() - this.#receivedMs
  }

  /** Blob bytes received since the start. */
  get received(): number {
    return this.#received
  }

  async *read(
    stored: StoredBlob,
    scope: string,
    start: number,
    end: number,
    signal?: AbortSignal,
  ): AsyncIterable<Uint8Array> {
    if (start >= end) return
    const lanes = this.#link.byteLanes
    const lane = stored.size <= (lanes > 1 ? LARGEST_ON_LANES : LARGEST_ON_LANE) ? 'bytes' : undefined
    const get: GetRange = async (range, signal) => {
      const isWhole = range.start === 0 && range.end === stored.size
      const headers = isWhole ? {} : { range: `bytes=${range.start}-${range.end - 1}` }
      const demand = { bytes: range.end - range.start, owner: this.#isGuess ? GUESSES : stored.digest }
      return (await this.#get('blobs', stored, scope, { headers, lane, demand, ...(signal && { signal }) })).body
    }
    const range = { start, end }
    for await (const chunk of lane && lanes > 1 ? inParts(range, lanes, get, signal) : await get(range, signal)) {
      this.#count(chunk)
      yield chunk
    }
  }

  async *bundle(ask: BundleAsk, signal: AbortSignal, bytes: number): AsyncGenerator<BundledBlob, void, undefined> {
    const body = encodeBundleAsk(ask).toString()
    const [query, lane] = this.#isGuess ? (['?guess', 'bytes'] as const) : []
    const reply = await this.#link.request('POST', `/fleet/v1/bundle${query ?? ''}`, {
      body,
      signal,
      lane,
      demand: { bytes, owner: GUESSES },
    })
    if (reply.status !== 200) {
      await reply.body.dump()
      if (reply.status === 404) throw new RegistryError('unsupported', 'The primary is older than bundles')
      throw new RegistryError('unavailable', `The primary answered ${reply.status} for a bundle`)
    }
    let left = ask.digests.length
    for await (const blob of decodeBundle(reply.body)) {
      if (left-- === 0) throw new RegistryError('upstream', 'The primary sent more blobs than were asked for')
      this.#count(blob.bytes)
      yield blob
    }
  }

  async leaves(stored: StoredBlob, scope: string, signal?: AbortSignal): Promise<Uint8Array> {
    const expected = Math.max(1, Math.ceil(stored.size / 65536)) * 32
    const reply = await this.#get('leaves', stored, scope, signal ? { signal } : {})
    const wrong = () =>
      new RegistryError('upstream', `The primary sent the wrong number of leaf hashes for ${stored.digest}`)
    const leaves = await collect(reply.body, expected, wrong)
    if (leaves.length !== expected) throw wrong()
    return leaves
  }

  #count(bytes: Uint8Array): void {
    this.#received += bytes.length
    this.#receivedMs = performance.now()
  }

  async #get(what: 'blobs' | 'leaves', stored: StoredBlob, scope: string, request: LinkRequest): Promise<LinkReply> {
    const path = `/fleet/v1/${what}/${stored.digest}?scope=${encodeURIComponent(scope)}${this.#isGuess ? '&guess' : ''}`
    const reply = await this.#link.request('GET', path, request)
    if (reply.status === 200 || reply.status === 206) return reply
    await reply.body.dump()
    throw new RegistryError(
      reply.status === 404 ? 'missing' : 'unavailable',
      `The primary answered ${reply.status} for the blob ${stored.digest}`,
    )
  }
}
