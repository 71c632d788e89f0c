/** Adds the blobs that records name to a backup. The lists of them are kept in the place itself, so that their number needs no memory. */

import type pg from 'pg'
import type { Digest } from '../../protocol/contract/records/files.js'
import { GivingWay } from '../../protocol/runtime/giving-way.js'
import type { KeptBlob } from '../database/feature-state.js'
import type { RecordedBlob } from './contents/backup-contents.js'
import { PackedBlobs } from './contents/packed-blobs.js'
import { type Sealing, type SealingOutcome, type SealingSetup, withSealing } from './sealing.js'
import { ahead } from './streams.js'
import { blobPath, type Vault } from './vault.js'

export interface AddedBlobs {
  count: number
  bytes: number
  lists: Digest[]
  /** Number of blobs that earlier backups did not have. */
  added: number
  addedBytes: number
  /** Number of recorded blobs that the content store lacks, because they were evicted or lost. */
  absent: number
  damaged: Digest[]
  /** The absent and the damaged blobs. */
  leftOut: Digest[]
  /** Lists of those. */
  retried: Digest[]
}

export interface AddBlobsOptions extends Pick<SealingSetup, 'content' | 'key' | 'sealing' | 'usesPacks'> {
  /** Lists from `listBlobs`. */
  recorded: readonly Digest[]
  /** Lists what the place has, which is faster than to ask for each. */
  isFull: boolean
  signal: AbortSignal | undefined
  onProgress: (done: number, unit: 'files') => void
}

const LIST_LENGTH = 10_000
/** Blobs that a thread is given together. */
const BATCH = { blobs: 256, bytes: 16 * 1024 * 1024 }

/**
 * Lists blobs of the records that were made after a position of the log, those that have been replaced since included: with them, a restore
 * can go back to any position, and snapshots have their files. The lists are in the order of the digests.
 */
export async function listBlobs(
  vault: Vault,
  client: pg.Client,
  kept: readonly KeptBlob[],
  after: number,
): Promise<Digest[]> {
  await client.query(
    `declare blobs no scroll cursor for
     select distinct on (digest) digest, size from (
       select coalesce(digest, listing_digest) as digest,
         coalesce(value::json ->> 'size', value::json -> 'blob' ->> 'size')::bigint as size
       from record where since > ${after} and kind in ('file', 'listing')
       union all select * from unnest($1::text[], $2::bigint[])) as found
     where digest is not null order by digest`,
    [kept.map(({ stored }) => stored.digest), kept.map(({ stored }) => stored.size)],
  )
  const lists: Digest[] = []
  for (;;) {
    const { rows } = await client.query<{ digest: Digest; size: string }>(`fetch ${LIST_LENGTH} from blobs`)
    if (rows.length === 0) break
    lists.push(await vault.addList(rows.map(({ digest, size }) => ({ digest, size: Number(size) }))))
  }
  if (lists.length > 0) await vault.files.settle()
  return lists
}

export function addBlobs(vault: Vault, options: AddBlobsOptions): Promise<AddedBlobs> {
  const { content, key, sealing, usesPacks, signal } = options
  const setup = {
    place: vault.place,
    allow: vault.allow,
    credentials: vault.credentials,
    content,
    key,
    sealing,
    usesPacks,
  }
  return withSealing(setup, signal, (threads) => addUnknown(vault, threads, options))
}

async function addUnknown(vault: Vault, threads: Sealing, options: AddBlobsOptions): Promise<AddedBlobs> {
  const { recorded, isFull, signal, onProgress, key, usesPacks } = options
  const done: AddedBlobs = {
    count: 0,
    bytes: 0,
    lists: [],
    added: 0,
    addedBytes: 0,
    absent: 0,
    damaged: [],
    leftOut: [],
    retried: [],
  }
  const pace = new GivingWay(signal)
  const add = async (batch: ComparedBlob[]): Promise<[RecordedBlob, SealingOutcome | 'known'][]> => {
    signal?.throwIfAborted()
    const unknown = batch.filter(({ isKnown }) => !isKnown).map(({ blob }) => blob)
    const outcomes = unknown.length > 0 ? await threads.add(unknown) : []
    const outcomeOf = new Map(unknown.map(({ digest }, index) => [digest, outcomes[index]]))
    return batch.map(({ blob }) => [blob, outcomeOf.get(blob.digest) ?? 'known'])
  }
  const hasFile = comparison(vault, key, isFull)
  const isPacked = usesPacks ? packComparison(vault, key) : undefined
  const isKnown = async (blob: RecordedBlob) => {
    if (pace.isDue) await pace.pause()
    return (await hasFile(blob)) || (await isPacked?.(blob)) === true
  }
  const leftOut = new Map<Digest, RecordedBlob>()
  for (const list of recorded) {
    const blobs = await vault.list(list)
    const kept: RecordedBlob[] = []
    for await (const batch of ahead(inBatches(blobs, isKnown), threads.atOnce, add))
      for (const [blob, outcome] of batch) {
        if (outcome === 'absent' || outcome === 'damaged') {
          // A blob that is tried again may have a new record, too.
          if (leftOut.has(blob.digest)) continue
          if (outcome === 'absent') done.absent++
          else done.damaged.push(blob.digest)
          leftOut.set(blob.digest, blob)
          continue
        }
        if (outcome === 'added') {
          done.added++
          done.addedBytes += blob.size
        }
        done.count++
        done.bytes += blob.size
        onProgress(done.count, 'files')
        kept.push(blob)
      }
    if (kept.length > 0) done.lists.push(kept.length === blobs.length ? list : await vault.addList(kept))
  }
  done.leftOut = [...leftOut.keys()]
  const all = [...leftOut.values()]
  for (let at = 0; at < all.length; at += LIST_LENGTH)
    done.retried.push(await vault.addList(all.slice(at, at + LIST_LENGTH)))
  return done
}

interface ComparedBlob {
  blob: RecordedBlob
  /** The place has it. */
  isKnown: boolean
}

async function* inBatches(
  blobs: readonly RecordedBlob[],
  isKnown: (blob: RecordedBlob) => Promise<boolean>,
): AsyncGenerator<ComparedBlob[], void, undefined> {
  let batch: ComparedBlob[] = []
  let bytes = 0
  for (const blob of blobs) {
    const one = { blob, isKnown: await isKnown(blob) }
    batch.push(one)
    if (!one.isKnown) bytes += blob.size
    if (batch.length < BATCH.blobs && bytes < BATCH.bytes) continue
    yield batch
    batch = []
    bytes = 0
  }
  if (batch.length > 0) yield batch
}

/** Returns a function that tells whether a pack has a blob. A damaged record does not count, so the blob is added again. */
function packComparison({ files }: Vault, key: string): (blob: RecordedBlob) => Promise<boolean> {
  const packed = new PackedBlobs(files, key)
  const found = new Set<string>()
  return async (blob) => {
    const { pack } = (await packed.find(blob)) ?? {}
    // An interrupted backup may have left a pack whose name is not durable. `has` makes the next `settle` cover it.
    if (pack !== undefined && !found.has(pack) && (await files.has(pack))) found.add(pack)
    return pack !== undefined && found.has(pack)
  }
}

/** Returns a function that tells whether a blob has a file of its own in the place. For a full backup, call it in the order of the digests. */
function comparison({ files }: Vault, key: string, isFull: boolean): (blob: RecordedBlob) => Promise<boolean> {
  if (!isFull) return ({ digest }) => files.has(blobPath(key, digest))
  const listed = files.list(`${key}/blobs`)[Symbol.asyncIterator]()
  let next: Awaited<ReturnType<typeof listed.next>> | undefined
  return async ({ digest }) => {
    const path = blobPath(key, digest)
    next ??= await listed.next()
    while (!next.done && next.value.path < path) next = await listed.next()
    return !next.done && next.value.path === path
  }
}
