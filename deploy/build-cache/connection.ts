/**
 * The way from a build to the machine that serves its cache. Compiling is always an alternative, so no request fails or waits for long: after
 * one timeout, or a few failed or slow replies in a row, the machine is not asked again. The first problem is reported, and no later one.
 */
import type { Dispatcher } from 'undici'
import { abortable } from '../../protocol/runtime/abortable.js'
import { printable, reasonOf } from '../client.js'
import { connections } from '../connections.js'
import { dispatcherTo } from '../pool.js'

export interface CacheRequest {
  method: string
  /** It begins with `/cache/`. */
  path: string
  headers?: Record<string, string>
  body?: AsyncIterable<Uint8Array>
}

export interface CacheReply {
  status: number
  headers: Dispatcher.ResponseData['headers']
  /** It must be read or discarded. It throws if the transfer breaks or stalls. */
  body: AsyncIterable<Uint8Array>
  discard(): void
}

const READ_TIMEOUT_MS = 5_000
/** The system takes megabytes of an upload at once, and sends them afterwards. */
const WRITE_TIMEOUT_MS = 15_000
const SLOW_REPLY_MS = 1_000
const LEAST_BYTES_PER_MS = 20
const MOST_SETBACKS = 5

export class CacheConnection {
  readonly #url: URL
  readonly #warn: (sentence: string) => void
  readonly #running = new Set<AbortController>()
  #pool: Promise<Dispatcher> | undefined
  #isGivenUp = false
  #hasWarned = false
  #setbacks = 0
  #lastSetbackMs = 0

  constructor(url: string, warn: (sentence: string) => void) {
    this.#url = new URL(url)
    this.#warn = warn
  }

  /** Returns undefined if there is no reply. */
  async send({ method, path, headers = {}, body }: CacheRequest): Promise<CacheReply | undefined> {
    if (this.#isGivenUp) return undefined
    const own = new AbortController()
    const { signal } = own
    const startMs = performance.now()
    const timer = setTimeout(() => this.giveUp('does not answer in time'), body ? WRITE_TIMEOUT_MS : READ_TIMEOUT_MS)
    this.#running.add(own)
    try {
      this.#pool ??= connections.proxyTo(this.#url).then((proxy) => dispatcherTo(this.#url, proxy))
      const target = { origin: this.#url.origin, path: this.#url.pathname.replace(/\/$/, '') + path }
      // The types of undici lack the iterables that it takes.
      const content = (body ? refreshing(timer, body) : null) as never
      const asked = this.#pool.then((pool) => pool.request({ ...target, method, headers, body: content, signal }))
      const reply = await abortable(asked, signal)
      if (reply.statusCode >= 500) this.#setback(startMs, `answers ${reply.statusCode}`)
      else if (!body && performance.now() - startMs > SLOW_REPLY_MS) this.#setback(startMs, 'answers slowly')
      else if (!body) this.#setbacks = 0
      const discard = () => void reply.body.dump().catch(() => undefined)
      return { status: reply.statusCode, headers: reply.headers, body: this.#watched(reply.body), discard }
    } catch (error) {
      const problem = `cannot be reached (${reasonOf(error)})`
      this.report(problem)
      this.#setback(startMs, problem)
      return undefined
    } finally {
      clearTimeout(timer)
      this.#running.delete(own)
    }
  }

  /** `problem` continues a sentence about the cache, as in 'answers 401'. */
  report(problem: string): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    this.#warn(`The build cache at ${this.#url.origin} ${printable(problem)}. The build goes on`)
  }

  /** Ends the requests that wait for a reply, and sends no further ones. */
  giveUp(problem: string): void {
    this.report(problem)
    this.#isGivenUp = true
    for (const one of this.#running) one.abort()
  }

  async close(): Promise<void> {
    this.#hasWarned = true
    this.giveUp('is closed')
    await this.#pool?.then((pool) => pool.destroy()).catch(() => undefined)
  }

  /** Requests that were under way together count once, since a single pause of either machine affects them all. */
  #setback(startMs: number, problem: string): void {
    if (startMs < this.#lastSetbackMs) return
    this.#lastSetbackMs = performance.now()
    if (++this.#setbacks >= MOST_SETBACKS) this.giveUp(problem)
  }

  /** Each byte earns some time to wait for the next ones, so a transfer that trickles ends like one that stalls. */
  async *#watched(body: Dispatcher.ResponseData['body']): AsyncGenerator<Uint8Array> {
    const stalled = (): void => {
      this.giveUp('sends too slowly')
      body.destroy(new Error('The transfer has stalled'))
    }
    let [leftMs, sinceMs] = [READ_TIMEOUT_MS, performance.now()]
    let timer = setTimeout(stalled, leftMs)
    try {
      for await (const chunk of body) {
        clearTimeout(timer)
        leftMs = Math.min(READ_TIMEOUT_MS, leftMs - (performance.now() - sinceMs) + chunk.length / LEAST_BYTES_PER_MS)
        yield chunk
        sinceMs = performance.now()
        timer = setTimeout(stalled, Math.max(1, leftMs))
      }
    } finally {
      clearTimeout(timer)
    }
  }
}

async function* refreshing(timer: NodeJS.Timeout, body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of body) {
    timer.refresh()
    yield chunk
  }
}
