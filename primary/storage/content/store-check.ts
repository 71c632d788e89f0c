/**
 * Compares the content store with the records: reads every blob that the registry needs, and has those repaired that are damaged, missing or
 * unreadable (repairs.ts). The jobs `scrub` and `storage-check` both do this.
 */

import type { Digest } from '../../../protocol/contract/records/files.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { ContentStore } from '../../../protocol/stores/blobs/store.js'
import { type PlacedBlob, type ScrubResult, scrub } from '../../../protocol/stores/scrub.js'
import type { DeclaredState } from '../../database/declared-state.js'
import type { KeepingMetadata } from '../../database/feature-state.js'
import type { RunningJob } from '../../jobs/job.js'
import { recordedBlobs } from './recorded-blobs.js'
import { type FaultyBlob, type RepairCounts, type RepairParts, Repairs } from './repairs.js'

export const CHECK_JOBS: readonly string[] = ['scrub', 'storage-check']

export interface StoreCheckParts extends RepairParts {
  declared: Pick<DeclaredState, 'firstBlobs' | 'otherBlobs'>
  metadata: RepairParts['metadata'] & KeepingMetadata
  bytesPerSecond: number
  onBytes?: (bytes: number) => void
}

export type StoreCheckReport = Omit<ScrubResult & RepairCounts, 'missing' | 'unreadable'>

/** Faulty blobs are repaired together, since a blob that no node has takes seconds. */
const REPAIRED_AT_ONCE = 128
/** The job's position does not move while faulty blobs wait, so they wait for at most this many others. */
const MOST_WAITED = 2000

/** Whether the error of a failed check is one that `checkStore` throws for lost files. A job keeps only the message. */
export function isFinding(error: string | undefined): boolean {
  return / files could not be (repaired|read)$/.test(error ?? '')
}

/** Throws `corrupt` if a file is lost. */
export async function checkStore(parts: StoreCheckParts, job: RunningJob): Promise<StoreCheckReport> {
  const { alarm } = parts
  const lostBefore = [...alarm.lost]
  const { damaged, missing, unreadable, ...result } = await readAll(parts, job)
  alarm.hasFailedCheck = damaged + missing + unreadable > 0
  if (damaged + missing > 0)
    throw new RegistryError('corrupt', `${damaged} damaged and ${missing} missing files could not be repaired`)
  if (unreadable > 0) throw new RegistryError('corrupt', `${unreadable} of ${result.blobs} files could not be read`)
  // What a check has read before an interruption may have been damaged since.
  if (job.position === undefined) await alarm.clear(lostBefore)
  return { ...result, damaged }
}

async function readAll(parts: StoreCheckParts, job: RunningJob): Promise<ScrubResult & RepairCounts> {
  const { pool, declared, metadata, blobs, alarm, bytesPerSecond, onBytes = () => undefined } = parts
  const { after = '', ...before } = (job.position ?? {}) as Partial<ScrubResult & RepairCounts> & { after?: string }
  const done = { blobs: 0, bytes: 0, damaged: 0, missing: 0, unreadable: 0, repaired: 0, ...before }
  const repairs = new Repairs(parts, job, done)
  const faulty: FaultyBlob[] = []
  const healed = new Set<Digest>()
  const check: ContentStore['check'] = async function* (stored, scope, signal) {
    // A repair moves the blob to another pack.
    const blob = { stored, scope, pack: blobs.packOf?.(stored.digest) }
    try {
      yield* blobs.check(stored, scope, signal)
      if (healed.delete(stored.digest)) repairs.noteHealed(blob)
    } catch (error) {
      if (!(error instanceof RegistryError) || job.signal.aborted) throw error
      faulty.push({ ...blob, error })
    }
  }
  /** undefined: the recorded blobs are through. The others are checked again after an interruption. */
  let last: string | undefined
  let repairedAt = done.blobs
  const onChecked = async (): Promise<void> => {
    if (faulty.length > 0 && faulty.length < REPAIRED_AT_ONCE && done.blobs - repairedAt < MOST_WAITED) return
    await repairs.repair(faulty.splice(0))
    repairedAt = done.blobs
    if (last !== undefined) job.progress({ done: done.bytes, unit: 'bytes' }, { after: last, ...done })
  }
  const onUnreadable = (name: string): void => {
    done.unreadable++
    job.log(`${name} cannot be read`)
  }
  async function* recorded(): AsyncGenerator<PlacedBlob, void, undefined> {
    for await (const blob of recordedBlobs(pool, after)) {
      last = blob.stored.digest
      yield blob
    }
    last = undefined
    yield* declared.firstBlobs(metadata)
  }
  const unwatch = alarm.watch((damage) => damage.healed && healed.add(damage.digest))
  try {
    // The other blobs are named in the first ones, which must be repaired before.
    for (const some of [recorded(), declared.otherBlobs(pool, metadata, { onUnreadable })]) {
      await scrub({ store: { check }, blobs: some, bytesPerSecond, done, onBytes, onChecked, signal: job.signal })
      await repairs.repair(faulty.splice(0))
    }
  } finally {
    unwatch()
  }
  repairs.logPacks()
  return done
}
