/**
 * A draft is an upstream's listing or file that a guess (guessing.ts) has fetched before any client asked for it. It exists only in memory,
 * and for a minute at most. No record names it, so it counts nowhere and evicts nothing. The first request of a client has it recorded in
 * the usual way, which then takes no request to the upstream.
 */
import { LRUCache } from 'lru-cache'
import type { StoredBlob } from '../../../contract/records/files.js'
import type { FileRecord } from '../../../contract/records/packages.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import { AGAIN_MS, GUESS_AHEAD_MS } from '../checks.js'
import { notGuessed } from '../not-guessed.js'

export interface ListingDraft {
  blob: StoredBlob
  /** ISO 8601: when it was fetched. */
  at: string
  bytes: Uint8Array
}

export interface FileDraft {
  /** The record that the file will get. */
  file: FileRecord
  bytes: Uint8Array
}

/** The drafts of one kind that a view of a repository may read. Keys are names of packages, or paths. */
export interface DraftView<Draft> {
  get(repository: RepositoryRecord, key: string): Draft | undefined
  /** Waits for the origin's answer about the key, unless a draft can stand in for it. The request to the origin goes on. */
  unlessDrafted<T>(
    repository: RepositoryRecord,
    key: string,
    answer: Promise<T>,
    maxAgeMs: number,
  ): Promise<T | undefined>
}

export interface DraftViews {
  listings: DraftView<ListingDraft>
  files: DraftView<FileDraft>
}

export interface AgedDraft<Draft> {
  /** undefined: the upstream has no such thing. */
  draft: Draft | undefined
  /** Time since the upstream confirmed it. */
  ageMs: number
}

interface KeptDraft<Draft> {
  repository: RepositoryRecord
  draft: Draft | undefined
  confirmedMs: number
  madeMs: number
}

/** A file's size is known only once it is on its way, so this is what one wrong guess may waste. */
export const LARGEST_FILE_DRAFT = 2 * 1024 * 1024
export const DRAFT_MS = 60_000
const ENTRY_BYTES = 1000
/** A draft that has been unclaimed for this long is probably a wrong guess, and gives way when memory is short. */
const SPARE_AFTER_MS = 15_000

/** The age up to which a draft of a listing is as good as an answer of the origin. Such an answer counts for `AGAIN_MS` at least. */
export function listingDraftMs({ metadataTtlSeconds }: RepositoryRecord, mustRevalidate = false): number {
  const ttlMs = metadataTtlSeconds === undefined ? DRAFT_MS : metadataTtlSeconds * 1000
  return Math.min(mustRevalidate ? AGAIN_MS : DRAFT_MS, ttlMs - AGAIN_MS)
}

/** A change of a repository's settings ends its drafts. As a view, this is the one for guesses. */
export class Drafts<Draft extends { bytes: Uint8Array }> implements DraftView<Draft> {
  readonly #kept: LRUCache<string, KeptDraft<Draft>>
  /** The keys that any repository has had a draft for lately. */
  readonly #found = new LRUCache<string, true>({
    maxSize: 1024 * 1024,
    sizeCalculation: (_, key) => 100 + key.length,
    ttl: DRAFT_MS,
  })
  readonly #making = new Map<string, Promise<void>>()
  readonly #nowMs: () => number
  /** Called whenever a draft has been made. */
  onMade: ((repository: RepositoryRecord, key: string) => void) | undefined

  constructor(maxBytes: number, nowMs: () => number) {
    this.#kept = new LRUCache({
      maxSize: maxBytes,
      sizeCalculation: ({ draft }) => ENTRY_BYTES + (draft?.bytes.length ?? 0),
      ttl: DRAFT_MS,
      ttlAutopurge: true,
    })
    this.#nowMs = nowMs
  }

  /** Calls `fetch` unless a draft will still be younger than `maxAgeMs` when a client comes. Half of the memory is for those under way. */
  make(
    repository: RepositoryRecord,
    key: string,
    maxAgeMs: number,
    fetch: () => Promise<AgedDraft<Draft>>,
  ): Promise<void> {
    const id = idOf(repository, key)
    const running = this.#making.get(id)
    if (running || this.aged(repository, key, maxAgeMs - GUESS_AHEAD_MS)) return running ?? Promise.resolve()
    if (!this.#kept.has(id) && !this.#makeRoom()) return Promise.reject(notGuessed())
    const keep = ({ draft, ageMs }: AgedDraft<Draft>) => {
      this.#kept.set(id, { repository, draft, confirmedMs: this.#nowMs() - ageMs, madeMs: this.#nowMs() })
      if (draft) this.#found.set(key, true)
      this.onMade?.(repository, key)
    }
    const making = fetch()
      .then(keep)
      .finally(() => this.#making.delete(id))
    this.#making.set(id, making)
    return making
  }

  /** Returns false if there is no room. Young drafts stay, so that those which nobody claims are not replaced by ever more of them. */
  #makeRoom(): boolean {
    while (this.#kept.calculatedSize > this.#kept.maxSize / 2) {
      const [oldest] = this.#kept.rvalues()
      if (oldest && this.#nowMs() - oldest.madeMs < SPARE_AFTER_MS) return false
      this.#kept.pop()
    }
    return true
  }

  /** Resolves when the draft that is being made has succeeded or failed. undefined: none is being made. */
  underWay(repository: RepositoryRecord, key: string): Promise<void> | undefined {
    return this.#making.get(idOf(repository, key))?.catch(() => undefined)
  }

  aged(repository: RepositoryRecord, key: string, maxAgeMs = DRAFT_MS): AgedDraft<Draft> | undefined {
    const kept = this.#kept.size === 0 ? undefined : this.#kept.peek(idOf(repository, key))
    if (kept?.repository !== repository) return undefined
    const ageMs = this.#nowMs() - kept.confirmedMs
    return ageMs >= 0 && ageMs < maxAgeMs ? { draft: kept.draft, ageMs } : undefined
  }

  /**
   * Like `aged`, for a client. An absence counts only if another repository has the name, as when a guess has passed this member of a
   * virtual repository on its way to a later one.
   */
  forClient(repository: RepositoryRecord, key: string, maxAgeMs = DRAFT_MS): AgedDraft<Draft> | undefined {
    const aged = this.aged(repository, key, maxAgeMs)
    return aged && (aged.draft || this.#found.has(key)) ? aged : undefined
  }

  get(repository: RepositoryRecord, key: string): Draft | undefined {
    return this.aged(repository, key)?.draft
  }

  unlessDrafted<T>(_: RepositoryRecord, __: string, answer: Promise<T>): Promise<T> {
    return answer
  }

  forget(repository: RepositoryRecord, key: string): void {
    this.#kept.delete(idOf(repository, key))
  }
}

export function idOf({ scope }: RepositoryRecord, key: string): string {
  return `${scope}\0${key}`
}
