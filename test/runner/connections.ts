/**
 * Keeps `fetch` from sending a request on a connection that the server is closing. uWebSockets.js closes an idle connection after about 10 s.
 * `fetch` gives it up after 4 s, but its timer starts and fires late in a process that is blocked, for example while a test builds a large
 * archive. Requests therefore get new connections after every long block.
 */
import { Agent, Dispatcher } from 'undici'

const BEAT_MS = 250
/** Even with one such block before the 4 s and one after them, a connection is given up in time. */
const BLOCKED_MS = 1500

export class FreshConnections extends Dispatcher {
  readonly #nowMs: () => number
  #beatMs: number
  #agent = new Agent()

  constructor(nowMs = () => performance.now()) {
    super()
    this.#nowMs = nowMs
    this.#beatMs = nowMs()
    setInterval(() => this.#beat(), BEAT_MS).unref()
  }

  override dispatch(request: Dispatcher.DispatchOptions, handler: Dispatcher.DispatchHandler): boolean {
    this.#beat()
    return this.#agent.dispatch(request, handler)
  }

  #beat(): void {
    const nowMs = this.#nowMs()
    if (nowMs - this.#beatMs > BLOCKED_MS) {
      // Requests that are under way run to their end.
      this.#agent.close(() => undefined)
      this.#agent = new Agent()
    }
    this.#beatMs = nowMs
  }
}
