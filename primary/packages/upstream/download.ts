/**
 * The download of one version of an upstream's file. It goes on by Range after a break or an interruption, and fetches parts ahead of itself.
 * A further reply counts only if its validator and size are those of the first. Without a validator, a checksum must be known, which the
 * caller verifies; otherwise there is only the first reply.
 */

import type { ByteRange } from '../../../protocol/runtime/bytes.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { resumed } from '../../../protocol/stores/blobs/resumed.js'
import { brokeOff, type UpstreamReply } from './client.js'
import { contentLengthOf, contentRangeOf } from './reply.js'
import { TurnClaim } from './turns.js'

/** Sends the request for the file once more, with further headers. undefined: the file has no address any more. */
export type RequestAgain = (headers: Record<string, string>, claim: TurnClaim) => Promise<UpstreamReply | undefined>

export interface DownloadParts {
  first: UpstreamReply
  /** Absent: the bytes did not come from a request. */
  again: RequestAgain | undefined
  /** The claim of the first request. */
  claim: TurnClaim
  size: number | undefined
  hasChecksum: boolean
}

const PASSING = /^upstream_(broke_off|passing|failed|hangs|paused|throttled)$/

export class Download {
  /** A strong ETag, or else the date. undefined: nothing tells this version from the next. */
  readonly validator: string | undefined
  readonly #parts: DownloadParts
  readonly #again: RequestAgain | undefined
  #hasRanges: boolean

  constructor(parts: DownloadParts) {
    const { first, again, claim, size, hasChecksum } = parts
    const acceptsRanges = first.headers.get('accept-ranges')?.toLowerCase()
    // A server that compresses while it sends need not give the same bytes twice.
    const isRepeatable = size !== undefined || encodingOf(first) === 'identity'
    this.#parts = parts
    this.validator = validatorOf(first)
    this.#again = isRepeatable && (this.validator !== undefined || hasChecksum) ? again : undefined
    this.#hasRanges = this.#again !== undefined && acceptsRanges !== 'none'
    claim.canPause = this.#hasRanges && acceptsRanges === 'bytes'
  }

  body(): AsyncIterable<Uint8Array> {
    const { first, claim, size } = this.#parts
    const open = (start: number) => this.#open(start, size, claim)
    return resumed({ start: 0, first: first.body, open, isPassing })
  }

  /** The bytes are not verified. undefined: the upstream sends no ranges. */
  part({ start, end }: ByteRange): AsyncIterable<Uint8Array> | undefined {
    if (!this.#hasRanges) return undefined
    const claim = new TurnClaim('relayed')
    return resumed({ start, open: (at) => this.#open(at, end, claim), isPassing })
  }

  async #open(
    start: number,
    end: number | undefined,
    claim: TurnClaim,
  ): Promise<AsyncIterable<Uint8Array> | undefined> {
    const { size, claim: own } = this.#parts
    if (start === end) return nothing()
    const range = `bytes=${start}-${end === undefined || end === size ? '' : end - 1}`
    const reply = await this.#again?.({ range, ...(this.validator && { 'if-range': this.validator }) }, claim)
    if (!reply) return undefined
    const isWhole = reply.status === 200
    const sent = isWhole ? { start: 0, size: contentLengthOf(reply) } : contentRangeOf(reply)
    const isUsable = sent && sent.start <= start && this.#isSameVersion(reply, sent.size)
    if (isWhole) this.#hasRanges = own.canPause = false
    // The download itself skips what it has. For a part, that would be no faster than the download.
    if (isUsable && (!isWhole || claim === own)) return within(reply, sent.start, start, end ?? sent.size)
    reply.cancel()
    return undefined
  }

  /** Some servers ignore If-Range, so their reply is compared too. A 206 may leave out the date (RFC 9110 section 15.3.7). */
  #isSameVersion(reply: UpstreamReply, itsSize: number | undefined): boolean {
    const { first, size } = this.#parts
    const [etag, itsEtag] = [first.headers.get('etag'), reply.headers.get('etag')]
    const itsValidator = this.validator === etag ? itsEtag : reply.headers.get('last-modified')
    const isConfirmed = itsValidator === this.validator || (itsValidator === undefined && reply.status === 206)
    return (
      (this.validator === undefined || isConfirmed) &&
      agree(etag, itsEtag) &&
      agree(size, itsSize) &&
      encodingOf(reply) === encodingOf(first)
    )
  }
}

/** A date tells versions apart only once its second is over (RFC 9110 section 8.8.2.2). */
function validatorOf({ headers }: UpstreamReply): string | undefined {
  const [etag, modified] = [headers.get('etag'), headers.get('last-modified')]
  if (etag && !etag.startsWith('W/')) return etag
  const modifiedMs = Date.parse(modified ?? '')
  return Number.isNaN(modifiedMs) || modifiedMs >= Date.parse(headers.get('date') ?? '') ? undefined : modified
}

/** The bytes from `start` to `end` of a reply that begins at `offset`. A server may send less than was asked for, which counts as a break. */
async function* within(
  { body, url }: UpstreamReply,
  offset: number,
  start: number,
  end = Number.POSITIVE_INFINITY,
): AsyncGenerator<Uint8Array, void, undefined> {
  let at = offset
  for await (const chunk of body) {
    if (at + chunk.length > start) yield chunk.subarray(Math.max(0, start - at), Math.min(chunk.length, end - at))
    at += chunk.length
    if (at > end) return
  }
  if (at < (Number.isFinite(end) ? end : start)) throw brokeOff(url)
}

async function* nothing(): AsyncGenerator<Uint8Array, void, undefined> {}

function agree<Value>(one: Value | undefined, other: Value | undefined): boolean {
  return one === undefined || other === undefined || one === other
}

function encodingOf({ headers }: UpstreamReply): string {
  return headers.get('content-encoding')?.toLowerCase() ?? 'identity'
}

function isPassing(error: unknown): boolean {
  return error instanceof RegistryError && PASSING.test(error.code ?? '')
}
