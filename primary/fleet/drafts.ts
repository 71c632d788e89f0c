/** Sends drafts to nodes (protocol/contract/wire/draft.ts). They are made through the repository's rules, so a node gets no file that these refuse. */

import { type DraftHead, encodeDraft } from '../../protocol/contract/wire/draft.js'
import { packListing } from '../../protocol/contract/wire/packed-listing.js'
import type { SingleRepository } from '../../protocol/format/repository.js'
import type { Reply } from '../../protocol/http/reply.js'
import { notGuessed } from '../../protocol/registry/kinds/not-guessed.js'
import type { Drafts, FileDraft, ListingDraft } from '../../protocol/registry/kinds/remote/drafts.js'
import { BufferedBytes } from '../../protocol/stores/disk/disk-bytes.js'

export interface FleetDraftsParts {
  drafts: { listings: Pick<Drafts<ListingDraft>, 'aged'>; files: Pick<Drafts<FileDraft>, 'aged'> }
}

/** `repository`: the view for guesses. */
export async function answerDraft(
  { drafts }: FleetDraftsParts,
  repository: SingleRepository,
  query: URLSearchParams,
  onBlobBytes: (bytes: number) => void,
): Promise<Reply> {
  const reply = (head: DraftHead, bytes?: Uint8Array): Reply => {
    onBlobBytes(bytes?.length ?? 0)
    return { status: 200, headers: { 'content-type': 'application/octet-stream' }, body: encodeDraft(head, bytes) }
  }
  const path = query.get('path')
  if (path !== null) {
    const file = await repository.file(path)
    if (!file) return reply({ ageMs: 0 })
    const { draft } = drafts.files.aged(repository.record, path) ?? {}
    if (draft?.file !== file || !(file.size <= Number(query.get('most')))) throw notGuessed()
    return reply({ ageMs: 0, file }, draft.bytes)
  }
  const name = query.get('package') ?? ''
  const { known } = (await repository.upstream?.renew(name)) ?? {}
  // A recorded listing reaches the node through the log.
  if (known) throw notGuessed()
  const { draft, ageMs = 0 } = drafts.listings.aged(repository.record, name) ?? {}
  if (!draft) return reply({ ageMs })
  const { blob, at, bytes } = draft
  const isHeld = blob.digest === query.get('holds')
  const packed = isHeld ? undefined : await packListing(new BufferedBytes(bytes, 'cache'), undefined)
  return reply({ ageMs, listing: { blob, at } }, packed)
}
