/** The SBOM of a very large image takes about 100 MiB until it is sent, so such SBOMs are made one after another. */
import { type ReservedTurn, SerialQueue } from '../../../protocol/runtime/turn.js'

/** A client that reads slowly, or not at all, keeps the next SBOM waiting for this long. */
const TURN_MS = 60_000
const largeSboms = new SerialQueue()

/** One request's place in the queue of large SBOMs. The request joins the queue only when `wait` is called. */
export class LargeSbomTurn {
  #turn: ReservedTurn | undefined
  #timer: NodeJS.Timeout | undefined

  async wait(): Promise<void> {
    this.#turn ??= largeSboms.reserve()
    await this.#turn.begun
    this.#timer ??= setTimeout(() => this.#end(), TURN_MS).unref()
  }

  /** Ends the turn if the SBOM cannot be made. */
  whileMaking<T>(making: Promise<T>): Promise<T> {
    return making.catch((error: unknown) => {
      this.#end()
      throw error
    })
  }

  /** Ends the turn when the body has been sent. */
  async *whileSending(body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    try {
      yield* body
    } finally {
      this.#end()
    }
  }

  #end(): void {
    clearTimeout(this.#timer)
    this.#turn?.end()
    this.#turn = this.#timer = undefined
  }
}
