/**
 * Asks the primary about the listings of upstreams, and gets them over the line. The answer to a question brings the listing along, packed
 * and as its difference from the one that this node read last (primary/fleet/listings.ts). A listing is unpacked into the cache when it is
 * first read. If anything goes wrong with that, it is fetched like any other blob.
 */

import { createHash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { z } from 'zod'
import type { Position } from '../../protocol/contract/records/changes.js'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import { MOST_PACKED_BYTES, unpackListing } from '../../protocol/contract/wire/packed-listing.js'
import { AWAY, type OriginCheck } from '../../protocol/format/freshness.js'
import { unlessLate } from '../../protocol/registry/kinds/checks.js'
import { notGuessed } from '../../protocol/registry/kinds/not-guessed.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { lru } from '../../protocol/runtime/lru.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { BufferedBytes } from '../../protocol/stores/disk/disk-bytes.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { NodeBlobs } from '../cache/blobs.js'
import { type LinkReply, type PrimaryLink, refusal } from '../link/link.js'

export interface LinkListingsParts {
  link: Pick<PrimaryLink, 'request' | 'reachable'>
  metadata: Pick<Metadata, 'listing' | 'package'>
  blobs: Pick<NodeBlobs, 'has' | 'open' | 'take' | 'throttle'>
  reached: (position: Position, timeoutMs: number) => Promise<boolean>
  /** Called with the number of bytes of each packed listing. */
  onArrived: (bytes: number) => void
}

export interface ListingQuestion {
  scope: string
  name: string
  reference?: string | undefined
  mustRevalidate?: boolean | undefined
  /** No client has asked yet (remote/guessing.ts). */
  isGuess?: boolean
  /** The digest of a draft that this node has (drafts.ts). */
  holds?: Digest | undefined
}

interface PackedListing {
  packed: Uint8Array
  base: StoredBlob | undefined
}

/** A primary of the previous version sends neither of the last two fields, and an answer of 404 has none. */
const answerShape = z
  .object({
    known: z.boolean(),
    stale: z.boolean(),
    age: z.number(),
    epoch: z.number(),
    number: z.number(),
    listing: z.string(),
    isDifference: z.boolean(),
  })
  .partial()
type ListingAnswer = z.infer<typeof answerShape>

interface SentQuestion {
  reply: LinkReply
  base: StoredBlob | undefined
}

interface ComingAnswer {
  /** Resolves when the primary begins to reply. */
  head: Promise<unknown>
  answer: Promise<ListingAnswer>
}

/** How long a reader waits for the primary to begin a reply that may bring the listing, and one that must. Then peers are asked, too. */
const [COMING_MS, PACKED_MS] = [1_000, 3_000]
const RECORD_MS = 10_000
const MOST_BYTES = MOST_PACKED_BYTES + 64 * 1024
const [WAITING_BYTES, WAITING_MS] = [16 * 1024 * 1024, 120_000]
const BASES = 20_000
/** A guess unpacks a listing into memory, and only if rules need it. */
const LARGEST_GUESSED = 16 * 1024 * 1024

export class LinkListings {
  readonly #parts: LinkListingsParts
  /** Listings that have arrived and were not read yet, by digest. */
  readonly #waiting = new LRUCache<string, PackedListing>({
    maxSize: WAITING_BYTES,
    sizeCalculation: ({ packed }) => packed.length + 200,
    ttl: WAITING_MS,
    ttlAutopurge: true,
  })
  /** The listing of each package that was read last. */
  readonly #bases = lru<StoredBlob>(BASES)
  /** Replies that may bring the listing of a package. The feed can tell of that listing before they end. */
  readonly #coming = new Map<string, ComingAnswer>()
  readonly #storing = new Map<Digest, Promise<void>>()

  constructor(parts: LinkListingsParts) {
    this.#parts = parts
  }

  /** Like `RepositoryOrigin.check`. */
  async check({ scope, name, reference, mustRevalidate, isGuess, holds }: ListingQuestion): Promise<OriginCheck> {
    const {
      known = false,
      stale = false,
      age,
      epoch,
      number,
      listing,
    } = await this.#ask('listing', scope, name, {
      ...(reference === undefined ? {} : { reference }),
      ...(mustRevalidate ? { anew: '' } : {}),
      ...(isGuess ? { guess: '' } : {}),
      ...(holds && { holds }),
    }).answer
    if (epoch !== undefined && number !== undefined)
      await this.#reached({ epoch, number: Math.min(number, (await this.#recordedAt(scope, name, listing)) ?? number) })
    return { known, stale, ...(age === undefined ? {} : { ageSeconds: age }) }
  }

  async open(scope: string, name: string, blob: StoredBlob): Promise<Bytes> {
    const { blobs } = this.#parts
    const { digest } = blob
    if (!(await blobs.has(digest))) {
      const storing =
        this.#storing.get(digest) ?? this.#store(scope, name, blob).finally(() => this.#storing.delete(digest))
      this.#storing.set(digest, storing)
      await storing.catch(() => undefined)
    }
    const bytes = await blobs.open(blob, scope)
    this.#bases.set(keyOf(scope, name), blob)
    return bytes
  }

  /** Like `open`, but leaves the cache as it is. Throws if the listing is neither there nor has come with an answer. */
  async peek(scope: string, blob: StoredBlob): Promise<Bytes> {
    const { blobs } = this.#parts
    if (await blobs.has(blob.digest)) return blobs.open(blob, scope)
    const waiting = this.#waiting.get(blob.digest)
    if (!waiting || blob.size > LARGEST_GUESSED) throw notGuessed()
    const bytes = await collect(await this.#unpacked(scope, blob, waiting))
    if (createHash('sha256').update(bytes).digest('hex') !== blob.digest) throw notGuessed()
    return new BufferedBytes(bytes, 'primary')
  }

  /** The cache keeps bytes under their own digest, so wrong ones never pass for the listing. */
  async #store(scope: string, name: string, blob: StoredBlob): Promise<void> {
    const { link, blobs } = this.#parts
    const isLacked = () => link.reachable && !this.#waiting.has(blob.digest)
    if (isLacked()) await unlessSilent(this.#coming.get(keyOf(scope, name)), COMING_MS)
    if (isLacked()) await unlessSilent(this.#ask('packed', scope, name, {}), PACKED_MS)
    const waiting = this.#waiting.get(blob.digest)
    this.#waiting.delete(blob.digest)
    if (waiting) await blobs.take(await this.#unpacked(scope, blob, waiting), blob.size)
  }

  async #unpacked(
    scope: string,
    { size }: StoredBlob,
    { packed, base }: PackedListing,
  ): Promise<AsyncIterable<Uint8Array>> {
    return unpackListing(packed, size, base && (await this.#parts.blobs.open(base, scope)))
  }

  #ask(verb: 'listing' | 'packed', scope: string, name: string, more: Record<string, string>): ComingAnswer {
    const key = keyOf(scope, name)
    const head = this.#request(verb, scope, name, more)
    const coming = { head, answer: head.then((sent) => this.#read(sent)) }
    const forget = () => void (this.#coming.get(key) === coming && this.#coming.delete(key))
    this.#coming.set(key, coming)
    coming.answer.then(forget, forget)
    return coming
  }

  async #request(verb: string, scope: string, name: string, more: Record<string, string>): Promise<SentQuestion> {
    const recorded = await this.#recorded(scope, name)
    // A listing that waits here need not come again, but only one in the cache can be a base.
    const waiting = recorded && this.#waiting.has(recorded.digest) ? recorded : undefined
    const base =
      waiting || more.holds ? undefined : await this.#firstHeld([recorded, this.#bases.get(keyOf(scope, name))])
    const query = new URLSearchParams({ scope, package: name, holds: (waiting ?? base)?.digest ?? '', ...more })
    return { reply: await this.#parts.link.request('GET', `/fleet/v1/${verb}?${query}`), base }
  }

  async #read({ reply, base }: SentQuestion): Promise<ListingAnswer> {
    const body = await collect(reply.body, MOST_BYTES)
    if (reply.status === 404) return {}
    if (reply.status >= 400) throw refusal(reply, body.toString('utf8'))
    const end = body.includes('\n') ? body.indexOf('\n') : body.length
    const answer = answerShape.safeParse(jsonIn(body.toString('utf8', 0, end))).data
    if (!answer) throw new RegistryError('upstream', 'The primary gave an answer that cannot be read')
    const { listing, isDifference } = answer
    const packed = body.subarray(end + 1)
    if (packed.length === 0 || listing === undefined) return answer
    if (base || !isDifference) this.#waiting.set(listing, { packed, base: isDifference ? base : undefined })
    this.#parts.onArrived(packed.length)
    await this.#parts.blobs.throttle(packed.length)
    return answer
  }

  async #firstHeld(blobs: readonly (StoredBlob | undefined)[]): Promise<StoredBlob | undefined> {
    for (const blob of blobs) if (blob && (await this.#parts.blobs.has(blob.digest))) return blob
    return undefined
  }

  async #recorded(scope: string, name: string): Promise<StoredBlob | undefined> {
    return (await this.#parts.metadata.listing(scope, name))?.blob
  }

  /**
   * The log number up to which this node must have come if its rows have the listing already. Rows can be read a moment before the change
   * that wrote them is applied, and until then clients get the index that was rendered earlier.
   */
  async #recordedAt(scope: string, name: string, digest: string | undefined): Promise<number | undefined> {
    if (digest === undefined || digest !== (await this.#recorded(scope, name))?.digest) return undefined
    return (await this.#parts.metadata.package(scope, name))?.last
  }

  async #reached(position: Position): Promise<void> {
    if (await this.#parts.reached(position, RECORD_MS)) return
    throw new RegistryError('unavailable', 'What the upstream offers has not reached this node yet', { retryAfter: 2 })
  }
}

/** Waits for the end of a reply if it begins in time. Never rejects. */
async function unlessSilent(coming: ComingAnswer | undefined, patienceMs: number): Promise<void> {
  if (!coming || (await unlessLate(coming.head, patienceMs).catch(() => AWAY)) === AWAY) return
  await coming.answer.catch(() => undefined)
}

function keyOf(scope: string, name: string): string {
  return `${scope}\0${name}`
}
