/**
 * A preview of a large repository takes seconds. A caller who asks for its progress gets that after a moment, while the preview goes on, and
 * repeats the question until the result is there. A result is given out once, so a later question is judged anew.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { LRUCache } from 'lru-cache'

/** The versions, or the files of a remote repository, that a preview has taken up. The preview counts them itself. */
export interface PreviewProgress {
  count: number
}

/** A preview of no more than this is always waited for. */
const SMALL_PREVIEW = 500
const PATIENCE_MS = 200
const MOST_RUNNING = 16
/** A result that nobody fetches is forgotten so long after the last question. */
const KEPT_MS = 10_000

export class RunningPreviews<Result> {
  readonly #running = new LRUCache<string, { result: Promise<Result>; progress: PreviewProgress }>({
    max: MOST_RUNNING,
    ttl: KEPT_MS,
    ttlAutopurge: true,
    updateAgeOnGet: true,
  })
  readonly #patienceMs: number

  constructor(patienceMs = PATIENCE_MS) {
    this.#patienceMs = patienceMs
  }

  /** `question`: everything that the result depends on, with the caller. */
  async ask(
    question: string,
    start: (progress: PreviewProgress) => Promise<Result>,
  ): Promise<{ result: Result } | PreviewProgress> {
    const { result, progress } = this.#running.get(question) ?? this.#start(question, start)
    const ended = Promise.allSettled([result])
    while (!(await Promise.race([ended, delay(this.#patienceMs, false)])))
      if (progress.count > SMALL_PREVIEW) return { ...progress }
    this.#running.delete(question)
    return { result: await result }
  }

  #start(question: string, start: (progress: PreviewProgress) => Promise<Result>) {
    const progress = { count: 0 }
    const running = { result: start(progress), progress }
    this.#running.set(question, running)
    return running
  }
}
