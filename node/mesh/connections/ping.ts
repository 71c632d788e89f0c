/**
 * Closes dead connections, and measures round trips. Whatever arrives on a connection shows that the peer lives, so a ping is sent only
 * when something that this node sent got no reply, when the connection is new or was quiet for long, or when the round trip is due to be
 * measured. libp2p's own monitor pings all connections at the same moment, each over a new stream.
 */

import type { Connection, Libp2p, MessageStream } from '@libp2p/interface'
import type { TimerClock } from '../../../protocol/runtime/clock.js'
import { patientClock } from '../../../protocol/runtime/patient-clock.js'

/** The parts that libp2p's own type leaves out: the socket, and yamux's `ping`, which sends one frame and waits for the reply. */
interface ConnectionInternals {
  maConn?: MessageStream
  muxer?: { ping(): Promise<number> }
}

export const PING_TICK_MS = 2500
const SILENCE_MS = 10_000
/** Pings in a row, while the interval between two measurements is shorter than the second value. */
const [SAMPLES, SAMPLED_MS] = [4, 120_000]
/** The time for which a connection may be quiet grows with their number, so that a node handles a ping about every two seconds. */
const [QUIET_MIN_MS, QUIET_EACH_MS, QUIET_MAX_MS] = [10_000, 2000, 60_000]
/** The interval between two measurements of the round trip doubles from the first to the second. */
const [MEASURE_MIN_MS, MEASURE_MAX_MS] = [7500, 600_000]

/** Decides when one connection is pinged. */
export class PingSchedule {
  /** Keeps connections that were opened together, and the two ends of each, from being pinged together. */
  readonly #jitter: number
  #traffic: 'none' | 'sent' | 'heard' = 'none'
  #quietMs = 0
  #unmeasuredMs = 0
  #measureMs = MEASURE_MIN_MS

  constructor(random: () => number) {
    this.#jitter = 0.75 + random() / 2
  }

  /** How many pings may be sent in a row. A peer that has looked distant for the first minutes is not worth more than one. */
  get samples(): number {
    return this.#measureMs < SAMPLED_MS ? SAMPLES : 1
  }

  heard(): void {
    this.#traffic = 'heard'
  }

  sent(): void {
    if (this.#traffic === 'none') this.#traffic = 'sent'
  }

  /** Call this every PING_TICK_MS with the number of the node's connections. Returns true if a ping is due. */
  tick(connections: number): boolean {
    this.#quietMs = this.#traffic === 'heard' ? 0 : this.#quietMs + PING_TICK_MS
    this.#unmeasuredMs += PING_TICK_MS
    const idleMs = Math.min(QUIET_MAX_MS, Math.max(QUIET_MIN_MS, connections * QUIET_EACH_MS))
    const isDoubted = this.#traffic === 'sent' || this.#quietMs >= idleMs * this.#jitter
    this.#traffic = 'none'
    if (!isDoubted && this.#unmeasuredMs < this.#measureMs * this.#jitter) return false
    this.#unmeasuredMs = 0
    this.#measureMs = Math.min(2 * this.#measureMs, MEASURE_MAX_MS)
    return true
  }
}

/** `isInDoubt`: true if a shorter round trip would change what is known about the peer. It is then pinged a few times in a row. */
export function pingConnections(
  node: Pick<Libp2p, 'addEventListener'>,
  onPinged: (peer: string) => void,
  isInDoubt: (peer: string) => boolean,
): void {
  const schedules = new Map<Connection, PingSchedule>()
  const pinging = new WeakSet<Connection>()
  const measure = async (connection: Connection): Promise<void> => {
    const peer = connection.remotePeer.toString()
    pinging.add(connection)
    for (let left = schedules.get(connection)?.samples ?? 1; left > 0 && connection.status === 'open'; left--) {
      await ping(connection)
      onPinged(peer)
      if (!isInDoubt(peer)) break
    }
    pinging.delete(connection)
  }
  const timer = setInterval(() => {
    for (const [connection, schedule] of schedules) {
      if (connection.status !== 'open') schedules.delete(connection)
      else if (schedule.tick(schedules.size) && !pinging.has(connection)) void measure(connection)
    }
  }, PING_TICK_MS).unref()
  node.addEventListener('connection:open', ({ detail }) => {
    schedules.set(detail, watch(detail))
    void measure(detail)
  })
  node.addEventListener('stop', () => clearInterval(timer))
}

function watch({ maConn: socket }: Connection & ConnectionInternals): PingSchedule {
  const schedule = new PingSchedule(Math.random)
  if (!socket) return schedule
  socket.addEventListener('message', () => schedule.heard())
  const send = socket.send.bind(socket)
  socket.send = (data) => {
    schedule.sent()
    return send(data)
  }
  return schedule
}

/**
 * Closes the connection after ten seconds without any byte; the reply itself may take longer behind data on a thin line. `rtt`, in
 * milliseconds, is the shortest measured so far, so that a busy machine makes no peer look more distant.
 */
export async function ping(
  connection: Connection & ConnectionInternals,
  clock: TimerClock = patientClock,
): Promise<void> {
  if (!connection.muxer) return
  const close = (error: Error) => connection.status === 'open' && connection.abort(error)
  let cancelTimer: (() => void) | undefined
  const restartTimer = () => {
    cancelTimer?.()
    cancelTimer = clock.after(SILENCE_MS, () => close(new Error('The peer does not answer a ping')))
  }
  restartTimer()
  connection.maConn?.addEventListener('message', restartTimer)
  try {
    const rtt = await connection.muxer.ping()
    connection.rtt = Math.min(rtt, connection.rtt ?? rtt)
  } catch (error) {
    close(error as Error)
  } finally {
    connection.maConn?.removeEventListener('message', restartTimer)
    cancelTimer?.()
  }
}
