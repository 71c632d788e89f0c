/**
 * Gets drafts (protocol/registry/kinds/remote/drafts.ts) from the primary. When a client asks for one, the node asks the primary as it does for any miss,
 * which has the draft recorded. But the client does not wait for that answer (claimed-drafts.ts), and the bytes do not cross again.
 */

import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { decodeDraft } from '../../protocol/contract/wire/draft.js'
import { unpackListing } from '../../protocol/contract/wire/packed-listing.js'
import { AWAY } from '../../protocol/format/freshness.js'
import { unlessLate } from '../../protocol/registry/kinds/checks.js'
import { notGuessed } from '../../protocol/registry/kinds/not-guessed.js'
import type { OriginFileRequest } from '../../protocol/registry/kinds/origin.js'
import {
  type AgedDraft,
  DRAFT_MS,
  Drafts,
  type FileDraft,
  idOf,
  LARGEST_FILE_DRAFT,
  type ListingDraft,
  listingDraftMs,
} from '../../protocol/registry/kinds/remote/drafts.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { neverBack } from '../../protocol/runtime/clock.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import type { NodeBlobs } from '../cache/blobs.js'
import type { LinkReply, PrimaryLink } from '../link/link.js'
import { ClaimedDrafts } from './claimed-drafts.js'

export interface LinkDraftsParts {
  link: Pick<PrimaryLink, 'request' | 'reachable'>
  blobs: Pick<NodeBlobs, 'has' | 'take' | 'throttle'>
  /** Whether a large file at this path should come as a patch, or through a neighbour. */
  isShared: (scope: string, path: string) => Promise<boolean>
  /** Called with the number of bytes of each draft. */
  onArrived: (bytes: number) => void
}

/** Memory for each of the two kinds. */
const DRAFTS_BYTES = 48 * 1024 * 1024
const LARGEST_SHARED = 256 * 1024
/** A guess may wait long for its turn at the upstream, so a client waits only this long for the reply to begin. */
const PATIENCE_MS = 1_000

export class LinkDrafts {
  readonly listings = new Drafts<ListingDraft>(DRAFTS_BYTES, neverBack())
  readonly files = new Drafts<FileDraft>(DRAFTS_BYTES, neverBack())
  /** The views for clients. */
  readonly claimed: { listings: ClaimedDrafts<ListingDraft>; files: ClaimedDrafts<FileDraft> }
  readonly #parts: LinkDraftsParts
  /** The heads of the replies that will bring files. */
  readonly #heads = new Map<string, Promise<unknown>>()

  constructor(parts: LinkDraftsParts) {
    this.#parts = parts
    const canRecord = () => parts.link.reachable
    this.claimed = {
      listings: new ClaimedDrafts(this.listings, canRecord),
      files: new ClaimedDrafts(this.files, canRecord),
    }
  }

  draftListing(repository: RepositoryRecord, name: string, mustRevalidate: boolean): Promise<void> {
    const fetch = async (): Promise<AgedDraft<ListingDraft>> => {
      const earlier = this.listings.get(repository, name)
      const query = { package: name, holds: earlier?.blob.digest ?? '', ...(mustRevalidate && { anew: '' }) }
      const { listing, ageMs, bytes: packed } = await this.#read(await this.#request(repository, query))
      if (!listing || listing.blob.digest === earlier?.blob.digest) return { draft: listing && earlier, ageMs }
      const bytes = await collect(unpackListing(packed, listing.blob.size, undefined))
      return { draft: { ...listing, bytes: verified(bytes, listing.blob) }, ageMs }
    }
    return this.listings.make(repository, name, listingDraftMs(repository, mustRevalidate), fetch)
  }

  draftFile(repository: RepositoryRecord, { path }: Pick<OriginFileRequest, 'path'>): Promise<void> {
    return this.files.make(repository, path, DRAFT_MS, async () => {
      const head = this.#parts
        .isShared(repository.scope, path)
        .then((isShared) =>
          this.#request(repository, { path, most: String(isShared ? LARGEST_SHARED : LARGEST_FILE_DRAFT) }),
        )
      const id = idOf(repository, path)
      this.#heads.set(id, head)
      try {
        const { file, bytes } = await this.#read(await head)
        if (file && file.path !== path) throw notGuessed()
        return { draft: file && { file, bytes: verified(bytes, file) }, ageMs: 0 }
      } finally {
        this.#heads.delete(id)
      }
    })
  }

  /** Resolves when the primary has recorded or refused all drafts that clients have got. */
  async settled(): Promise<void> {
    await Promise.all([this.claimed.listings.settled(), this.claimed.files.settled()])
  }

  /** Moves the draft of a listing into the cache, because a client has asked for it. Returns its digest; undefined: there is none. */
  async keepListing(repository: RepositoryRecord, name: string): Promise<Digest | undefined> {
    const draft = this.listings.get(repository, name)
    return draft && this.#keep(draft.blob, draft.bytes)
  }

  /** The same for a file. It waits for a draft that is crossing the line. */
  async keepFile(repository: RepositoryRecord, path: string): Promise<Digest | undefined> {
    const head = this.#heads.get(idOf(repository, path))
    if (head && (await unlessLate(head, PATIENCE_MS).catch(() => AWAY)) !== AWAY)
      await this.files.underWay(repository, path)
    const draft = this.files.get(repository, path)
    return draft && this.#keep(draft.file, draft.bytes)
  }

  async #keep({ digest, size }: StoredBlob, bytes: Uint8Array): Promise<Digest> {
    const { blobs } = this.#parts
    if (!(await blobs.has(digest))) await blobs.take(singleChunk(bytes), size)
    return digest
  }

  async #request({ scope }: RepositoryRecord, asked: Record<string, string>): Promise<LinkReply> {
    const path = `/fleet/v1/draft?${new URLSearchParams({ scope, guess: '', ...asked })}`
    const reply = await this.#parts.link.request('GET', path, { lane: 'path' in asked ? 'bytes' : 'answers' })
    if (reply.status === 200) return reply
    await reply.body.dump()
    throw notGuessed()
  }

  async #read({ body }: LinkReply): ReturnType<typeof decodeDraft> {
    const draft = await decodeDraft(body)
    this.#parts.onArrived(draft.bytes.length)
    await this.#parts.blobs.throttle(draft.bytes.length)
    return draft
  }
}

function verified(bytes: Uint8Array, { digest, size }: StoredBlob): Uint8Array {
  if (bytes.length === size && sha256(bytes) === digest) return bytes
  throw notGuessed()
}
