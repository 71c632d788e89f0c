/**
 * Decides which piece is requested from which source, and when. It is pure: time and randomness are arguments, and it does no I/O, so a
 * simulation of thousands of nodes runs the same code.
 *
 * Each reader has a window of missing pieces that moves with it. Its next two pieces are urgent; the others are requested in random order.
 * Once the home has been slow, the reader has a second window at its far end, where the node that helps the home begins.
 * A piece that only providers have (nodes that have or get the whole blob, such as the home) is requested from them by its owner alone
 * (piece-owners.ts), and all other nodes get it from the owner. Peers come before the primary. If a source makes no progress for longer
 * than usual, the piece is requested from another peer as well, then from the primary, and finally the source is given up.
 */
import { Bitmap } from './bitmap.js'
import { PieceOwners } from './piece-owners.js'
import { ResponseTime } from './response-time.js'

/** Name of the primary as a source. It cannot be confused with a peer id. */
export const PRIMARY = 'primary'

/** Pieces that a reader waits for, from `next` up to but not including `end`. */
export interface Demand {
  next: number
  end: number
}

/** A request to `source` for `count` consecutive pieces; only the primary gets requests for more than one. */
export interface PieceRequest {
  source: string
  first: number
  count: number
}

export interface RequestPlanOptions {
  pieces: number
  /** This node's peer id, as other nodes know it. */
  self: string
  /** Maximum number of requests in flight at one peer. */
  depth: number
  random: () => number
  /** Missing pieces ahead of a reader that may be requested. Default 64. */
  window?: number
  /** Consecutive pieces in one request to the primary. Default 16. */
  run?: number
  /** Requests in flight at the primary. Default 2. */
  runs?: number
}

interface PendingRequest {
  sinceMs: number
}

interface Choice {
  source: string
  cost: number
}

interface PieceSource {
  map: Bitmap
  /** The source fetches pieces that it does not have, as the home does. */
  fetches: boolean
  /** The source had the whole blob before any other node had a part of it, or fetches pieces from the primary beside the home. */
  holdsAll: boolean
  /** The source fetches pieces from the primary beside the home. */
  helps: boolean
  /** Requests in flight, by piece. */
  asked: Map<number, PendingRequest>
  /** Time of the last sign of life, and of the last complete piece. */
  lastMs: number
  arrivedMs: number
  /** Smoothed time per piece; undefined until one has arrived. */
  tookMs: number | undefined
  /** Consecutive failures. */
  failures: number
}

const URGENT = 2
const HEDGES = 3
const UNKNOWN_PATIENCE_MS = 1500
const LEAST_PATIENCE_MS = 400
const MOST_PATIENCE_MS = 5000
const PATIENCE_FACTOR = 6
/** A busy primary, or its bucket, may need this long for the first byte. */
const LAST_RESORT_MS = 15_000
/**
 * Number of patience intervals without progress after which another peer is asked, the primary is asked, and the request is given up. If one
 * node in five is hostile, a transfer without second requests takes more than twice as long.
 */
const [HEDGE, BACKUP, GIVE_UP] = [1, 2, 4]
const MOST_FAILURES = 3
/** Minimum number of requests at one source, and how long its queue may keep it busy, with few sources and with many. */
const FEW = { depth: 2, queuedMs: 250 }
const MANY = { depth: 1, queuedMs: 100 }
const MANY_SOURCES = 10
/** How long a piece is left to its owner, and then to the next node in the order. */
const LEFT_MS = 1500
const LEAST_LEFT_MS = 250
/** The interval is longer if this many responses take longer. */
const LEFT_ANSWERS = 8
/**
 * A node helps the home, from the blob's other end, only if the primary is at least this many times faster for it; this many pieces are
 * fetched to find out. With a home that has a tenth of the others' rate, all are done four times as soon.
 */
const [HELPFUL, TRIED] = [3, 4]
/** A response is late after this many times the usual duration. */
const LATE = 4

export class RequestPlan {
  /** Pieces that have arrived. */
  readonly have: Bitmap
  /** True if the primary may be asked for any piece, because this node is the home or there is none. */
  usesPrimary = false
  /** Time per piece while only the home fetches, set if that is slow and this node should help. */
  aloneMs: number | undefined
  /** True if the home has been slow, so that another node may be fetching the last pieces. */
  hasFarWindow = false
  /** True if the primary may be asked when peers are late. */
  backup = false
  /** True if the primary has been late and no peer could replace it, so that it gets more time. */
  isPrimaryLastResort = false
  readonly #options: Required<RequestPlanOptions>
  readonly #demands = new Set<Demand>()
  readonly #sources = new Map<string, PieceSource>()
  readonly #copies: Uint16Array
  /** Sources that were asked, for each piece in flight. */
  readonly #underWay = new Map<number, Set<string>>()
  readonly #owners: PieceOwners
  /** Pieces that are left to other nodes, and since when. */
  readonly #leftToOthers = new Map<number, number>()
  #runs = 0
  #answeredMs: number | undefined
  /** How long it usually takes until another node has a piece that was left to it. */
  readonly #othersTime = new ResponseTime()
  /** All pieces before this one have arrived. */
  #floor = 0

  constructor(options: RequestPlanOptions) {
    this.#options = { window: 64, run: 16, runs: 2, ...options }
    this.have = new Bitmap(options.pieces)
    this.#copies = new Uint16Array(options.pieces)
    this.#sources.set(PRIMARY, newSource(options.pieces))
    this.#owners = new PieceOwners(options.self, options.pieces)
  }

  /** The caller advances `next` as it reads. */
  want(demand: Demand): void {
    this.#demands.add(demand)
  }

  unwant(demand: Demand): void {
    this.#demands.delete(demand)
  }

  get wanted(): boolean {
    return this.#demands.size > 0
  }

  /** True if a wanted piece is missing. */
  get isMissingPieces(): boolean {
    for (const demand of this.#demands) if (this.#nextMissing(demand.next, demand.end) < demand.end) return true
    return false
  }

  get underWay(): number {
    return this.#underWay.size
  }

  /** True if a piece is left to another node, which should have it soon. */
  get isWaitingForOthers(): boolean {
    for (const piece of this.#leftToOthers.keys()) if (!this.#underWay.has(piece)) return true
    return false
  }

  /** Another node takes the blob from the same home. It need not be a source for this node. */
  meet(peer: string): void {
    if (!this.provides(peer)) this.#owners.add(peer)
  }

  get sources(): string[] {
    return [...this.#sources.keys()].filter((source) => source !== PRIMARY)
  }

  join(source: string, fetches = false): void {
    const known = this.#sources.get(source)
    if (known) known.fetches ||= fetches
    else this.#sources.set(source, { ...newSource(this.#options.pieces), fetches })
    if (fetches) this.#owners.remove(source)
  }

  /** The source refused to fetch, and offers only the pieces that it has. */
  stopFetching(source: string): void {
    const known = this.#sources.get(source)
    if (known) known.fetches = false
  }

  /** The source disconnected or failed. */
  leave(source: string): void {
    this.#owners.remove(source)
    this.forget(source)
  }

  /** Removes the source but remembers that it wants the blob. Its pending pieces are requested again. */
  forget(source: string): void {
    const known = this.#sources.get(source)
    if (!known || source === PRIMARY) return
    this.#sources.delete(source)
    for (let piece = 0; piece < this.#options.pieces; piece++) if (known.map.has(piece)) this.#count(piece, -1)
    for (const piece of known.asked.keys()) this.#release(source, piece)
  }

  /** The source had the whole blob when it first reported; a node that completed it together with the others does not count. */
  holds(source: string): void {
    const known = this.#sources.get(source)
    if (!known) return
    known.holdsAll = true
    for (let piece = 0; piece < this.#options.pieces; piece++) this.has(source, piece)
  }

  /** The source fetches pieces from the primary beside the home. */
  helped(source: string): void {
    const known = this.#sources.get(source)
    if (!known) return
    known.holdsAll = true
    known.helps = true
    this.#owners.remove(source)
  }

  /** True if other nodes get pieces from this source to pass them on. */
  provides(source: string): boolean {
    const known = this.#sources.get(source)
    return known !== undefined && (known.fetches || known.holdsAll)
  }

  has(source: string, piece: number): void {
    const map = this.#sources.get(source)?.map
    if (!map?.add(piece)) return
    this.#count(piece, 1)
    if (map.full) this.#owners.remove(source)
  }

  /** A part of a response arrived, so the source is alive. */
  progress(source: string, nowMs: number): void {
    const known = this.#sources.get(source)
    if (known) known.lastMs = nowMs
  }

  /** False if the piece had arrived already. The request itself ends with `ended`. */
  arrived(source: string, piece: number, nowMs: number): boolean {
    const known = this.#sources.get(source)
    const sinceMs = known?.asked.get(piece)?.sinceMs
    if (known && sinceMs !== undefined) {
      const tookMs = nowMs - Math.max(sinceMs, known.arrivedMs)
      known.tookMs = smoothed(known.tookMs, tookMs)
      known.arrivedMs = nowMs
      known.lastMs = nowMs
      known.failures = 0
      if (source !== PRIMARY) this.#answeredMs = smoothed(this.#answeredMs, nowMs - sinceMs)
    }
    this.#leftToOthers.delete(piece)
    return this.have.add(piece)
  }

  /** The source did not deliver a requested piece. True if it has failed too often. */
  failed(source: string, piece: number): boolean {
    const known = this.#sources.get(source)
    if (!known) return false
    if (known.map.remove(piece)) this.#count(piece, -1)
    return ++known.failures >= MOST_FAILURES
  }

  /** The request for this piece is over, whatever the outcome. Call it for each piece of a run. */
  ended(source: string, piece: number): void {
    this.#sources.get(source)?.asked.delete(piece)
    this.#release(source, piece)
  }

  runEnded(): void {
    this.#runs--
  }

  /** The requests to send now. `room` reserves memory for one more request, and returns false if there is none. */
  next(nowMs: number, room: () => boolean): PieceRequest[] {
    const asks: PieceRequest[] = []
    const urgent = new Set<number>()
    for (const piece of this.#leftToOthers.keys())
      if (this.have.has(piece) || !this.#isWanted(piece)) this.#leftToOthers.delete(piece)
    for (const piece of this.#candidates(urgent)) {
      const source = this.#peerFor(piece, urgent.has(piece), nowMs)
      if (source === undefined) continue
      if (!room()) return asks
      asks.push(this.#ask(source, piece, 1, nowMs))
    }
    this.#askPrimary(asks, urgent, nowMs, room)
    this.#help(asks, nowMs, room)
    this.#hedge(asks, urgent, nowMs, room)
    return asks
  }

  /** Requests without progress for so long that they should be given up. */
  overdue(nowMs: number): PieceRequest[] {
    const late: PieceRequest[] = []
    for (const [source, known] of this.#sources) {
      const leastMs = source === PRIMARY && this.isPrimaryLastResort ? LAST_RESORT_MS : 0
      const limitMs = Math.max(leastMs, this.#lateMs(known, giveUpAfter(known)))
      for (const [first, { sinceMs }] of known.asked)
        if (nowMs - Math.max(sinceMs, known.lastMs) > limitMs) late.push({ source, first, count: 1 })
    }
    return late
  }

  /** Milliseconds until a request or a piece that was left to others may be late; undefined if there is none. */
  patienceMs(nowMs: number): number | undefined {
    let least: number | undefined
    for (const [piece, sinceMs] of this.#leftToOthers)
      if (!this.#underWay.has(piece))
        least = Math.min(least ?? LEFT_MS, Math.max(this.#roundMs - ((nowMs - sinceMs) % this.#roundMs), 50))
    for (const known of this.#sources.values()) {
      for (const { sinceMs } of known.asked.values()) {
        const quietMs = nowMs - Math.max(sinceMs, known.lastMs)
        const leftMs = Math.min(
          ...[HEDGE, BACKUP, GIVE_UP].map((step) => this.#lateMs(known, step) - quietMs).filter((ms) => ms > 0),
          MOST_PATIENCE_MS,
        )
        least = Math.min(least ?? leftMs, Math.max(leftMs, 10))
      }
    }
    return least
  }

  /** Missing pieces that are not in flight: urgent ones first, then the others in random order, and those of the far window last. */
  #candidates(urgent: Set<number>): number[] {
    const found = new Map<number, number>()
    for (const demand of this.#demands) {
      let piece = this.#nextMissing(demand.next, demand.end)
      for (let seen = 0; piece < demand.end && seen < this.#options.window; seen++) {
        if (seen < URGENT) urgent.add(piece)
        if (!this.#underWay.has(piece)) found.set(piece, Number(!urgent.has(piece)) + this.#options.random())
        piece = this.#nextMissing(piece + 1, demand.end)
      }
      if (!this.hasFarWindow) continue
      for (let last = demand.end - 1, seen = 0; last >= piece && seen < this.#options.window; last--) {
        if (this.have.has(last)) continue
        seen++
        if (this.#anyPeerHas(last) && !this.#underWay.has(last) && !found.has(last))
          found.set(last, 2 + this.#options.random())
      }
    }
    return [...found].sort(([, a], [, b]) => a - b).map(([piece]) => piece)
  }

  /** The least busy peer that has the piece or, for an urgent piece that no peer has, the home. */
  #peerFor(piece: number, urgent: boolean, nowMs: number): string | undefined {
    let provider: Choice | undefined
    let other: Choice | undefined
    let [providers, provided, passedOn, passes] = [0, false, false, false]
    for (const [source, known] of this.#sources) {
      if (source === PRIMARY) continue
      const provides = known.fetches || known.holdsAll
      if (provides) providers++
      else passes ||= this.#owners.has(source)
      const gets = urgent && known.fetches && this.#copies[piece] === 0
      if ((!known.map.has(piece) && !gets) || known.asked.has(piece)) continue
      if (provides) provided = true
      else passedOn = true
      if (known.asked.size >= this.#depth(known)) continue
      const cost = (known.asked.size + 1) * (known.tookMs ?? 1) + this.#options.random()
      if (provides && (!provider || cost < provider.cost)) provider = { source, cost }
      if (!provides && (!other || cost < other.cost)) other = { source, cost }
    }
    // Nodes pass a piece on only to peers that know of them.
    const crowded = passes && this.#owners.others >= providers
    const left = crowded && provided && !other && (passedOn || this.#owners.turn(piece) > 0)
    if (left) return this.#isLeft(piece, nowMs) ? undefined : provider?.source
    // No provider or other peer has the piece, so there is nobody to leave it to. A peer that is merely busy still counts.
    if (!provided && !passedOn) this.#leftToOthers.delete(piece)
    const sinceMs = this.#leftToOthers.get(piece)
    if (sinceMs !== undefined && !this.#underWay.has(piece) && other) this.#othersTime.record(nowMs - sinceMs)
    const direct = provider && (!other || (!crowded && provider.cost < other.cost))
    return direct ? provider?.source : other?.source
  }

  get #roundMs(): number {
    // If pieces take long to arrive, they take long to reach the owner, and again to get here.
    const mostMs = Math.max(LEFT_MS, (this.#answeredMs ?? 0) * LEFT_ANSWERS)
    return between(LEAST_LEFT_MS, this.#othersTime.timeoutMs ?? LEFT_MS, mostMs)
  }

  /** True while the piece is left to other nodes. */
  #isLeft(piece: number, nowMs: number): boolean {
    const sinceMs = this.#leftToOthers.get(piece) ?? nowMs
    this.#leftToOthers.set(piece, sinceMs)
    const rounds = Math.floor((nowMs - sinceMs) / this.#roundMs)
    // The number of nodes that may request the piece doubles in each round, so that a provider is not asked for it by all of them at once.
    return rounds === 0 || this.#owners.turn(piece) >= 2 ** rounds
  }

  /** Requests runs of pieces that no peer has: urgent ones first, then in order. */
  #askPrimary(asks: PieceRequest[], urgent: Set<number>, nowMs: number, room: () => boolean): void {
    if (!this.usesPrimary) return
    for (const first of this.#candidates(urgent).sort(
      (a, b) => Number(urgent.has(b)) - Number(urgent.has(a)) || a - b,
    )) {
      // A reader waits most for the first piece, so no second run competes with it.
      if (this.#runs >= (this.have.count === 0 ? 1 : this.#options.runs)) return
      if (this.#underWay.has(first) || this.#anyPeerHas(first)) continue
      let count = 1
      while (count < this.#options.run && this.#free(first + count) && this.#isWanted(first + count)) count++
      if (!room()) return
      this.#runs++
      asks.push(this.#ask(PRIMARY, first, count, nowMs))
    }
  }

  /** True if the primary is so much faster for this node that it should fetch beside the home. */
  get helps(): boolean {
    const { tookMs } = this.#sources.get(PRIMARY) ?? {}
    return tookMs !== undefined && this.aloneMs !== undefined && tookMs * HELPFUL < this.aloneMs
  }

  /**
   * Requests a run of the last pieces, since the home starts at the beginning. It includes pieces that only the home has, if the
   * home also sends slowly. The first run is short and shows whether helping is worthwhile.
   */
  #help(asks: PieceRequest[], nowMs: number, room: () => boolean): void {
    if (this.aloneMs === undefined || this.usesPrimary || this.#runs > 0) return
    const primaryMs = this.#sources.get(PRIMARY)?.tookMs
    const isTried = primaryMs !== undefined
    if (isTried && !this.helps) return
    // After a change of the home, two nodes may each take themselves for its successor. They would fetch the same pieces.
    for (const [source, { helps }] of this.#sources) if (helps && source < this.#options.self) return
    const most = isTried ? this.#options.run : TRIED
    const slowHomes = [...this.#sources.values()].filter(
      ({ fetches, tookMs = 0 }) => fetches && isTried && tookMs > primaryMs * HELPFUL,
    )
    const isOpen = (piece: number): boolean =>
      !this.have.has(piece) &&
      !this.#underWay.has(piece) &&
      this.#copies[piece] === slowHomes.filter(({ map }) => map.has(piece)).length &&
      this.#isWanted(piece)
    let end = this.#options.pieces
    while (end > 0 && !isOpen(end - 1)) end--
    let first = end
    while (first > 0 && end - first < most && isOpen(first - 1)) first--
    if (first === end || !room()) return
    this.#runs++
    asks.push(this.#ask(PRIMARY, first, end - first, nowMs))
  }

  /** Requests a piece from a second and a third source if all its sources are late. */
  #hedge(asks: PieceRequest[], urgent: Set<number>, nowMs: number, room: () => boolean): void {
    for (const [piece, asked] of this.#underWay) {
      if (
        this.have.has(piece) ||
        asked.size >= HEDGES ||
        !this.#isWanted(piece) ||
        !this.#allLate(piece, asked, HEDGE, nowMs)
      )
        continue
      const peer = this.#peerFor(piece, urgent.has(piece), nowMs)
      const backup = this.#primaryHelps(asked) && this.#allLate(piece, asked, BACKUP, nowMs)
      const source = peer ?? (backup ? PRIMARY : undefined)
      if (source === undefined) continue
      if (!room()) return
      if (source === PRIMARY) this.#runs++
      asks.push(this.#ask(source, piece, 1, nowMs))
    }
  }

  #primaryHelps(asked: Set<string>): boolean {
    return (this.usesPrimary || this.backup) && !asked.has(PRIMARY) && this.#runs < this.#options.runs
  }

  #ask(source: string, first: number, count: number, nowMs: number): PieceRequest {
    const known = this.#sources.get(source)
    for (let piece = first; piece < first + count; piece++) {
      known?.asked.set(piece, { sinceMs: nowMs })
      const asked = this.#underWay.get(piece)
      if (asked) asked.add(source)
      else this.#underWay.set(piece, new Set([source]))
    }
    return { source, first, count }
  }

  #release(source: string, piece: number): void {
    const asked = this.#underWay.get(piece)
    asked?.delete(source)
    if (asked?.size === 0) this.#underWay.delete(piece)
  }

  #allLate(piece: number, asked: Set<string>, step: number, nowMs: number): boolean {
    for (const source of asked) {
      const known = this.#sources.get(source)
      const sinceMs = known?.asked.get(piece)?.sinceMs
      if (known && sinceMs !== undefined && nowMs - Math.max(sinceMs, known.lastMs) < this.#lateMs(known, step))
        return false
    }
    return true
  }

  /** Allows as many requests as keep the source busy for a moment. Longer queues would delay pieces that another source could send. */
  #depth({ tookMs }: PieceSource): number {
    const { depth, queuedMs } = this.#sources.size > MANY_SOURCES ? MANY : FEW
    return Math.min(this.#options.depth, Math.max(depth, Math.ceil(queuedMs / (tookMs ?? queuedMs))))
  }

  /**
   * How long a source may go without progress before this step. A source that has not delivered anything yet is compared with the others
   * before another peer is asked.
   */
  #lateMs({ tookMs }: PieceSource, step: number): number {
    if (tookMs !== undefined) return step * between(LEAST_PATIENCE_MS, tookMs * PATIENCE_FACTOR, MOST_PATIENCE_MS)
    if (step > HEDGE || this.#answeredMs === undefined) return step * UNKNOWN_PATIENCE_MS
    return between(LEAST_PATIENCE_MS, this.#answeredMs * LATE, UNKNOWN_PATIENCE_MS)
  }

  #free(piece: number): boolean {
    return (
      piece < this.#options.pieces && !this.have.has(piece) && !this.#underWay.has(piece) && !this.#anyPeerHas(piece)
    )
  }

  #anyPeerHas(piece: number): boolean {
    return (this.#copies[piece] ?? 0) > 0
  }

  #isWanted(piece: number): boolean {
    for (const { next, end } of this.#demands) if (piece >= next && piece < end) return true
    return false
  }

  #nextMissing(from: number, end: number): number {
    while (this.have.has(this.#floor)) this.#floor++
    let piece = Math.max(from, this.#floor)
    while (piece < end && this.have.has(piece)) piece++
    return piece
  }

  #count(piece: number, by: number): void {
    this.#copies[piece] = (this.#copies[piece] ?? 0) + by
  }
}

/** A source that never delivered anything is given up earlier. */
function giveUpAfter({ tookMs }: PieceSource): number {
  return tookMs === undefined ? BACKUP : GIVE_UP
}

function between(least: number, ms: number, most: number): number {
  return Math.min(most, Math.max(least, ms))
}

function smoothed(known: number | undefined, ms: number): number {
  return known === undefined ? ms : known * 0.8 + ms * 0.2
}

function newSource(pieces: number): PieceSource {
  return {
    map: new Bitmap(pieces),
    fetches: false,
    holdsAll: false,
    helps: false,
    asked: new Map(),
    lastMs: 0,
    arrivedMs: 0,
    tookMs: undefined,
    failures: 0,
  }
}
