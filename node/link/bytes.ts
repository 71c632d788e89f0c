/**
 * Fetches blob bytes from the primary for the mesh: ranges, the leaf hashes that pieces are verified against, and bundles of small blobs.
 * The bytes are unverified.
 */

import { RegistryError } from '../../protocol/errors.js'
import type { StoredBlob } from '../../protocol/records/files.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { type BundleAsk, type BundledBlob, decodeBundle, encodeBundleAsk } from '../../protocol/wire/swarm.js'
import type { LinkReply, PrimaryLink } from './link.js'

/** A larger blob gets connections of its own, so that it delays no others. */
const LARGEST_ON_LANE = 8 * 1024 * 1024

export class LinkBytes {
  readonly #link: Pick<PrimaryLink, 'reachable' | 'quietMs' | 'request'>
  readonly #isGuess: boolean
  #received = 0
  #receivedMs = Number.NEGATIVE_INFINITY

  /** `isGuess`: no client has asked for these bytes yet, so the primary counts no use, and sends only what it has. */
  constructor(link: Pick<PrimaryLink, 'reachable' | 'quietMs' | 'request'>, isGuess = false) {
    this.#link = link
    this.#isGuess = isGuess
  }

  get reachable(): boolean {
    return this.#link.reachable
  }

  get quietMs(): number {
    return Math.min(this.#link.quietMs, performance.now() - this.#receivedMs)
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
    const whole = start === 0 && end === stored.size
    const reply = await this.#get('blobs', stored, scope, whole ? {} : { range: `bytes=${start}-${end - 1}` }, signal)
    for await (const chunk of reply.body) {
      this.#count(chunk)
      yield chunk
    }
  }

  async *bundle(ask: BundleAsk, signal: AbortSignal): AsyncGenerator<BundledBlob, void, undefined> {
    const body = encodeBundleAsk(ask).toString()
    const [query, lane] = this.#isGuess ? (['?guess', 'bytes'] as const) : []
    const reply = await this.#link.request('POST', `/fleet/v1/bundle${query ?? ''}`, { body, signal, lane })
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
    const reply = await this.#get('leaves', stored, scope, {}, signal)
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

  async #get(
    what: 'blobs' | 'leaves',
    stored: StoredBlob,
    scope: string,
    headers: Record<string, string>,
    signal?: AbortSignal,
  ): Promise<LinkReply> {
    const path = `/fleet/v1/${what}/${stored.digest}?scope=${encodeURIComponent(scope)}${this.#isGuess ? '&guess' : ''}`
    const lane = what === 'blobs' && stored.size <= LARGEST_ON_LANE ? 'bytes' : undefined
    const reply = await this.#link.request('GET', path, { headers, lane, ...(signal ? { signal } : {}) })
    if (reply.status === 200 || reply.status === 206) return reply
    await reply.body.dump()
    throw new RegistryError(
      reply.status === 404 ? 'missing' : 'unavailable',
      `The primary answered ${reply.status} for the blob ${stored.digest}`,
    )
  }
}
