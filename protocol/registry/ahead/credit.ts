/**
 * Limits the guesses that nobody claims, across builds: for each caller, and for the whole machine. A guess costs one credit, which
 * a claim returns with interest. Otherwise credit comes back only slowly, so callers who merely look at packages soon cause few guesses.
 */
import { lru } from '../../runtime/lru.js'

export interface GuessCredit {
  readonly isLeft: boolean
  spend(): void
  earn(): void
}

const [FOR_CALLER, FOR_MACHINE] = [256, 2048]
/** Empty credit is full again after this time. */
const REFILL_MS = 900_000
const EARNED = 1.25
const REMEMBERED_CALLERS = 10_000

export class GuessCredits {
  readonly #machine: CreditAccount
  readonly #callers = lru<CreditAccount>(REMEMBERED_CALLERS)
  readonly #nowMs: () => number

  constructor(nowMs: () => number) {
    this.#machine = new CreditAccount(FOR_MACHINE, nowMs)
    this.#nowMs = nowMs
  }

  of(caller: string): GuessCredit {
    const accounts = (): CreditAccount[] => {
      const own = this.#callers.get(caller) ?? new CreditAccount(FOR_CALLER, this.#nowMs)
      this.#callers.set(caller, own)
      return [own, this.#machine]
    }
    const add = (amount: number) => {
      for (const account of accounts()) account.add(amount)
    }
    return {
      get isLeft() {
        return accounts().every((account) => account.add(0) >= 1)
      },
      spend: () => add(-1),
      earn: () => add(EARNED),
    }
  }
}

class CreditAccount {
  readonly #most: number
  readonly #nowMs: () => number
  #balance: number
  #atMs: number

  constructor(most: number, nowMs: () => number) {
    this.#most = most
    this.#nowMs = nowMs
    this.#balance = most
    this.#atMs = nowMs()
  }

  /** Returns the new balance. */
  add(amount: number): number {
    const nowMs = this.#nowMs()
    const refilled = (this.#most * Math.max(0, nowMs - this.#atMs)) / REFILL_MS
    this.#atMs = nowMs
    this.#balance = Math.min(this.#most, Math.min(this.#most, this.#balance + refilled) + amount)
    return this.#balance
  }
}
