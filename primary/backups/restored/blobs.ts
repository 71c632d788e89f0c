/** The blobs that restored records name, removed files included, since these can be restored for some time. */

import type pg from 'pg'
import type { Digest, StoredBlob } from '../../../protocol/contract/records/files.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { failpoint } from '../../../protocol/runtime/failpoint.js'
import { isUnreadable } from '../../../protocol/stores/blobs/descriptor.js'
import type { ContentStore } from '../../../protocol/stores/blobs/store.js'
import { MetadataState } from '../../../protocol/stores/metadata/state.js'
import type { DeclaredState } from '../../database/declared-state.js'
import { PostgresRows } from '../../database/postgres/rows.js'
import type { BackupContents } from '../contents/backup-contents.js'
import { type BlobRecovery, fetchMissing, type MissingOptions } from '../rescue/missing.js'
import { ahead, begun } from '../streams.js'
import { withRestoredSchema } from './schema.js'

const PAGE = 1000
/** Small files that are made durable together. A large one counts as several, since it needs more memory. */
const AT_ONCE = 256
const MOST_WEIGHT = 8
const WEIGHT_BYTES = 128 * 1024

/** Adds the blobs that the content store lacks or has damaged. `damaged`: those of the latter that the backup could not replace. */
export async function copyBlobs(
  url: string,
  declared: DeclaredState,
  contents: BackupContents,
  blobs: ContentStore,
  onProgress: (sentence: string) => void,
): Promise<{ copied: number; lost: number; damaged: Set<Digest> }> {
  const done = { copied: 0, lost: 0, damaged: new Set<Digest>() }
  const copy = async (stored: StoredBlob) => {
    const isHeld = await blobs.has(stored.digest)
    if (isHeld && (await isIntact(blobs, stored))) return
    const isThere = await begun(contents.blob(stored))
      .then((bytes) => blobs.write(bytes, { limit: stored.size, expected: stored }))
      .then(() => true, orLost)
    failpoint('restore-blob-copied')
    if (!isThere && isHeld) done.damaged.add(stored.digest)
    if (!isThere) done.lost++
    else if (++done.copied % 1000 === 0) onProgress(`${done.copied} blobs`)
  }
  return await withRestoredSchema(url, async (client) => {
    await client.query('begin')
    for await (const _ of ahead(currentBlobs(client), AT_ONCE, copy, weightOf));
    const metadata = await MetadataState.open(new PostgresRows(client), { epoch: 1, number: 0 })
    metadata.snapshots.readFrom(blobs)
    const first = declared.firstBlobs(metadata).map(({ stored }) => stored)
    for await (const _ of ahead(first, AT_ONCE, copy, weightOf));
    const kept = declared.otherBlobs(client, metadata, {
      onUnreadable: (name) => onProgress(`${name} cannot be read yet`),
    })
    for await (const _ of ahead(
      kept,
      AT_ONCE,
      ({ stored }) => copy(stored),
      ({ stored }) => weightOf(stored),
    ));
    return done
  })
}

async function isIntact(blobs: ContentStore, stored: StoredBlob): Promise<boolean> {
  try {
    for await (const _ of blobs.check(stored, ''));
    return true
  } catch (error) {
    const isLost = error instanceof RegistryError && (error.kind === 'corrupt' || error.code === 'blob_missing')
    if (isLost || isUnreadable(error)) return false
    throw error
  }
}

function weightOf({ size }: StoredBlob): number {
  return Math.min(MOST_WEIGHT, 1 + Math.floor(size / WEIGHT_BYTES))
}

/** Blobs that the restored records name and the content store lacks. The primary asks nodes for them. */
export async function missingIn(
  restored: pg.Pool,
  declared: DeclaredState,
  store: ContentStore,
  damaged: ReadonlySet<Digest> = new Set(),
): Promise<BlobRecovery> {
  const blobs: MissingOptions['blobs'] = {
    has: async (digest) => !damaged.has(digest) && store.has(digest),
    write: (body, options) => store.write(body, options),
  }
  const nobody = { fetch: async () => undefined, retry: () => undefined }
  const metadata = await MetadataState.open(new PostgresRows(restored), { epoch: 1, number: 0 })
  metadata.snapshots.readFrom(store)
  return await fetchMissing({ pool: restored, declared, blobs, pieceRequests: nobody, metadata }, () => undefined)
}

/** Blobs that the backup lacks or has damaged are asked of nodes later. */
function orLost(error: unknown): false {
  if (error instanceof RegistryError && ['missing', 'corrupt'].includes(error.kind)) return false
  throw error
}

async function* currentBlobs(client: pg.Client): AsyncGenerator<StoredBlob, void, undefined> {
  await client.query(
    `declare current_blobs no scroll cursor for
     select distinct on (digest) digest, stored from (
       select coalesce(digest, listing_digest) as digest,
         case kind when 'file' then value::json else value::json -> 'blob' end as stored
       from record where until is null and kind in ('file', 'listing')) as found
     where digest is not null order by digest`,
  )
  for (;;) {
    const { rows } = await client.query<{ digest: Digest; stored: StoredBlob }>(`fetch ${PAGE} from current_blobs`)
    if (rows.length === 0) return
    for (const { digest, stored } of rows) yield { digest, size: stored.size, root: stored.root, hashes: {} }
  }
}
