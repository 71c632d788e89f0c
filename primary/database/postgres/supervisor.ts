/**
 * Keeps the embedded Postgres running for as long as the primary does. A server that ends is restarted at once, and with growing pauses
 * while that fails. Its URL stays the same, so connection pools find it again by themselves.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type EmbeddedPostgres, openEmbedded } from './embedded.js'
import { databaseDiskFull } from './pool.js'
import { isAlive, isRunning } from './process.js'
import { openUpgraded, type UpgradeOptions } from './upgrade.js'

export interface SupervisorOptions extends UpgradeOptions {
  onRunning: (server: EmbeddedPostgres) => void
  onEnded: (pid: number) => void
  /** Called once for each reason that keeps the server from starting. */
  onFailure: (error: unknown) => void
}

const WATCH_MS = 250
/** Only one look in this many would notice a zombie, because that means reading a file or starting `ps`. */
const LOOKS = 4
const FIRST_PAUSE_MS = 250
const LONGEST_PAUSE_MS = 5_000

export class Supervisor {
  readonly #dir: string
  readonly #options: SupervisorOptions
  readonly #stopping = new AbortController()
  readonly #watching: Promise<void>
  #server: EmbeddedPostgres
  #failure: RegistryError | undefined

  private constructor(dir: string, server: EmbeddedPostgres, options: SupervisorOptions) {
    this.#dir = dir
    this.#server = server
    this.#options = options
    this.#watching = this.#watch()
  }

  /** Throws what `embeddedUpgraded` throws when the first start fails. */
  static async start(dir: string, options: SupervisorOptions): Promise<Supervisor> {
    const server = await openUpgraded(dir, options)
    options.onRunning(server)
    return new Supervisor(dir, server, options)
  }

  get url(): string {
    return this.#server.url
  }

  /** The reason why no server is running, if it helps users. undefined otherwise, and while a server is running. */
  get failure(): RegistryError | undefined {
    return this.#failure
  }

  /** Stops the server and waits for its end. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#watching
    await this.#server.stop()
  }

  async #watch(): Promise<void> {
    for (let look = 1; await this.#pause(WATCH_MS); look++) {
      const { pid } = this.#server
      if (look % LOOKS === 0 ? await isRunning(pid) : isAlive(pid)) continue
      this.#options.onEnded(pid)
      await this.#startAgain()
    }
  }

  async #startAgain(): Promise<void> {
    const { port } = this.#server
    let reason: string | undefined
    for (
      let pauseMs = FIRST_PAUSE_MS;
      !this.#stopping.signal.aborted;
      pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)
    ) {
      try {
        this.#server = await openEmbedded(this.#dir, {
          signal: this.#stopping.signal,
          ...(port !== undefined && { port }),
        })
        this.#failure = undefined
        return this.#options.onRunning(this.#server)
      } catch (error) {
        if (this.#stopping.signal.aborted) return
        const isFull = error instanceof RegistryError && error.code === 'disk_full'
        this.#failure = isFull ? databaseDiskFull(error) : undefined
        if (String(error) !== reason) this.#options.onFailure(error)
        reason = String(error)
        await this.#pause(pauseMs)
      }
    }
  }

  /** False: the supervisor is being stopped. */
  async #pause(ms: number): Promise<boolean> {
    return await delay(ms, true, { signal: this.#stopping.signal, ref: false }).catch(() => false)
  }
}
