/**
 * Counts what the reading of one input costs, such as entries or unpacked bytes. One budget covers a whole request or image, so that many
 * parts, each within a limit of its own, cannot add up to more.
 */
import { amount } from '../amount.js'
import { RegistryError } from '../errors.js'

export const OVER_BUDGET = 'over_budget'

/** `Cost`: plural nouns that complete the sentence "… has more than 100 …". The limit of one that ends in "bytes" is shown as a size. */
export class Budget<Cost extends string> {
  readonly #what: string
  readonly #limits: Readonly<Record<Cost, number>>
  readonly #left: Record<Cost, number>

  /** `what`: the subject of the error, such as 'The image'. */
  constructor(what: string, limits: Readonly<Record<Cost, number>>) {
    this.#what = what
    this.#limits = limits
    this.#left = { ...limits }
  }

  /** Throws `too_large` once the limit is passed. */
  spend(cost: Cost, count = 1): void {
    this.#left[cost] -= count
    if (this.#left[cost] < 0) throw pastLimit(this.#what, this.#limits[cost], cost)
  }

  left(cost: Cost): number {
    return Math.max(0, this.#left[cost])
  }
}

/** The error for an input with too much of something: `pastLimit('The archive', 1000, 'entries')`. */
export function pastLimit(what: string, limit: number, cost: string): RegistryError {
  const most = cost.endsWith('bytes')
    ? `${amount(limit)}${cost === 'bytes' ? '' : ` of ${cost}`}`
    : `${limit.toLocaleString('en-US')} ${cost}`
  return overBudget(`${what} has more than ${most}, which is the limit`)
}

/** `sentence` names the limit. */
export function overBudget(sentence: string): RegistryError {
  return new RegistryError('too_large', sentence, { code: OVER_BUDGET })
}

/** Whether the same input would fail again, as opposed to one that missed a deadline on a busy machine. */
export function isOverBudget(error: unknown): error is RegistryError {
  return error instanceof RegistryError && error.code === OVER_BUDGET
}
