/**
 * Links between simulated hosts. Each host has an uplink and a downlink with a limited rate. Bulk data moves in quanta: the uplink
 * alternates between flows that have data and an open window, and the downlink serves quanta in order of arrival. Control messages arrive
 * after the latency, and also use bandwidth of both links. Traffic between sites passes their lines as well (site-line.ts).
 * Nothing is lost, except across a partition.
 */
import type { NodeLocation } from '../../node/mesh/connections/locations.js'
import type { LinkSpeed, SiteLine } from './site-line.js'
import type { Timeline } from './timeline.js'

export interface Traffic {
  messages: number
  /** Size of control messages, sent and received. */
  controlBytes: number
  /** Bulk bytes received. */
  bulkBytes: number
  bulkSent: number
}

interface Part {
  left: number
  bytes: number
  sent: () => void
  arrived: () => void
}

/** Maximum number of bytes in flight per flow. */
const WINDOW_BYTES = 524_288
/** Number of bulk bytes that move at a time. */
const QUANTUM_BYTES = 65_536
/** Bytes that a flow keeps in the queue of a site's line, beyond those that fill the line. */
const QUEUED_BYTES = 32_768
/** Size of the operating system's send buffer. */
const BUFFER_BYTES = 1_048_576
/** Overhead of a message's packets: IP, TCP, TLS. */
const PACKET_BYTES = 82

export interface HostLocation extends NodeLocation {
  line?: SiteLine | undefined
}

export class SimulatedHost {
  readonly location: HostLocation
  readonly name: string
  readonly line: LinkSpeed
  readonly traffic: Traffic = { messages: 0, controlBytes: 0, bulkBytes: 0, bulkSent: 0 }
  /** Hosts with different sides cannot reach each other. */
  side = 0
  alive = true
  readonly ready: Flow[] = []
  sending = false
  /** Bytes of control messages that still have to be charged to the uplink. */
  owed = 0
  downFreeMs = 0

  constructor(name: string, line: LinkSpeed, location: HostLocation = {}) {
    this.location = location
    this.name = name
    this.line = line
  }

  get bytesPerMs(): number {
    return this.line.rate / 1000
  }
}

export class Flow {
  readonly from: SimulatedHost
  readonly to: SimulatedHost
  readonly parts: Part[] = []
  readonly windowBytes: number
  queued = 0
  underWay = 0
  waiting = false
  closed = false

  constructor(from: SimulatedHost, to: SimulatedHost) {
    this.from = from
    this.to = to
    const lines = [from, to].flatMap(({ location }) => location.line?.speed ?? [])
    const roundTripS = lines.reduce((sum, { latencyMs }) => sum + latencyMs / 500, 0)
    const rate = Math.min(...lines.map((line) => line.rate))
    this.windowBytes = from.location.line === to.location.line ? WINDOW_BYTES : rate * roundTripS + QUEUED_BYTES
  }

  get open(): boolean {
    return this.parts.length > 0 && this.underWay < this.windowBytes
  }
}

export class Network {
  readonly timeline: Timeline
  #trace = 0

  constructor(timeline: Timeline) {
    this.timeline = timeline
  }

  /** Hash over everything that has arrived so far: receiver, time and size. */
  get trace(): number {
    return this.#trace
  }

  reaches(from: SimulatedHost, to: SimulatedHost): boolean {
    return from.alive && to.alive && from.side === to.side
  }

  latencyMs(from: SimulatedHost, to: SimulatedHost): number {
    return from.line.latencyMs + to.line.latencyMs
  }

  message(from: SimulatedHost, to: SimulatedHost, length: number, arrived: () => void): void {
    const bytes = length + PACKET_BYTES
    from.traffic.messages++
    from.traffic.controlBytes += bytes
    from.owed += bytes
    const delayMs = this.latencyMs(from, to) + bytes / from.bytesPerMs + bytes / to.bytesPerMs
    const deliver = (): void => {
      if (!this.reaches(from, to)) return
      to.traffic.controlBytes += bytes
      to.downFreeMs = Math.max(to.downFreeMs, this.timeline.now()) + bytes / to.bytesPerMs
      this.#note(to, bytes)
      arrived()
    }
    this.#cross(from, to, bytes, (atMs) => this.timeline.at(atMs + delayMs, deliver, true))
  }

  /** Passes bytes over the lines between two hosts. `crossed` gets the time at which they are at the receiver's site. */
  #cross(from: SimulatedHost, to: SimulatedHost, bytes: number, crossed: (atMs: number) => void): void {
    const nowMs = this.timeline.now()
    if (from.location.line === to.location.line) {
      crossed(nowMs)
      return
    }
    const outMs = from.location.line?.carry('out', bytes, nowMs) ?? nowMs
    this.timeline.at(outMs, () => crossed(to.location.line?.carry('in', bytes, outMs) ?? outMs), false)
  }

  /** Resolves when the send buffer has room again, long before the bytes have arrived. */
  send(flow: Flow, bytes: number, arrived: () => void): Promise<void> {
    return new Promise((resolve) => {
      const held = flow.queued >= BUFFER_BYTES
      flow.queued += bytes
      flow.parts.push({ left: bytes, bytes, arrived, sent: held ? resolve : () => undefined })
      if (!held) resolve()
      this.#offer(flow)
    })
  }

  /** Drops everything that has not arrived yet. */
  close(flow: Flow): void {
    flow.closed = true
    for (const { sent } of flow.parts) sent()
    flow.parts.length = 0
  }

  #offer(flow: Flow): void {
    if (flow.waiting || flow.closed || !flow.open) return
    flow.waiting = true
    flow.from.ready.push(flow)
    this.#turn(flow.from)
  }

  #turn(host: SimulatedHost): void {
    if (host.sending) return
    let flow: Flow | undefined
    let part: Part | undefined
    while (!part) {
      flow = host.ready.shift()
      if (!flow) return
      flow.waiting = false
      part = flow.parts[0]
    }
    if (flow) this.#transmit(host, flow, part)
  }

  #transmit(host: SimulatedHost, flow: Flow, part: Part): void {
    const bytes = Math.min(part.left, QUANTUM_BYTES, Math.ceil(flow.windowBytes / 8))
    host.sending = true
    const tookMs = (bytes + host.owed) / host.bytesPerMs
    host.owed = 0
    this.timeline.at(this.timeline.now() + tookMs, () => this.#sent(flow, part, bytes), part.left === bytes)
  }

  #sent(flow: Flow, part: Part, bytes: number): void {
    const { from, to } = flow
    from.sending = false
    from.traffic.bulkSent += bytes
    if (!flow.closed) {
      part.left -= bytes
      flow.queued -= bytes
      flow.underWay += bytes
      if (part.left === 0) {
        flow.parts.shift()
        part.sent()
      }
      const last = part.left === 0
      this.#cross(from, to, bytes, (atMs) =>
        this.timeline.at(atMs + this.latencyMs(from, to), () => this.#reached(flow, part, bytes, last), false),
      )
      this.#offer(flow)
    }
    this.#turn(from)
  }

  #reached(flow: Flow, part: Part, bytes: number, last: boolean): void {
    const { to } = flow
    if (flow.closed || !this.reaches(flow.from, to)) return
    to.downFreeMs = Math.max(to.downFreeMs, this.timeline.now()) + bytes / to.bytesPerMs
    this.timeline.at(
      to.downFreeMs,
      () => {
        flow.underWay -= bytes
        if (flow.closed || !to.alive) return
        to.traffic.bulkBytes += bytes
        this.#note(to, bytes)
        this.#offer(flow)
        if (last) part.arrived()
      },
      last,
    )
  }

  #note(to: SimulatedHost, bytes: number): void {
    let hash = Math.imul(this.#trace ^ Math.round(this.timeline.elapsedMs * 1000), 0x85ebca6b) ^ bytes
    for (let at = 0; at < to.name.length; at++) hash = Math.imul(hash ^ to.name.charCodeAt(at), 0x01000193)
    this.#trace = hash >>> 0
  }
}
