/**
 * Makes the primary's drafts (protocol/registry/kinds/remote/drafts.ts). The code that fetches a listing or file for a client runs unchanged, but over a
 * ledger and a store that only keep its result in memory.
 */

import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { LARGEST_DRAFT } from '../../../protocol/contract/wire/draft.js'
import type { OriginCheck } from '../../../protocol/format/freshness.js'
import { notGuessed } from '../../../protocol/registry/kinds/not-guessed.js'
import type { OriginFileRequest } from '../../../protocol/registry/kinds/origin.js'
import {
  type AgedDraft,
  DRAFT_MS,
  Drafts,
  type FileDraft,
  LARGEST_FILE_DRAFT,
  type ListingDraft,
  listingDraftMs,
} from '../../../protocol/registry/kinds/remote/drafts.js'
import { ListingCache } from '../../../protocol/registry/kinds/remote/listings.js'
import { collect, singleChunk } from '../../../protocol/runtime/chunks.js'
import { Hasher } from '../../../protocol/stores/blobs/hashing.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import { BufferedBytes } from '../../../protocol/stores/disk/disk-bytes.js'
import type { Proposal } from '../../../protocol/stores/metadata/ledger.js'
import type { Documents, UpstreamDocument } from './documents.js'
import { UpstreamFiles, type UpstreamFilesParts } from './files.js'
import type { ListingCheck, PackageListingParts } from './listing.js'
import type { UpstreamRequests } from './requests.js'
import { SideDocuments } from './side-documents.js'
import type { TurnClaim } from './turns.js'

export interface UpstreamListingDraft extends ListingDraft {
  /** What is remembered about the upstream's documents, by their keys. */
  documents: ReadonlyMap<string, UpstreamDocument>
}

export type UpstreamDraftsParts = PackageListingParts & UpstreamFilesParts & { requests: UpstreamRequests }

/** Memory for each of the two kinds. */
const DRAFTS_BYTES = 64 * 1024 * 1024
/** Reading a larger document takes so long that its round trip hardly counts, and would delay clients. */
const LARGEST_DOCUMENT = 4 * 1024 * 1024

export class UpstreamDrafts {
  readonly listings: Drafts<UpstreamListingDraft>
  readonly files: Drafts<FileDraft>
  readonly #parts: UpstreamDraftsParts

  constructor(parts: UpstreamDraftsParts) {
    const nowMs = () => Date.parse(parts.now())
    this.listings = new Drafts(DRAFTS_BYTES, nowMs)
    this.files = new Drafts(DRAFTS_BYTES, nowMs)
    this.#parts = parts
  }

  /** `check` reads the upstream's listing with the given parts. An earlier draft is only revalidated. */
  draftListing(
    repository: RepositoryRecord,
    name: string,
    mustRevalidate: boolean,
    check: (parts: PackageListingParts) => Promise<OriginCheck>,
  ): Promise<void> {
    return this.listings.make(repository, name, listingDraftMs(repository, mustRevalidate), async () => {
      const earlier = this.listings.get(repository, name)
      const scratch = new Scratch(this.#parts, earlier)
      await check({
        ...this.#parts,
        ...scratch.parts,
        metadata: { ...scratch.parts.metadata, listing: async () => earlier },
        listings: { know: () => undefined, read: (...asked) => new ListingCache(2 * LARGEST_DRAFT).read(...asked) },
        maxDocumentBytes: Math.min(LARGEST_DOCUMENT, this.#parts.maxDocumentBytes),
        replaced: { compareListing: async () => undefined },
      })
      const { step, bytes, documents } = scratch
      const fetched = step?.kind === 'listing' ? { blob: step.blob, at: this.#parts.now(), bytes } : earlier
      return { draft: fetched && { ...fetched, documents }, ageMs: 0 }
    })
  }

  draftFile(repository: RepositoryRecord, wanted: OriginFileRequest, claim: TurnClaim): Promise<void> {
    return this.files.make(repository, wanted.path, DRAFT_MS, async (): Promise<AgedDraft<FileDraft>> => {
      // The listing tells where the file lies.
      const owner = await wanted.owner()
      const scratch = new Scratch(this.#parts, this.listings.get(repository, wanted.package))
      const requests = this.#parts.requests.claimedBy(claim)
      const sideDocuments = new SideDocuments({ ...this.#parts, requests, nowMs: Date.now })
      const maxFileBytes = Math.min(LARGEST_FILE_DRAFT, this.#parts.maxFileBytes)
      const files = new UpstreamFiles({ ...this.#parts, ...scratch.parts, requests, sideDocuments, maxFileBytes })
      const file = owner && (await (await files.fetch(repository, wanted))?.whole())
      return { draft: file && { file, bytes: scratch.bytes }, ageMs: 0 }
    })
  }

  /** Records the draft of a listing, because a client has asked for it. undefined: there is none that is good enough. */
  async recordListing(
    repository: RepositoryRecord,
    name: string,
    mustRevalidate: boolean,
  ): Promise<OriginCheck | undefined> {
    const { metadata, documents, blobs, ledger, by } = this.#parts
    const { scope } = repository
    const aged = this.listings.forClient(repository, name, listingDraftMs(repository, mustRevalidate))
    try {
      if (!aged || (await metadata.listing(scope, name))) return undefined
      const { draft, ageMs } = aged
      const said = { known: draft !== undefined, stale: false, ageSeconds: Math.ceil(ageMs / 1000) }
      if (!draft) return said
      const blob = await blobs.write(singleChunk(draft.bytes), { limit: LARGEST_DRAFT })
      for (const [key, document] of draft.documents) await documents.put(scope, key, document)
      await ledger.commit({ scope, steps: [{ kind: 'listing', package: name, blob }], by })
      return said
    } finally {
      this.listings.forget(repository, name)
    }
  }

  takeFile(repository: RepositoryRecord, path: string): AgedDraft<FileDraft> | undefined {
    const aged = this.files.forClient(repository, path)
    this.files.forget(repository, path)
    return aged
  }
}

export function withoutLargeDocuments({ parseLarge: _, ...listing }: ListingCheck['listing']): ListingCheck['listing'] {
  return listing
}

/** Takes the place of everything that one fetch writes to. */
class Scratch {
  readonly documents: Map<string, UpstreamDocument>
  readonly parts: Pick<PackageListingParts, 'ledger' | 'blobs' | 'documents'> &
    Pick<UpstreamFilesParts, 'metadata'> & {
      metadata: Pick<PackageListingParts['metadata'], 'files'>
    }
  step: Proposal['steps'][number] | undefined
  bytes: Uint8Array = new Uint8Array()

  constructor({ metadata, documents, now }: UpstreamDraftsParts, earlier: UpstreamListingDraft | undefined) {
    this.documents = new Map(earlier?.documents)
    const heldFile = (): FileRecord | undefined =>
      this.step?.kind === 'hold'
        ? { ...this.step.file, package: this.step.package, version: this.step.version, publishedAt: now() }
        : undefined
    const write: Blobs['write'] = async (body, { hashes, limit }) => {
      this.bytes = await collect(body, Math.min(limit, LARGEST_DRAFT), notGuessed)
      const hasher = new Hasher(hashes)
      hasher.update(this.bytes)
      return hasher.finish().stored
    }
    const open: Blobs['open'] = async ({ digest }) =>
      new BufferedBytes(digest === earlier?.blob.digest ? earlier.bytes : this.bytes, 'cache')
    const remembered: Documents = {
      get: async (scope, key) => this.documents.get(key) ?? documents.get(scope, key),
      put: async (_, key, document) => void this.documents.set(key, document),
    }
    const commit = async ({ steps }: Proposal) => {
      this.step = steps[0]
    }
    this.parts = {
      blobs: { write, open },
      documents: remembered,
      ledger: { commit },
      metadata: {
        file: async () => heldFile(),
        files: (...asked) => metadata.files(...asked),
        stamp: (...asked) => metadata.stamp(...asked),
        version: (...asked) => metadata.version(...asked),
        versions: (...asked) => metadata.versions(...asked),
      },
    }
  }
}
