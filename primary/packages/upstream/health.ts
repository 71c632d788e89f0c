/** The last answer and the last failure of an upstream host since this process started. */

export interface HostHealth {
  /** ISO 8601. undefined: the host has not answered yet. */
  answeredAt: string | undefined
  problem: { at: string; sentence: string } | undefined
}

/** The state of the budget of one host (budget.ts). */
export interface HostLoad {
  running: number
  waiting: number
  /** Failures in a row. */
  failed: number
  /** Until when no request is sent. */
  pausedUntilMs: number | undefined
  /** Until when some of the requests are not sent, because their quota is used up. */
  quotaUntilMs: number | undefined
  perSecond: number | undefined
}

export type HostStatus = HostHealth & HostLoad

/** What was exchanged with a host since this process started. */
export interface HostTraffic {
  origin: string
  answered: number
  failed: number
  /** Until the heads of the answered requests. */
  waitedMs: number
  bytes: number
  waiting: number
  isFailing: boolean
}

export class HostNotes implements HostHealth {
  readonly counts = { answered: 0, failed: 0, waitedMs: 0, bytes: 0 }
  readonly #nowMs: () => number
  answeredAt: string | undefined
  problem: HostHealth['problem']

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  answered(): void {
    this.counts.answered++
    this.answeredAt = new Date(this.#nowMs()).toISOString()
  }

  /** `cause`: a system's error, whose code says more than the sentence. */
  failed(sentence: string, cause?: unknown): void {
    this.counts.failed++
    const code = codeOf(cause)
    const at = new Date(this.#nowMs()).toISOString()
    this.problem = { at, sentence: code === undefined ? sentence : `${sentence} (${code})` }
  }
}

/** The code of a system error, such as 'ECONNREFUSED'. The HTTP library wraps these errors. */
function codeOf(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined
  if ('code' in error && typeof error.code === 'string' && /^[A-Z][A-Z0-9_]{2,60}$/.test(error.code)) return error.code
  return codeOf(error.cause)
}
