/**
 * The connections that the tunnels to one address share. A piece that waited for a handshake would hold up all pieces after it. So it takes
 * whichever connection is free first, and spare ones are opened ahead while much is being sent.
 */
import type { Socket } from 'node:net'
import { deadline } from '../../runtime/deadline.js'
import { brokenOff, type NoTunnelError, OuterConnection } from './outer-connection.js'
import { MAX_PIECE_BYTES } from './wire.js'

export type OpenSocket = (signal: AbortSignal) => Promise<Socket>

const CONNECT_MS = 10_000
/** Heartbeats keep the least number in use, so that a build does not begin with handshakes. */
const [LEAST_SPARE, MOST_SPARE] = [3, 12]
/** Beyond this many pieces on their way, each tunnel sends one at a time. */
const MOST_SENDING = 48
/** Below this round trip, a handshake costs too little to be made ahead. */
const FAR_MS = 20

export class OuterPool {
  readonly #url: URL
  readonly #openSocket: OpenSocket
  readonly #stop = new AbortController()
  readonly #all = new Set<OuterConnection>()
  /** The oldest comes first, so that all stay in use. */
  readonly #idle = new Set<OuterConnection>()
  readonly #waiting: { resolve: (free: OuterConnection) => void; reject: (error: unknown) => void }[] = []
  #opening = 0
  #sending = 0
  #roundTripMs = 0
  /** It shrinks when a balancer refuses a piece as too large. */
  mostPieceBytes = MAX_PIECE_BYTES
  /** Called when an open tunnel has ended because something else has answered in the primary's place. */
  readonly onRefusal: (refusal: NoTunnelError) => void

  constructor(url: URL, openSocket: OpenSocket, onRefusal: OuterPool['onRefusal'] = () => undefined) {
    this.onRefusal = onRefusal
    this.#url = url
    this.#openSocket = openSocket
  }

  get isCrowded(): boolean {
    return this.#sending >= MOST_SENDING
  }

  /** The pause between small pieces at which the free connections last until others come back. */
  get gapMs(): number {
    return this.#roundTripMs / (2 * this.#idle.size + 2)
  }

  /** A connection for a new tunnel, which leaves the last spare ones to pieces. One more is opened meanwhile, for its first piece. */
  async takeFirst(signal: AbortSignal): Promise<OuterConnection> {
    const isScarce = this.#isFar && this.#idle.size <= LEAST_SPARE
    const taken = (isScarce ? undefined : this.#takeIdle()) ?? this.#connect(signal)
    this.#provide(1)
    return taken
  }

  async take(): Promise<OuterConnection> {
    this.#stop.signal.throwIfAborted()
    const taken =
      this.#takeIdle() ?? new Promise<OuterConnection>((resolve, reject) => this.#waiting.push({ resolve, reject }))
    this.#provide(this.#isFar ? Math.min(MOST_SPARE, LEAST_SPARE + 2 * this.#sending) : 0)
    return taken
  }

  give(connection: OuterConnection): void {
    if (!connection.isOpen) return
    const waiting = this.#waiting.shift()
    if (waiting) waiting.resolve(connection)
    else this.#idle.add(connection)
  }

  /** Counts a piece while it is on its way. */
  async whileSending<T>(send: () => Promise<T>): Promise<T> {
    const begunMs = performance.now()
    this.#sending++
    try {
      const result = await send()
      const tookMs = performance.now() - begunMs
      // Large pieces take longer than a round trip, so the estimate rises slowly.
      this.#roundTripMs = Math.min(tookMs, this.#roundTripMs === 0 ? tookMs : 1.05 * this.#roundTripMs)
      return result
    } finally {
      this.#sending--
    }
  }

  /** Opens spare connections, because a build is about to need them. */
  warmUp(): void {
    if (this.#isFar) this.#provide(MOST_SPARE)
  }

  /** Drops the free connections, which may have died unnoticed. */
  renew(): void {
    for (const connection of this.#idle) connection.close()
    this.#idle.clear()
  }

  close(): void {
    this.#stop.abort(brokenOff())
    for (const connection of this.#all) connection.close()
  }

  get #isFar(): boolean {
    return this.#roundTripMs >= FAR_MS
  }

  #takeIdle(): OuterConnection | undefined {
    for (const connection of this.#idle) if (this.#idle.delete(connection) && connection.isOpen) return connection
    return undefined
  }

  #provide(spare: number): void {
    while (this.#idle.size + this.#opening < this.#waiting.length + spare) {
      this.#opening++
      this.#connect(deadline(CONNECT_MS, this.#stop.signal)).then(
        (connection) => {
          this.#opening--
          this.give(connection)
        },
        (error: unknown) => {
          if (this.#waiting.length > --this.#opening) this.#waiting.pop()?.reject(error)
        },
      )
    }
  }

  async #connect(signal: AbortSignal): Promise<OuterConnection> {
    const socket = await this.#openSocket(signal)
    const connection = new OuterConnection(this.#url, socket)
    if (this.#stop.signal.aborted) connection.close()
    this.#stop.signal.throwIfAborted()
    this.#all.add(connection)
    socket.once('close', () => {
      this.#all.delete(connection)
      this.#idle.delete(connection)
    })
    return connection
  }
}
