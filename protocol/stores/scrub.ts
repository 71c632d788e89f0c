/**
 * Reads all blobs of a content store again at a limited rate, to find and repair damage before anybody needs the bytes. The store itself reports
 * damage (`onDamage`).
 */
import { setTimeout } from 'node:timers/promises'
import type { Digest, ScopedPath, StoredBlob } from '../contract/records/files.js'
import { RegistryError } from '../runtime/errors.js'
import { GivingWay } from '../runtime/giving-way.js'
import { Periodic } from '../runtime/periodic.js'
import { PACKED_BYTES } from './blobs/layout.js'
import type { ContentStore } from './blobs/store.js'
import type { Metadata } from './metadata/metadata.js'

/** Shorter pauses are not worth a timer. */
const PAUSE_MS = 10
/** Small blobs that are read at the same time, since waiting for the disk or a bucket takes longer than hashing them. */
const AT_ONCE = 8
const FIRST_MS = 600_000
const EVERY_MS = 86_400_000

export interface ScrubOptions {
  store: Pick<ContentStore, 'check'>
  blobs: AsyncIterable<PlacedBlob>
  bytesPerSecond: number
  /** Counts of an interrupted run that this one continues. They grow while it runs. Default: none. */
  done?: ScrubResult
  /** Reports progress. */
  onBytes?: (bytes: number) => void
  /** Called whenever all blobs that were taken from `blobs` so far are checked and counted. */
  onChecked?: () => void | Promise<void>
  signal: AbortSignal
}

export interface PlacedBlob {
  stored: StoredBlob
  scope: string
}

export interface ScrubResult {
  blobs: number
  bytes: number
  /** Number of blobs that could not be repaired. */
  damaged: number
}

export async function scrub(options: ScrubOptions): Promise<ScrubResult> {
  const { store, bytesPerSecond, onBytes, signal } = options
  const { done = { blobs: 0, bytes: 0, damaged: 0 } } = options
  const before = done.bytes
  const begunMs = performance.now()
  const read = async (bytes: number): Promise<void> => {
    done.bytes += bytes
    onBytes?.(bytes)
    const aheadMs = ((done.bytes - before) / bytesPerSecond) * 1000 - (performance.now() - begunMs)
    if (aheadMs > PAUSE_MS) await setTimeout(aheadMs, undefined, { signal })
  }
  const check = async ({ stored, scope }: PlacedBlob): Promise<void> => {
    done.blobs++
    try {
      for await (const chunk of store.check(stored, scope, signal)) await read(chunk.length)
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      // The blob may have been deleted since it was listed.
      if (error.kind === 'corrupt') done.damaged++
    }
  }
  const pace = new GivingWay(signal)
  for await (const group of inGroups(options.blobs)) {
    if (pace.isDue) await pace.pause()
    signal.throwIfAborted()
    const checks = group.map(check)
    await Promise.allSettled(checks)
    await Promise.all(checks)
    signal.throwIfAborted()
    await options.onChecked?.()
  }
  return done
}

/** Takes no blob from `blobs` before the previous group is done. */
async function* inGroups(blobs: AsyncIterable<PlacedBlob>): AsyncGenerator<PlacedBlob[], void, undefined> {
  const group: PlacedBlob[] = []
  for await (const blob of blobs)
    if (group.push(blob) === AT_ONCE || blob.stored.size > PACKED_BYTES) yield group.splice(0)
  if (group.length > 0) yield group
}

export interface RecordedBlobsOptions {
  store: Pick<ContentStore, 'list'>
  metadata: Pick<Metadata, 'file'>
  /** Finds where a digest is recorded. */
  holders: (digest: Digest) => Promise<ScopedPath[]>
}

/** The blobs of a store with their records. Blobs without a record are skipped, because their correct hash tree is unknown. */
export async function* withRecords({
  store,
  metadata,
  holders,
}: RecordedBlobsOptions): AsyncGenerator<PlacedBlob, void, undefined> {
  for await (const { digest } of store.list())
    for (const { scope, path } of await holders(digest)) {
      const stored = await metadata.file(scope, path)
      if (stored?.digest !== digest) continue
      yield { stored, scope }
      break
    }
}

export interface ScrubberOptions extends RecordedBlobsOptions {
  store: Pick<ContentStore, 'list' | 'check'>
  bytesPerSecond: number
  onDone: (done: ScrubResult) => void
  onError: (error: unknown) => void
}

/** Scrubs the store once a day, until it is closed. */
export class Scrubber {
  readonly #stop = new AbortController()
  readonly #periodic: Periodic
  #bytes = 0

  constructor({ onDone, onError, ...options }: ScrubberOptions) {
    const { signal } = this.#stop
    const onBytes = (bytes: number) => {
      this.#bytes += bytes
    }
    this.#periodic = new Periodic(
      async () => onDone(await scrub({ ...options, blobs: withRecords(options), onBytes, signal })),
      EVERY_MS,
      (error) => signal.aborted || onError(error),
    )
  }

  /** Number of bytes read since the start. */
  get bytes(): number {
    return this.#bytes
  }

  start(): void {
    this.#periodic.start(FIRST_MS)
  }

  async close(): Promise<void> {
    this.#stop.abort()
    await this.#periodic.close()
  }
}
