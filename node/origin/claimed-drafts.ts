/**
 * The drafts that clients of a node may read: those that stand in for an answer which the primary is about to give. That answer has the
 * draft recorded, or refuses it. A draft that no client has asked for is invisible here.
 */
import { EventEmitter } from 'node:events'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { type Drafts, type DraftView, idOf } from '../../protocol/registry/kinds/remote/drafts.js'

/** Requests that began with a draft can still read it for this long after the answer. */
const LINGER_MS = 1_000

export class ClaimedDrafts<Draft extends { bytes: Uint8Array }> implements DraftView<Draft> {
  readonly #drafts: Drafts<Draft>
  readonly #canRecord: () => boolean
  readonly #claimed = new Map<string, Draft>()
  /** The answers that no client waits for. */
  readonly #recording = new Set<Promise<void>>()
  /** Tells waiting clients that a draft has come. */
  readonly #made = new EventEmitter().setMaxListeners(0)

  constructor(drafts: Drafts<Draft>, canRecord: () => boolean) {
    this.#drafts = drafts
    this.#canRecord = canRecord
    drafts.onMade = (repository, key) => this.#made.emit(idOf(repository, key))
  }

  get(repository: RepositoryRecord, key: string): Draft | undefined {
    return this.#claimed.size === 0 ? undefined : this.#claimed.get(idOf(repository, key))
  }

  async unlessDrafted<T>(
    repository: RepositoryRecord,
    key: string,
    answer: Promise<T>,
    maxAgeMs: number,
  ): Promise<T | undefined> {
    const usable = () => (this.#canRecord() ? this.#drafts.forClient(repository, key, maxAgeMs) : undefined)
    const id = idOf(repository, key)
    if (!usable()) await this.#madeOrAnswered(id, answer)
    const aged = usable()
    if (!aged) return answer
    const { draft } = aged
    if (!draft || this.#claimed.get(id) === draft) return void answer.catch(() => undefined)
    this.#claimed.set(id, draft)
    const end = () => {
      this.#recording.delete(recording)
      this.#drafts.forget(repository, key)
      setTimeout(() => this.#claimed.get(id) === draft && this.#claimed.delete(id), LINGER_MS).unref()
    }
    const recording = answer.then(end, end)
    this.#recording.add(recording)
    return undefined
  }

  /** Resolves when the primary has answered about all drafts that clients have got. */
  async settled(): Promise<void> {
    await Promise.all(this.#recording)
  }

  #madeOrAnswered(id: string, answer: Promise<unknown>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#made.once(id, resolve)
      answer.then(() => resolve(), reject).finally(() => this.#made.off(id, resolve))
    })
  }
}
