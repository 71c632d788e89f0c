/**
 * A port of one of several primaries. It stays open while the process changes between active primary and standby, so that load balancers
 * never find it closed and waiting requests are not lost. The active primary answers requests itself; a standby passes them on.
 */

import type { HttpHandler } from '../../protocol/http/dispatcher.js'
import { type Listening, type ServeOptions, serve } from '../../protocol/http/engine/server.js'
import type { AppHandler } from '../../protocol/process/app/app.js'
import type { ServePort } from '../listening.js'
import type { Election } from './election.js'
import type { StandbyRelay } from './relay.js'
import type { PortName } from './standby-header.js'

export interface StandbyPortParts {
  name: PortName
  election: Pick<Election, 'term'>
  relay: Pick<StandbyRelay, 'pass'>
  /** Answers requests about this process itself while it is a standby. */
  own: AppHandler
  /** Aborted when this process begins to stop. */
  ending: AbortSignal
}

export class StandbyPort {
  readonly #parts: StandbyPortParts
  #listening: Listening | undefined
  /** Set while this process is the active primary. */
  #active: { options: ServeOptions; handle: HttpHandler } | undefined

  private constructor(parts: StandbyPortParts) {
    this.#parts = parts
  }

  static async open(options: ServeOptions, parts: StandbyPortParts): Promise<StandbyPort> {
    const port = new StandbyPort(parts)
    const { log } = options
    port.#listening = await serve(
      {
        ...options,
        hot: (request, scratch) => port.#here?.options.hot?.(request, scratch),
        log: (entry) => (port.#here?.options.log ?? log)?.(entry),
      },
      (request) => port.#answer(request),
    )
    return port
  }

  get url(): string {
    return this.#opened.url
  }

  /** For the active primary, in place of `serve`: it answers on the port that is open already. */
  readonly serve: ServePort = async (options, handle) => {
    const active = { options, handle }
    this.#active = active
    const opened = this.#opened
    return {
      port: opened.port,
      url: opened.url,
      get running() {
        return opened.running
      },
      drain: (first) => opened.drain(first),
      close: async (patience) => {
        if (this.#parts.ending.aborted) await opened.close(patience)
        if (this.#active === active) this.#active = undefined
      },
    }
  }

  drain(first: Parameters<Listening['drain']>[0]): void {
    this.#opened.drain(first)
  }

  async close(graceMs: number): Promise<void> {
    await this.#opened.close({ graceMs })
  }

  get #opened(): Listening {
    if (!this.#listening) throw new Error('the port is not open yet')
    return this.#listening
  }

  /** undefined while another primary may be active, because answers could then be out of date. */
  get #here(): { options: ServeOptions; handle: HttpHandler } | undefined {
    return this.#parts.election.term?.isCertain ? this.#active : undefined
  }

  #answer(request: Parameters<HttpHandler>[0]): ReturnType<HttpHandler> {
    const { name, relay, own } = this.#parts
    return this.#here?.handle(request) ?? own(request) ?? relay.pass(request, name, () => this.#here?.handle)
  }
}
