/**
 * Keeps a node from trying a refused proxy password again and again, because a company's directory then locks the account. A proxy may ask
 * for a login only for some addresses, so each address gets one attempt. The refused ones then share one attempt after each pause.
 */
import { ProxyError } from '../../protocol/runtime/outbound/proxy.js'

const [FIRST_PAUSE_MS, LONGEST_PAUSE_MS] = [60_000, 1_800_000]
const GROWTH = 4
const LOGIN_REFUSED = 407

export class ProxyLogins {
  readonly #nowMs: () => number
  readonly #refusals = new Map<string, ProxyError>()
  /** The running attempt for each address. Until the proxy has accepted a login, others wait for its outcome. */
  readonly #running = new Map<string, Promise<unknown>>()
  #isAccepted = false
  #pauseMs = FIRST_PAUSE_MS
  #triedMs = 0

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Calls `open`, which logs in for this address. During a pause, it throws the proxy's last refusal instead. */
  async attempt<T>({ host }: URL, open: () => Promise<T>): Promise<T> {
    if (!this.#isAccepted && this.#running.has(host)) await this.#running.get(host)?.catch(() => undefined)
    const attempt = this.#attempt(host, open)
    this.#running.set(host, attempt)
    return attempt.finally(() => this.#running.delete(host))
  }

  async #attempt<T>(host: string, open: () => Promise<T>): Promise<T> {
    const refusal = this.#refusals.get(host)
    if (refusal) {
      if (this.#nowMs() - this.#triedMs < this.#pauseMs) throw refusal
      this.#triedMs = this.#nowMs()
      this.#pauseMs = Math.min(GROWTH * this.#pauseMs, LONGEST_PAUSE_MS)
    }
    try {
      const opened = await open()
      this.#isAccepted = true
      this.#forget()
      return opened
    } catch (error) {
      if (error instanceof ProxyError && error.status === LOGIN_REFUSED) {
        this.#isAccepted = false
        this.#refusals.set(host, error)
        this.#triedMs = this.#nowMs()
      } else if (refusal) this.#forget()
      throw error
    }
  }

  #forget(): void {
    this.#refusals.clear()
    this.#pauseMs = FIRST_PAUSE_MS
  }
}
