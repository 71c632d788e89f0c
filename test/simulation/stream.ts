/**
 * Messages that one side pushes to the other over a connection, in order or not at all. It ends when the other side is silent for too long.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Network } from './network.js'

/** A feed sends something every 5 s, so a longer silence is a fault. */
const SILENCE_MS = 15_000

export class Stream {
  readonly #network: Network
  readonly #ends: readonly [string, string]
  readonly #arrived: Uint8Array[] = []
  readonly #held: Uint8Array[] = []
  readonly #stop: () => void
  #cancel: (() => void) | undefined
  #lastMs = 0
  #failure: RegistryError | undefined
  #wake: (() => void) | undefined

  constructor(network: Network, from: string, to: string) {
    this.#network = network
    this.#ends = [from, to]
    this.#stop = network.onChange(() => this.#look())
  }

  get open(): boolean {
    return this.#failure === undefined
  }

  push(chunk: Uint8Array): void {
    const { timeline, latencyMs } = this.#network
    this.#lastMs = Math.max(this.#lastMs, timeline.now() + latencyMs)
    timeline.after(this.#lastMs - timeline.now(), () => {
      this.#held.push(chunk)
      this.#look()
    })
  }

  fail(sentence: string): void {
    this.#failure ??= new RegistryError('unavailable', sentence)
    this.#stop()
    this.#cancel?.()
    this.#wake?.()
  }

  async *read(signal: AbortSignal | undefined): AsyncGenerator<Uint8Array, void, undefined> {
    const abort = () => this.fail('The reader went away')
    signal?.addEventListener('abort', abort, { once: true })
    try {
      for (;;) {
        if (this.#failure) throw this.#failure
        const chunk = this.#arrived.shift()
        if (chunk) yield chunk
        else
          await new Promise<void>((resolve) => {
            this.#wake = resolve
          })
      }
    } finally {
      signal?.removeEventListener('abort', abort)
      this.fail('The reader went away')
    }
  }

  /** While the ends are disconnected, sent messages wait, as in a kernel's buffers. */
  #look(): void {
    if (this.#network.joins(...this.#ends)) {
      this.#cancel?.()
      this.#cancel = undefined
      this.#arrived.push(...this.#held.splice(0))
      this.#wake?.()
    } else this.#cancel ??= this.#network.timeline.after(SILENCE_MS, () => this.fail('Nothing was heard for too long'))
  }
}
