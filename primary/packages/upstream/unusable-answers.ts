/**
 * Remembers for each repository that the last answer of its upstream could not be used, although the host has answered. The health of
 * hosts (health.ts) cannot show that, because it knows only statuses, and because several repositories may share a host.
 */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

export interface UnusableAnswer {
  /** ISO 8601. */
  at: string
  sentence: string
  /** How many answers in a row could not be used. */
  failures: number
}

export class UnusableAnswers {
  readonly #now: () => string
  readonly #byScope = new Map<string, UnusableAnswer & Pick<RepositoryRecord, 'upstream'>>()

  /** `now`: ISO 8601. */
  constructor(now: () => string) {
    this.#now = now
  }

  /** undefined: the last answer was usable, or came from an earlier address. */
  of({ scope, upstream }: RepositoryRecord): UnusableAnswer | undefined {
    const last = this.#byScope.get(scope)
    return last?.upstream === upstream ? last : undefined
  }

  note(repository: RepositoryRecord, sentence: string): void {
    const { scope, upstream } = repository
    const failures = (this.of(repository)?.failures ?? 0) + 1
    this.#byScope.set(scope, { ...(upstream !== undefined && { upstream }), at: this.#now(), sentence, failures })
  }

  clear({ scope }: RepositoryRecord): void {
    this.#byScope.delete(scope)
  }

  /** Notes how a request ends. `showsUse` is false for a result that any server would give, such as "not found". */
  watch<T>(repository: RepositoryRecord, request: Promise<T>, showsUse: (result: T) => boolean): void {
    request.then(
      (result) => showsUse(result) && this.clear(repository),
      (error: unknown) =>
        error instanceof RegistryError && error.kind === 'upstream' && this.note(repository, error.message),
    )
  }
}
