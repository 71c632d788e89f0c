/**
 * Copies the pending files of one repository. Many are fetched side by side, and those of one group are published in their order. Memory
 * depends on the size of the window, not on the number of files.
 */

import { isInternalError } from '../../formats/text/inventory.js'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { ImportedFile } from '../../protocol/format/imported-file.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import type { Destination } from './destination.js'
import { fetchRecord, stepsFor } from './exported-record.js'
import { fetchedBytes, fetchItem } from './fetch.js'
import type { ItemOutcome, ItemState, Journal, JournalItem } from './journal.js'
import type { RoundProgress } from './progress.js'
import { checkItemPath, publishItem } from './publish.js'
import { fileCountOf, type SourceItem } from './source.js'
import { followState } from './version-state.js'

export interface CopyParts {
  destination: Destination
  journal: Journal
  read: (item: SourceItem) => AsyncIterable<Uint8Array>
  /** Why packages of an export cannot be imported in this round, by name. */
  heldBack: ReadonlyMap<string, string> | undefined
  /** The plan's limit. */
  requests: number
  progress: RoundProgress
  /** The listing contained only new files, so it cannot show that a version has lost a tag. */
  isQuick: boolean
  onUnexpected: (error: unknown) => void
}

/** The maximum number of files in flight. */
const WINDOW = 256
const SETTLE_MS = 1000
/** After this many files in a row the source or the primary counts as down, and the round is postponed. */
const MOST_UNAVAILABLE = 20
/** Further files that collided wait for the next round. */
const MOST_COLLIDED = 10_000
const REMOVED_HERE = 'It was copied, and then removed here. The source still has it'

export class Copy {
  /** The number of files that were copied or changed. */
  files = 0
  readonly #parts: CopyParts
  readonly #fetching: ParallelQueue
  /** The last file of each group in the window. */
  readonly #lastOf = new Map<string, Promise<void>>()
  #outcomes: ItemOutcome[] = []
  #done = 0
  /** Files that collided with another one here, which the round may yet replace or remove. */
  readonly #collided: string[] = []
  #hasReplaced = false
  #unavailable = 0
  #failure: { error: unknown } | undefined

  constructor(parts: CopyParts) {
    this.#parts = parts
    // More files than requests are in flight, because a file no longer occupies a request while it is synced to the disk.
    this.#fetching = new ParallelQueue(parts.requests * 3)
  }

  async run(): Promise<void> {
    const { journal } = this.#parts
    for (let before = -1; this.#done > before;) {
      before = this.#done
      await journal.reopen(['early'])
      await this.#pass()
    }
    await journal.failWaiting()
  }

  /** Makes the files pending again that collided, if the round has replaced or removed any file since. Returns their number. */
  async reopenCollided(hasRemoved: boolean): Promise<number> {
    const ids = hasRemoved || this.#hasReplaced ? this.#collided.splice(0) : []
    if (ids.length > 0) await this.#parts.journal.settle(ids.map((id) => ({ id, state: 'pending' })))
    return ids.length
  }

  async #pass(): Promise<void> {
    const { journal, destination } = this.#parts
    const window = new Set<Promise<void>>()
    let freed = (): void => undefined
    let settledMs = performance.now()
    try {
      for await (const row of journal.inState('pending')) {
        while (window.size >= WINDOW) await new Promise<void>((resolve) => (freed = resolve))
        if (this.#failure || destination.signal.aborted) break
        const copied: Promise<void> = this.#copy(row, this.#lastOf.get(row.group)).then(() => {
          if (this.#lastOf.get(row.group) === copied) this.#lastOf.delete(row.group)
          window.delete(copied)
          freed()
        })
        this.#lastOf.set(row.group, copied)
        window.add(copied)
        if (performance.now() - settledMs < SETTLE_MS) continue
        settledMs = performance.now()
        await this.#settle()
      }
      // The last files may take hours.
      while (window.size > 0) {
        await new Promise<void>((resolve) => (freed = resolve))
        if (performance.now() - settledMs < SETTLE_MS) continue
        settledMs = performance.now()
        await this.#settle()
      }
    } catch (error) {
      this.#failure ??= { error }
    }
    await Promise.all(window)
    await this.#settle()
    destination.signal.throwIfAborted()
    if (this.#failure) throw this.#failure.error
  }

  async #settle(): Promise<void> {
    const outcomes = this.#outcomes
    this.#outcomes = []
    if (outcomes.length > 0) await this.#parts.journal.settle(outcomes)
  }

  /** Never rejects. `previous`: the file before it in its group. */
  async #copy(row: JournalItem, previous: Promise<void> | undefined): Promise<void> {
    const { destination, progress } = this.#parts
    const { id, item } = row
    let isFetched = false
    try {
      if (item.refusal !== undefined) throw new RegistryError('invalid', item.refusal)
      const publish = await this.#prepare(row)
      isFetched = true
      await previous
      this.#requireRunning()
      // The list may be replaced while the file is published, so it is read afterwards.
      const outcomes = await publish()
      this.#outcomes.push(...outcomes)
      this.#done++
      this.files += outcomes.filter(({ state }) => state === 'done').length * fileCountOf(item)
      this.#unavailable = 0
    } catch (error) {
      await previous
      if (this.#failure || destination.signal.aborted) return
      const outcome = this.#failed(row, error, isFetched)
      this.#outcomes.push({ id, ...outcome })
      if (outcome.state === 'early') return
    }
    progress.ended(item)
  }

  /** Fetches the bytes of an item, and returns the function that publishes them. */
  async #prepare(row: JournalItem): Promise<() => Promise<ItemOutcome[]>> {
    const { destination } = this.#parts
    const { id, item } = row
    if (!item.exported) {
      checkItemPath(item)
      const stored = hasSameBytes(row) ? undefined : await this.#fetch(item)
      return () => this.#publish(row, stored)
    }
    const { record } = item.exported
    const reason = this.#parts.heldBack?.get(record.part_of ?? record.package)
    if (reason !== undefined) throw new RegistryError('missing', reason)
    const files = await fetchRecord(destination, record, (file) => this.#fetch(file, item))
    return async () => {
      const notes = await destination.commitIncrement(await stepsFor(destination, record, files))
      return [{ id, state: 'done', reason: notes.join('; ') || undefined }]
    }
  }

  /** `counted`: the item that the bytes count for. */
  #fetch(item: SourceItem, counted = item): Promise<StoredBlob> {
    const { destination, read, progress } = this.#parts
    return this.#fetching.run(() => {
      this.#requireRunning()
      return fetchItem(destination, item, () => progress.counted(counted, read(item)))
    })
  }

  /** `stored`: undefined if only the state of the version has changed. */
  async #publish(row: JournalItem, stored: StoredBlob | undefined): Promise<ItemOutcome[]> {
    const { destination, journal, isQuick, progress } = this.#parts
    const { id, group, item, copied, recorded = '' } = row
    const used = new Map<string, SourceItem>()
    const replaces = stored !== undefined && (await journal.ownsFile(row))
    this.#hasReplaced ||= replaces
    const { file, notes } = stored
      ? await publishItem(destination, item, stored, this.#partsOf(group, used), replaces)
      : { file: await destination.repository.file(recorded), notes: [] }
    const isRemoved = !stored && !file && recorded !== '' && item.yanked === undefined
    if (isRemoved) return [{ id, state: 'diverged', reason: REMOVED_HERE }]
    if (isQuick && item.tags?.length) await journal.outdateTagged(row)
    // A version that was published anew has lost its yank and its deprecation.
    const before = copied && stored ? withoutRepeatedMarks(copied, item) : copied
    const followed = file && (await followState(destination, { file, before, now: item }))
    notes.push(...(followed?.notes ?? []))
    for (const part of used.values()) progress.ended(part)
    const reason = [...new Set(notes)].join('; ') || undefined
    const parts = [...used.keys()].map((part): ItemOutcome => ({ id: part, state: 'done' }))
    return [...parts, { id, state: followed?.lacksTag ? 'diverged' : 'done', recorded: file?.path, reason }]
  }

  #partsOf(group: string, used: Map<string, SourceItem>): Pick<ImportedFile, 'part' | 'partsBelow'> {
    const { destination, journal } = this.#parts
    return {
      partsBelow: async (prefix) => {
        const rows = await journal.parts(group, prefix)
        for (const row of rows) used.set(row.id, row.item)
        return [...new Set(rows.map(({ item }) => item.path))]
      },
      part: async (path) => {
        // A part may be listed several times, with other fields.
        const rows = (await journal.parts(group, path)).filter(({ item }) => item.path === path)
        const [first] = rows
        if (!first) throw new RegistryError('upstream', `It needs ${path}, which the source does not list`)
        const stored = await this.#fetch(first.item)
        for (const row of rows) used.set(row.id, row.item)
        return fetchedBytes(destination, stored)
      },
    }
  }

  #failed(row: JournalItem, error: unknown, isFetched: boolean): { state: ItemState; reason: string } {
    if (!(error instanceof RegistryError)) {
      this.#parts.onUnexpected(error)
      return { state: 'failed', reason: 'An unexpected error; the log of the primary says more' }
    }
    const { kind, message: reason } = error
    // A file that gets the same error of the server as before is lost at the source, which says nothing about the other files.
    const isLost = isInternalError(error) && reason === row.reason
    if (kind === 'unavailable' && !isLost && ++this.#unavailable >= MOST_UNAVAILABLE) this.#failure = { error }
    if (kind === 'conflict' && error.code !== 'published_here' && this.#collided.length < MOST_COLLIDED)
      this.#collided.push(row.id)
    if (kind === 'missing' && isFetched) return { state: 'early', reason }
    return { state: kind === 'invalid' ? 'refused' : 'failed', reason }
  }

  #requireRunning(): void {
    this.#parts.destination.signal.throwIfAborted()
    if (this.#failure) throw this.#failure.error
  }
}

function withoutRepeatedMarks(copied: SourceItem, { yanked, deprecated }: SourceItem): SourceItem {
  return {
    ...copied,
    ...(yanked !== undefined && { yanked: undefined }),
    ...(deprecated !== undefined && { deprecated: undefined }),
  }
}

/** A source may learn further digests of a file, so those that both listings have decide. */
function hasSameBytes({ item, copied }: JournalItem): boolean {
  if (!copied || (copied.yanked !== undefined && item.yanked === undefined)) return false
  const before = new Map(Object.entries(copied.digests ?? {}))
  const shared = Object.entries(item.digests ?? {}).filter(([name]) => before.has(name))
  if (shared.length > 0) return shared.every(([name, value]) => before.get(name) === value)
  return item.size === copied.size && item.revision === copied.revision && item.publishedAt === copied.publishedAt
}
