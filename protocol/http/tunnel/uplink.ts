/**
 * Sends the bytes of a tunnel to the primary in numbered pieces, several at a time. Proxies collect the body of a request before they pass
 * it on, so one long request would never arrive. A piece whose request fails is sent again, and in halves if it was too large.
 */
import { setTimeout as delay, setImmediate } from 'node:timers/promises'
import { NoTunnelError, type OuterConnection } from './outer-connection.js'
import type { OuterPool } from './outer-pool.js'
import { SEND_AGAIN } from './wire.js'

const [LEAST_PIECES, MOST_PIECES] = [2, 16]
/** Pieces grow in size and number while they arrive within this time, and shrink otherwise, so that a thin line is not flooded. */
const TIMELY_MS = 2_000
const [LEAST_PIECE_BYTES, FIRST_PIECE_BYTES] = [4 * 1024, 32 * 1024]
/** A balancer that reloads closes its connections one by one, so a piece can meet several that are closing. */
const ATTEMPTS = 6
const TOO_LARGE = 413
const AGAIN_MS = 100

export class Uplink {
  readonly #pool: OuterPool
  readonly #id: string
  readonly #onFailure: (error: unknown) => void
  #queue: Buffer = Buffer.alloc(0)
  #offset: number
  #pieceBytes: number
  #pieces = 0
  #allowedPieces = MOST_PIECES
  /** Settles when all pieces so far have arrived or failed. */
  #sent: Promise<void> = Promise.resolve()
  #sentMs = 0
  #isPumping = false
  #isClosed = false
  #waiting: { isDue: () => boolean; done: () => void } | undefined

  constructor(pool: OuterPool, id: string, offset: number, onFailure: (error: unknown) => void) {
    this.#pool = pool
    this.#id = id
    this.#offset = offset
    this.#pieceBytes = Math.min(FIRST_PIECE_BYTES, pool.mostPieceBytes)
    this.#onFailure = onFailure
  }

  /** Calls `done` when there is room for more. */
  write(chunk: Buffer, done: () => void): void {
    this.#queue = this.#queue.length === 0 ? chunk : Buffer.concat([this.#queue, chunk])
    this.#waiting = { isDue: () => this.#queue.length < this.#pieceBytes, done }
    this.#advance()
  }

  /** Calls `done` when everything has arrived. */
  flush(done: () => void): void {
    this.#waiting = { isDue: () => this.#queue.length + this.#pieces === 0, done }
    this.#advance()
  }

  close(): void {
    this.#isClosed = true
  }

  get #maySend(): boolean {
    const hasRoom = this.#pieces === 0 || (this.#pieces < this.#allowedPieces && !this.#pool.isCrowded)
    return hasRoom && this.#queue.length > 0 && !this.#isClosed
  }

  #advance(): void {
    if (this.#maySend && !this.#isPumping) this.#sendNext().catch(this.#onFailure)
    const waiting = this.#waiting
    if (!waiting?.isDue()) return
    this.#waiting = undefined
    waiting.done()
  }

  async #sendNext(): Promise<void> {
    this.#isPumping = true
    const isEarly = this.#pieces > 0 && this.#queue.length < this.#pieceBytes
    const pauseMs = isEarly ? this.#sentMs + this.#pool.gapMs - performance.now() : 0
    await (pauseMs >= 1 ? delay(pauseMs) : setImmediate())
    const connection = await this.#pool.take()
    const [piece, offset] = [this.#queue.subarray(0, this.#pieceBytes), this.#offset]
    this.#queue = this.#queue.subarray(piece.length)
    this.#offset += piece.length
    this.#sentMs = performance.now()
    this.#pieces++
    this.#isPumping = false
    const earlier = this.#sent
    const delivered = this.#pool.whileSending(() => this.#deliver(connection, offset, piece, earlier))
    this.#sent = Promise.allSettled([earlier, delivered]).then(() => undefined)
    this.#advance()
    const begunMs = this.#sentMs
    await delivered
    const isLate = performance.now() - begunMs > TIMELY_MS
    this.#allowedPieces = Math.min(MOST_PIECES, Math.max(LEAST_PIECES, this.#allowedPieces + (isLate ? -1 : 1)))
    if (isLate) this.#pieceBytes = Math.max(LEAST_PIECE_BYTES, piece.length >> 1)
    else this.#pieceBytes = Math.min(this.#pool.mostPieceBytes, Math.max(this.#pieceBytes, 2 * piece.length))
    this.#pieces--
    this.#advance()
  }

  /** A tunnel that has closed drops the piece. Its last bytes may still be on their way here, so only the reader ends it. */
  async #deliver(first: OuterConnection, offset: number, piece: Buffer, earlier: Promise<void>): Promise<void> {
    for (let [connection, failures] = [first, 0]; ; connection = await this.#pool.take()) {
      if (this.#isClosed) return this.#pool.give(connection)
      try {
        const { status, body } = await connection.request({ verb: 'send', id: this.#id, offset }, piece)
        await body.dump()
        this.#pool.give(connection)
        if (status !== SEND_AGAIN) return
        // On a thin line, repeated pieces would crowd out the earlier one that the primary waits for.
        await Promise.all([earlier, delay(AGAIN_MS)])
      } catch (error) {
        if (error instanceof NoTunnelError && error.status === TOO_LARGE && piece.length > LEAST_PIECE_BYTES)
          return this.#deliverHalves(offset, piece, earlier)
        if (++failures === ATTEMPTS) throw error
        if (failures > 1) this.#pool.renew()
        if (failures > 2) await delay(AGAIN_MS)
      }
    }
  }

  async #deliverHalves(offset: number, piece: Buffer, earlier: Promise<void>): Promise<void> {
    const half = Math.ceil(piece.length / 2)
    this.#pool.mostPieceBytes = Math.min(this.#pool.mostPieceBytes, Math.max(LEAST_PIECE_BYTES, half))
    await this.#deliver(await this.#pool.take(), offset, piece.subarray(0, half), earlier)
    await this.#deliver(await this.#pool.take(), offset + half, piece.subarray(half), earlier)
  }
}
