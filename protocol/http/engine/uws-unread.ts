/**
 * Keeps connections open whose replies were handed to the kernel, but may not have been read yet.
 *
 * uWebSockets.js closes a connection 10 s after the last byte of a reply, when megabytes can still lie in the buffers of both sides. Most
 * clients read those all the same, but Node's fetch fails if a connection ends before the program has read the whole body. The library's
 * timer cannot be set. So such a client is told to close the connection itself, and the library is not told that the reply is complete.
 * A client that never closes loses its connection after a time that grows with the reply, or when too many others wait.
 */
import type { HttpResponse } from 'uWebSockets.js'

/** A smaller reply is read in one piece. */
export const UNREAD_FROM_BYTES = 64 * 1024

const TICK_MS = 2_000
/** The slowest reader that is waited for, and the bounds of the wait. The upper one is that of the engine `node`. */
const BYTES_PER_SECOND = 4096
const [SHORTEST_MS, LONGEST_MS] = [60_000, 620_000]
const MOST_CONNECTIONS = 1000

/** The headers are those that Node's fetch and its library, undici, send unless a program sets its own. */
export function failsOnEarlyClose(headers: ReadonlyMap<string, string>): boolean {
  const agent = headers.get('user-agent')
  return (
    agent === 'node' || agent === 'undici' || (headers.get('accept-language') === '*' && headers.has('sec-fetch-mode'))
  )
}

type KeptResponse = Pick<HttpResponse, 'onAborted' | 'pause' | 'resume' | 'close'>

export class UnreadReplies {
  /** When each connection is closed, in the order of their replies. */
  readonly #untilMs = new Map<KeptResponse, number>()
  readonly #nowMs: () => number
  #ticker: NodeJS.Timeout | undefined

  constructor(nowMs = () => performance.now()) {
    this.#nowMs = nowMs
  }

  /** Takes over a response whose `size` bytes have all been written. */
  keep(response: KeptResponse, size: number): void {
    const waitMs = Math.min(LONGEST_MS, SHORTEST_MS + (size / BYTES_PER_SECOND) * 1000)
    response.onAborted(() => this.#untilMs.delete(response))
    this.#untilMs.set(response, this.#nowMs() + waitMs)
    const [oldest] = this.#untilMs.keys()
    if (oldest && this.#untilMs.size > MOST_CONNECTIONS) this.#close(oldest)
    this.#ticker ??= setInterval(() => this.tick(), TICK_MS).unref()
  }

  tick(): void {
    const nowMs = this.#nowMs()
    for (const [response, untilMs] of this.#untilMs) {
      if (nowMs >= untilMs) this.#close(response)
      else {
        // These calls reset the library's timer.
        response.pause()
        response.resume()
      }
    }
    if (this.#untilMs.size > 0) return
    clearInterval(this.#ticker)
    this.#ticker = undefined
  }

  #close(response: KeptResponse): void {
    this.#untilMs.delete(response)
    response.close()
  }
}
