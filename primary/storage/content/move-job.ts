/** The job that moves the bytes of all files to another place while the registry is used. */

import type pg from 'pg'
import { z } from 'zod'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { someOf } from '../../../protocol/runtime/some-of.js'
import type { ContentStore } from '../../../protocol/stores/blobs/store.js'
import type { DeclaredState } from '../../database/declared-state.js'
import type { KeptBlob } from '../../database/feature-state.js'
import { isShared } from '../../database/term.js'
import { type JobKind, jobKind, type RunningJob } from '../../jobs/job.js'
import type { PrimaryStorage } from '../open.js'
import { DISK, isPlace, placeName, readPlace, writePlace } from './place.js'
import { publishedAmong } from './published-files.js'
import { recordedBlobs } from './recorded-blobs.js'
import { isWhole } from './whole.js'

type MoveParts = Pick<PrimaryStorage, 'content' | 'pool' | 'state'>

export type StorageMoveReport = { place: string; files: number; copied: number; copiedBytes: number }

const MAX_URL = 2000
/** Files that the error names. The job's log has the others. */
const NAMED = 5

export function moveJob(storage: MoveParts, declared: DeclaredState): JobKind {
  const { pool } = storage
  const { blobs, places } = storage.content
  return jobKind({
    name: 'storage-move',
    summary: 'Moves all files to another place: a bucket, or the disk of the primary',
    input: z.strictObject({
      to: z.string().max(MAX_URL).refine(isPlace, 'must be disk, or a bucket such as s3://bucket/prefix'),
      allow_missing: z.boolean().optional(),
    }),
    run: async ({ to, allow_missing: allowsMissing }, job): Promise<StorageMoveReport> => {
      const from = (await readPlace(pool))?.url ?? DISK
      // A repeated run finds its work done.
      if (from === to) return { place: to, files: 0, copied: 0, copiedBytes: 0 }
      if (placeName(from) === placeName(to))
        throw new RegistryError('conflict', `The files are at ${placeName(to)} already; choose another prefix`)
      if (to !== DISK) await (await places.claim(to).catch(refuseSettings)).renew()
      else if (await isShared(pool))
        throw new RegistryError('conflict', 'Several primaries run, and need their files in a bucket')
      const target = await places.open(to)
      const total = await countBlobs(pool)
      const { files, copied, bytes } = await blobs.move(target, {
        onSwitch: async () => {
          const lacking = await lackingIn(target, storage, declared, job)
          for (const name of lacking) job.log(`${name} is missing or damaged, and was not moved`)
          if (lacking.length > 0 && !allowsMissing) throw incomplete(lacking, from)
          await writePlace(pool, { url: to, previous: from })
        },
        onProgress: (done) => job.progress({ done: done.files, total: Math.max(total, done.files), unit: 'files' }),
        onDamaged: (digest) => job.log(`${digest} is damaged and was not copied`),
        signal: job.signal,
      })
      return { place: to, files, copied, copiedBytes: bytes }
    },
  })
}

/** The names of the files that must exist and that a store lacks. */
async function lackingIn(
  target: ContentStore,
  { pool, state, content }: MoveParts,
  declared: DeclaredState,
  job: RunningJob,
): Promise<string[]> {
  // The move has verified only the blobs that the old place has, too.
  const isThere = async (digest: Digest): Promise<boolean> =>
    (await target.has(digest)) && ((await content.blobs.has(digest)) || isWhole(target, digest, job.signal))
  const absent: Digest[] = []
  for await (const { stored } of recordedBlobs(pool, '')) {
    job.signal.throwIfAborted()
    if (!(await isThere(stored.digest))) absent.push(stored.digest)
  }
  const kept: KeptBlob[] = []
  const others = declared.otherBlobs(pool, state, { onUnreadable: (name) => job.log(`${name} cannot be read`) })
  for (const some of [declared.firstBlobs(state), others])
    for await (const blob of some) {
      job.signal.throwIfAborted()
      if (await isThere(blob.stored.digest)) continue
      kept.push(blob)
      absent.push(blob.stored.digest)
    }
  return (await publishedAmong(pool, state, absent, kept)).map(({ repository, path }) => `${repository}/${path}`)
}

function incomplete(names: readonly string[], from: string): RegistryError {
  return new RegistryError(
    'corrupt',
    `The files stay at ${placeName(from)}, because these are missing or damaged there: ${someOf(names, NAMED)}. Repair them with \`cairn storage check\`, or move without them with --allow-missing`,
  )
}

/** The job must not wait and try again when only another URL, or other credentials, can help. */
function refuseSettings(error: unknown): never {
  if (!(error instanceof RegistryError && error.code === 'bucket_refused')) throw error
  throw new RegistryError('invalid', error.message, { cause: error })
}

async function countBlobs(pool: Pick<pg.Pool, 'query'>): Promise<number> {
  const { rows } = await pool.query<{ count: string }>(
    "select count(distinct digest) from record where kind = 'file' and until is null",
  )
  return Number(rows[0]?.count ?? 0)
}
