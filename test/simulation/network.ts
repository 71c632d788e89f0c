/**
 * The network of a simulated fleet: which hosts reach each other, in each direction separately, and the latency. In a storm messages are
 * lost, duplicated, reordered and delayed by minutes, and connections break.
 */
import type { Timeline } from '../../bench/simulation/timeline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Random } from '../support/random.js'

export class Network {
  readonly timeline: Timeline
  readonly #random: Random
  readonly #cut = new Set<string>()
  readonly #listeners = new Set<() => void>()
  #storm = false

  constructor(timeline: Timeline, random: Random) {
    this.timeline = timeline
    this.#random = random
  }

  set storm(storm: boolean) {
    this.#storm = storm
  }

  /** Cuts one direction only. */
  cut(from: string, to: string): void {
    this.#cut.add(`${from} ${to}`)
    this.#changed()
  }

  heal(): void {
    this.#cut.clear()
    this.#storm = false
    this.#changed()
  }

  mend(from: string, to: string): void {
    this.#cut.delete(`${from} ${to}`)
    this.#changed()
  }

  /** Restores both directions. */
  joins(one: string, other: string): boolean {
    return !this.#cut.has(`${one} ${other}`) && !this.#cut.has(`${other} ${one}`)
  }

  /** Cuts both directions, so that both sides notice the loss. */
  parts(one: string, other: string): boolean {
    return this.#cut.has(`${one} ${other}`) && this.#cut.has(`${other} ${one}`)
  }

  /** The returned function removes the listener. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Latency of a message on a connection, where messages stay in order. */
  get latencyMs(): number {
    return 1 + this.#random.below(this.#storm ? 500 : 20)
  }

  /** Sends a message without a connection: it may be lost, arrive late, or arrive several times. */
  scatter(from: string, to: string, arrive: () => void): void {
    const copies = this.#storm ? this.#random.below(4) : 1
    for (let copy = 0; copy < copies; copy++) {
      const isLate = this.#storm && this.#random.next() < 0.2
      const delayMs = isLate ? this.#random.below(600_000) : this.latencyMs
      if (!this.#cut.has(`${from} ${to}`)) this.timeline.after(delayMs, arrive)
    }
  }

  /**
   * A request and its response. The work may be done although the response is lost. Throws `unavailable` if the other side is silent for
   * too long, and errors of `work`.
   */
  async exchange<T>(
    { from, to, silentMs, signal }: { from: string; to: string; silentMs: number; signal?: AbortSignal | undefined },
    work: () => Promise<T>,
  ): Promise<T> {
    await this.#travel(from, to, silentMs, signal)
    const [done] = await Promise.allSettled([work()])
    await this.#travel(to, from, silentMs, signal)
    if (done.status === 'rejected') throw done.reason
    return done.value
  }

  async #travel(from: string, to: string, silentMs: number, signal: AbortSignal | undefined): Promise<void> {
    const isBroken = this.#storm && this.#random.next() < 0.1
    const arrives = !this.#cut.has(`${from} ${to}`)
    await this.sleep(arrives ? this.latencyMs : silentMs, signal)
    if (!arrives) throw new RegistryError('unavailable', `${to} is silent`, { code: 'silent' })
    if (isBroken) throw new RegistryError('unavailable', `The connection to ${to} broke`, { code: 'broken' })
  }

  /** Throws the signal's reason. */
  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(signal.reason)
      const abort = () => {
        cancel()
        reject(signal?.reason)
      }
      const cancel = this.timeline.after(ms, () => {
        signal?.removeEventListener('abort', abort)
        resolve()
      })
      signal?.addEventListener('abort', abort, { once: true })
    })
  }

  #changed(): void {
    for (const listener of [...this.#listeners]) listener()
  }
}
