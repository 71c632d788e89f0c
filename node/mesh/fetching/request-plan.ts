/**
 * Decides which piece is requested from which source, and when. It is pure: time and randomness are arguments, and it does no I/O, so a
 * simulation of thousands of nodes runs the same code.
 *
 * Each reader has a window of missing pieces that moves with it. Its next two pieces are urgent; the others are requested in random order.
 * Once the home has been slow, the reader has a second window at its far end, where the node that helps the home begins.
 * A piece that only providers have (nodes that have or get the whole blob, such as the home) is requested from them by its owner alone
 * (piece-owners.ts), and all other nodes get it from the owner. Peers come before the primary. If a source makes no progress for longer
 * than usual, the piece is requested from another peer as well, and finally the source is given up (piece-source.ts). Only the home
 * and its helper (helping.ts) ask the primary.
 */
import { shuffled } from '../../../protocol/runtime/shuffled.js'
import { Bitmap } from './bitmap.js'
import { helpingRun, isHelpful } from './helping.js'
import { PieceOwners } from './piece-owners.js'
import { BACKUP, between, GIVE_UP, HEDGE, MOST_PATIENCE_MS, PieceSource, smoothed } from './piece-source.js'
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
}

/** The peers by their roles, during one call of `next`. */
interface PeerRoles {
  providers: PieceSource[]
  /** The other peers, as far as they have room for a request. */
  idle: PieceSource[]
  /** True if pieces are left to their owners. */
  isCrowded: boolean
}

const URGENT = 2
/** Consecutive pieces in one request to the primary, and such requests in flight. */
const [RUN, RUNS] = [16, 2]
const HEDGES = 3
/** A busy primary, or its bucket, may need this long for the first byte. */
const LAST_RESORT_MS = 15_000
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

export class RequestPlan {
  /** Pieces that have arrived. */
  readonly have: Bitmap
  /** True if the primary may be asked for any piece, because this node is the home or there is none. */
  usesPrimary = false
  /** Time per piece while only the home fetches, set if that is slow and this node should help. */
  aloneMs: number | undefined
  /** True if the home has been slow, so that another node may be fetching the last pieces. */
  hasFarWindow = false
  /** True if the primary has been late and no peer could replace it, so that it gets more time. */
  isPrimaryLastResort = false
  /** True if this node is not connected to all owners, so that their pieces come through other peers. */
  isSparse = false
  /** When any source last sent bytes, or said that it is fetching them. */
  progressMs = 0
  readonly #options: Required<RequestPlanOptions>
  readonly #demands = new Set<Demand>()
  readonly #sources = new Map<string, PieceSource>()
  readonly #primary: PieceSource
  readonly #copies: Uint16Array
  /** Sources that were asked, for each piece in flight. */
  readonly #underWay = new Map<number, Set<string>>()
  readonly #owners: PieceOwners
  /** Pieces that are left to other nodes, and since when. */
  readonly #leftToOthers = new Map<number, number>()
  #runs = 0
  #isHomeFar = false
  #answeredMs: number | undefined
  /** How long it usually takes until another node has a piece that was left to it. */
  readonly #othersTime = new ResponseTime()
  /** All pieces before this one have arrived. */
  #floor = 0

  constructor(options: RequestPlanOptions) {
    this.#options = { window: 64, ...options }
    this.have = new Bitmap(options.pieces)
    this.#copies = new Uint16Array(options.pieces)
    this.#primary = new PieceSource(PRIMARY, options.pieces)
    this.#sources.set(PRIMARY, this.#primary)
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

  /** When the primary last sent bytes. */
  get primaryMs(): number {
    return this.#primary.lastMs
  }

  awaitsFromPrimary(piece: number): boolean {
    return this.#primary.asked.has(piece) && !this.have.has(piece)
  }

  /** Number of pieces that have come from peers. */
  get fromPeers(): number {
    return this.have.count - this.#primary.delivered
  }

  join(source: string, fetches = false, isFar = false): void {
    const known = this.#sources.get(source) ?? new PieceSource(source, this.#options.pieces)
    this.#sources.set(source, known)
    known.fetches ||= fetches
    known.isFar ||= isFar
    if (!fetches) return
    this.#owners.remove(source)
    this.#isHomeFar = known.isFar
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
    known.helps = true
    this.#owners.remove(source)
  }

  /** True if other nodes get pieces from this source to pass them on. */
  provides(source: string): boolean {
    return this.#sources.get(source)?.provides ?? false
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
    this.progressMs = nowMs
  }

  /** The home says that it is waiting for its own source. */
  excuse(home: string, nowMs: number): void {
    this.#sources.get(home)?.excuse(nowMs, this.have.count)
    this.progressMs = nowMs
  }

  /** False if the piece had arrived already. The request itself ends with `ended`. */
  arrived(source: string, piece: number, nowMs: number): boolean {
    const known = this.#sources.get(source)
    const sinceMs = known?.asked.get(piece)
    if (known && sinceMs !== undefined) {
      known.arrived(sinceMs, nowMs)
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
    const roles = this.#roles()
    const candidates = this.#candidates(urgent)
    const fetches = roles.providers.some((known) => known.fetches)
    for (const piece of this.#leftToOthers.keys()) {
      const isOffered = this.#anyPeerHas(piece) || (fetches && urgent.has(piece))
      if (!isOffered || !this.#isWanted(piece)) this.#leftToOthers.delete(piece)
    }
    for (const piece of candidates) {
      if (this.#underWay.has(piece)) continue
      const source = this.#peerFor(piece, urgent.has(piece), roles, nowMs)
      if (source === undefined) continue
      if (!room()) return asks
      asks.push(this.#ask(source, piece, 1, nowMs))
    }
    this.#askPrimary(asks, candidates, urgent, nowMs, room)
    this.#help(asks, nowMs, room)
    this.#hedge(asks, roles, urgent, nowMs, room)
    return asks
  }

  /** Requests without progress for so long that they should be given up. */
  overdue(nowMs: number): PieceRequest[] {
    const late: PieceRequest[] = []
    for (const known of this.#sources.values()) {
      if (known.asked.size === 0) continue
      const leastMs = known === this.#primary && this.isPrimaryLastResort ? LAST_RESORT_MS : 0
      const limitMs = Math.max(leastMs, known.lateMs(GIVE_UP, this.#answeredMs))
      for (const first of known.asked.keys())
        if (known.quietMs(first, nowMs) > limitMs) late.push({ source: known.name, first, count: 1 })
    }
    return late
  }

  /** Milliseconds until a request or a piece that was left to others may be late; undefined if there is none. */
  patienceMs(nowMs: number): number | undefined {
    if (this.#underWay.size + this.#leftToOthers.size === 0) return undefined
    const roundMs = this.#roundMs
    let least = MOST_PATIENCE_MS
    for (const [piece, sinceMs] of this.#leftToOthers)
      if (!this.#underWay.has(piece)) least = Math.min(least, Math.max(roundMs - ((nowMs - sinceMs) % roundMs), 50))
    for (const known of this.#sources.values())
      if (known.asked.size > 0) least = Math.min(least, known.patienceMs(nowMs, this.#answeredMs))
    return Math.max(least, 10)
  }

  /** Missing pieces that could be requested: urgent ones first, then the others in random order, and those of the far window last. */
  #candidates(urgent: Set<number>): number[] {
    const { window, random } = this.#options
    const ahead: number[] = []
    const far: number[] = []
    for (const demand of this.#demands) {
      let piece = this.#nextMissing(demand.next, demand.end)
      for (let seen = 0; piece < demand.end && seen < window; piece++) {
        if (this.have.has(piece)) continue
        if (seen++ < URGENT) urgent.add(piece)
        else if (this.usesPrimary || this.#anyPeerHas(piece)) ahead.push(piece)
      }
      if (this.hasFarWindow) far.push(...this.#farWindow(piece, demand.end))
    }
    return [...urgent, ...shuffled(ahead, random), ...shuffled(far, random)]
  }

  *#farWindow(first: number, end: number): Generator<number, void, undefined> {
    for (let piece = end - 1, seen = 0; piece >= first && seen < this.#options.window; piece--) {
      if (this.have.has(piece)) continue
      seen++
      if (this.#anyPeerHas(piece)) yield piece
    }
  }

  #roles(): PeerRoles {
    const peers = [...this.#sources.values()].filter((known) => known !== this.#primary)
    const providers = peers.filter((known) => known.provides)
    // Nodes pass a piece on only to peers that know of them.
    const passes = peers.some((known) => !known.provides && (this.#owners.has(known.name) || this.isSparse))
    const idle = peers.filter((known) => !known.provides && this.#hasRoom(known))
    return { providers, idle, isCrowded: passes && this.#owners.others >= providers.length }
  }

  /** The least busy peer that has the piece or, for an urgent piece that no peer has, the home. */
  #peerFor(
    piece: number,
    urgent: boolean,
    { providers, idle, isCrowded }: PeerRoles,
    nowMs: number,
  ): string | undefined {
    const copies = this.#copies[piece] ?? 0
    const offers = (known: PieceSource): boolean =>
      (copies === 0 ? urgent && known.fetches : known.map.has(piece)) && !known.asked.has(piece)
    const offering = providers.filter(offers)
    const other = this.#leastBusy(idle.filter(offers))
    if (!isCrowded) return this.#leastBusy(other ? [other, ...offering] : offering)?.name
    const asked = this.#underWay.get(piece)?.size ?? 0
    if (other) {
      const sinceMs = this.#leftToOthers.get(piece)
      if (sinceMs !== undefined && asked === 0) this.#othersTime.record(nowMs - sinceMs)
      return other.name
    }
    if (offering.length === 0) return undefined
    const isPassedOn = copies > offering.length + asked
    if ((isPassedOn || this.#owners.turn(piece) > 0) && this.#isLeft(piece, nowMs)) return undefined
    return this.#leastBusy(offering)?.name
  }

  #leastBusy(peers: readonly PieceSource[]): PieceSource | undefined {
    let best: PieceSource | undefined
    let least = Number.POSITIVE_INFINITY
    for (const known of peers) {
      if (!this.#hasRoom(known)) continue
      const cost = (known.asked.size + 1) * (known.tookMs ?? 1) + this.#options.random()
      if (cost < least) [best, least] = [known, cost]
    }
    return best
  }

  get #roundMs(): number {
    // If pieces take long to arrive, they take long to reach the owner, and again to get here.
    const mostMs = Math.max(LEFT_MS, (this.#answeredMs ?? 0) * LEFT_ANSWERS)
    if (this.#isHomeFar) return mostMs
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
  #askPrimary(
    asks: PieceRequest[],
    candidates: number[],
    urgent: Set<number>,
    nowMs: number,
    room: () => boolean,
  ): void {
    if (!this.usesPrimary) return
    for (const first of candidates.sort((a, b) => Number(urgent.has(b)) - Number(urgent.has(a)) || a - b)) {
      // A reader waits most for the first piece, so no second run competes with it.
      if (this.#runs >= (this.have.count === 0 ? 1 : RUNS)) return
      if (this.#underWay.has(first) || this.#anyPeerHas(first)) continue
      let count = 1
      while (count < RUN && this.#isNeeded(first + count) && !this.#anyPeerHas(first + count)) count++
      if (!room()) return
      asks.push(this.#ask(PRIMARY, first, count, nowMs))
    }
  }

  /** True if the primary is so much faster for this node that it should fetch beside the home. */
  get helps(): boolean {
    return !this.usesPrimary && isHelpful(this.#primary, this.aloneMs, this.#isHomeFar)
  }

  #help(asks: PieceRequest[], nowMs: number, room: () => boolean): void {
    if (this.aloneMs === undefined || this.usesPrimary || this.#runs > 0) return
    if (this.#primary.delivered > 0 && !this.helps) return
    const sources = [...this.#sources.values()]
    // After a change of the home, two nodes may each take themselves for its successor. They would fetch the same pieces.
    if (sources.some(({ name, helps }) => helps && name < this.#options.self)) return
    const { first, count } = helpingRun(this.#primary, sources, RUN, (piece) => this.#isNeeded(piece))
    if (count > 0 && room()) asks.push(this.#ask(PRIMARY, first, count, nowMs))
  }

  /** Requests a piece from a second and a third source if all its sources are late. */
  #hedge(asks: PieceRequest[], roles: PeerRoles, urgent: Set<number>, nowMs: number, room: () => boolean): void {
    for (const [piece, asked] of this.#underWay) {
      if (
        this.have.has(piece) ||
        asked.size >= HEDGES ||
        !this.#isWanted(piece) ||
        !this.#allLate(piece, asked, HEDGE, nowMs)
      )
        continue
      const peer = this.#peerFor(piece, urgent.has(piece), roles, nowMs)
      const isPrimaryFree = this.usesPrimary && !asked.has(PRIMARY) && this.#runs < RUNS
      const backup = isPrimaryFree && this.#allLate(piece, asked, BACKUP, nowMs)
      const source = peer ?? (backup ? PRIMARY : undefined)
      if (source === undefined) continue
      if (!room()) return
      asks.push(this.#ask(source, piece, 1, nowMs))
    }
  }

  #ask(source: string, first: number, count: number, nowMs: number): PieceRequest {
    const known = this.#sources.get(source)
    if (source === PRIMARY) this.#runs++
    for (let piece = first; piece < first + count; piece++) {
      known?.asked.set(piece, nowMs)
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
      if (known && known.quietMs(piece, nowMs) < known.lateMs(step, this.#answeredMs)) return false
    }
    return true
  }

  /** Allows as many requests as keep the source busy for a moment. Longer queues would delay pieces that another source could send. */
  #hasRoom({ asked, tookMs }: PieceSource): boolean {
    const { depth, queuedMs } = this.#sources.size > MANY_SOURCES ? MANY : FEW
    return asked.size < Math.min(this.#options.depth, Math.max(depth, Math.ceil(queuedMs / (tookMs ?? queuedMs))))
  }

  #isNeeded(piece: number): boolean {
    return !this.have.has(piece) && !this.#underWay.has(piece) && this.#isWanted(piece)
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
