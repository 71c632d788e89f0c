/**
 * Fetches proved ranges of the log. Several sources share the work. A source that sends wrong data, too much, too slowly or nothing is not
 * used for a while, and another one is asked instead. Entries that are stored here are not requested.
 */

import { bytesOf, type LogItem } from '../../protocol/contract/log/entry.js'
import { type KnownLog, ProvedRange } from '../../protocol/contract/log/range.js'
import {
  decodeRange,
  MAX_RANGE,
  MAX_RANGE_ANSWER_BYTES,
  type RangeAnswer,
  type RangeAsk,
} from '../../protocol/contract/wire/range.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { type TimerClock, wallClock } from '../../protocol/runtime/clock.js'
import { deadlineBy } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { staggered } from '../../protocol/runtime/staggered.js'

/** A peer, or the primary. */
export interface LogSource {
  name: string
  /** Asked only if no other source is available. */
  isReserve?: boolean
  /** The source is a hub of this node's region. */
  isHub?: boolean
  /** The primary decides what this node may see, and hides the entries of deleted repositories from every node. */
  mayHide?: boolean
  range(ask: RangeAsk, signal: AbortSignal): AsyncIterable<Uint8Array>
  /** Yields the parts of its newest baseline, encoded. */
  baseline?(signal: AbortSignal): AsyncIterable<Uint8Array>
}

export interface RangeFetchOptions {
  /** Current sources, best first. */
  sources: () => LogSource[]
  /** Entries [start, end) as stored here, or the first of them; undefined for each missing one. */
  held: (start: number, end: number) => Promise<(LogItem | undefined)[]>
  /** True if this node may see every repository. A peer that hides an entry from it lacks or withholds it. */
  seesAll?: () => boolean
  /** Called for a source that sent something that no honest one sends. */
  blame: (name: string) => void
  log: (sentence: string, error: unknown) => void
  clock?: TimerClock
  /** Deadline for one response. Default 30 s. */
  deadlineMs?: number
}

export interface FetchedRange {
  range: ProvedRange
  /** A checkpoint within the range, as the source sent it: not verified. */
  note: string | undefined
}

/** Why a source is not used for a while. */
export type SourceRefusal = 'wrong' | 'silent' | 'absent'

/** Concurrent requests to one source. */
const AT_ONCE = 3
/** One fetch ends early once its entries have this size. */
const FETCH_BYTES = 8 * 1024 * 1024
const DEADLINE_MS = 30_000
/** If so few entries are missing, a second hub is asked after this time. A revocation must not wait until a dead hub is given up. */
const SECOND_HUB = { entries: 16, afterMs: 400 }
const REST_MS: Record<SourceRefusal, number> = { wrong: 600_000, silent: 60_000, absent: 5_000 }

export class RangeFetch {
  readonly #options: RangeFetchOptions
  readonly #clock: TimerClock
  readonly #resting = new Map<string, number>()
  readonly #busy = new Map<string, number>()
  readonly #free = new Set<() => void>()
  /** Number of refusals of each kind, for metrics. */
  readonly refusals: Record<SourceRefusal, number> = { wrong: 0, silent: 0, absent: 0 }
  /** Bytes received in responses. */
  received = 0

  constructor(options: RangeFetchOptions) {
    this.#options = options
    this.#clock = options.clock ?? wallClock
  }

  /**
   * Returns entries [start, end) in order; if they are large, only the first ones. `end`: the next multiple of MAX_RANGE, or the end of the
   * log. Throws `unavailable` if no source has them.
   */
  async fetch(log: KnownLog, start: number, end: number, signal: AbortSignal): Promise<FetchedRange[]> {
    const held = await this.#options.held(start, end)
    const fetched: FetchedRange[] = []
    for (let at = start, bytes = 0; at < start + held.length && bytes < FETCH_BYTES;) {
      const [whole, known] = [pieceAt(at, end), start + held.length - at]
      const count = whole <= known ? whole : 2 ** Math.floor(Math.log2(known))
      const part = await this.#part(log, at, held.slice(at - start, at - start + count), signal)
      fetched.push(part)
      for (const item of part.range.items) bytes += bytesOf(item)
      at = part.range.end
    }
    return fetched
  }

  #part(log: KnownLog, start: number, held: (LogItem | undefined)[], signal: AbortSignal): Promise<FetchedRange> {
    // Among many distant peers, the first has rested before the last was asked, and the reserve's turn would never come.
    const tried = new Set<string>()
    const fromOneOf = (sources: () => LogSource[]) => async (stop: AbortSignal) => {
      for (;;) {
        const source = await this.#choose(sources, tried, stop)
        tried.add(source.name)
        this.#count(source.name, 1)
        try {
          return await this.#ask(source, log, start, held, stop)
        } catch (error) {
          stop.throwIfAborted()
          this.#leave(source, error)
        } finally {
          this.#count(source.name, -1)
        }
      }
    }
    const { sources } = this.#options
    const hubs = (): LogSource[] => sources().filter(({ isHub }) => isHub)
    if (held.filter((item) => !item).length > SECOND_HUB.entries || hubs().length < 2) return fromOneOf(sources)(signal)
    const { after } = this.#clock
    return staggered([fromOneOf(sources), fromOneOf(hubs)], { staggerMs: SECOND_HUB.afterMs, after, signal })
  }

  async #ask(
    source: LogSource,
    log: KnownLog,
    start: number,
    held: (LogItem | undefined)[],
    signal: AbortSignal,
  ): Promise<FetchedRange> {
    const wanted = gaps(held, start)
    const answer = await this.#answer(
      source,
      { epoch: log.epoch, length: log.length, start, count: held.length, wanted },
      signal,
    )
    if (!source.mayHide && this.#options.seesAll?.() && answer.items.some((item) => 'leaf' in item)) throw hidden()
    const items = filled(held.slice(0, answer.count), start, answer.items)
    try {
      return { range: ProvedRange.prove(log, start, items, answer.proof), note: answer.note }
    } catch (error) {
      if (wanted === undefined) throw error
      // The entries stored here may be the wrong ones. Requesting the whole range from the same source shows which side is wrong.
      return this.#ask(
        source,
        log,
        start,
        Array.from(held, () => undefined),
        signal,
      )
    }
  }

  async #answer(source: LogSource, ask: RangeAsk, signal: AbortSignal): Promise<RangeAnswer> {
    const limited = deadlineBy(this.#clock.after, this.#options.deadlineMs ?? DEADLINE_MS, signal)
    const bytes = await collect(source.range(ask, limited), MAX_RANGE_ANSWER_BYTES)
    this.received += bytes.length
    const answer = await decodeRange(bytes)
    const isPiece = answer.count === ask.count || Number.isInteger(Math.log2(answer.count))
    if (answer.count < 1 || answer.count > ask.count || !isPiece) throw malformed()
    return answer
  }

  /** Returns the least busy source that was not tried. Throws `unavailable` if there is none. */
  async #choose(sources: () => LogSource[], tried: ReadonlySet<string>, signal: AbortSignal): Promise<LogSource> {
    for (;;) {
      signal.throwIfAborted()
      const nowMs = this.#clock.now()
      const all = sources().filter(({ name }) => !tried.has(name) && (this.#resting.get(name) ?? 0) <= nowMs)
      const others = all.filter(({ isReserve = false }) => !isReserve)
      const awake = others.length > 0 ? others : all
      if (awake.length === 0)
        throw new RegistryError('unavailable', 'Nobody who can be asked has this part of the log', { retryAfter: 5 })
      const load = ({ name }: LogSource): number => this.#busy.get(name) ?? 0
      const [best] = awake.filter((source) => load(source) < AT_ONCE).sort((one, other) => load(one) - load(other))
      if (best) return best
      await new Promise<void>((resolve) => this.#free.add(resolve))
    }
  }

  #count(name: string, by: number): void {
    this.#busy.set(name, (this.#busy.get(name) ?? 0) + by)
    if (by > 0) return
    for (const go of this.#free) go()
    this.#free.clear()
  }

  #leave({ name }: LogSource, error: unknown): void {
    const refusal = refusalOf(error)
    this.refusals[refusal]++
    this.#resting.set(name, this.#clock.now() + REST_MS[refusal])
    if (refusal === 'wrong') this.#options.blame(name)
    if (refusal !== 'absent') this.#options.log(`A part of the log was not taken from ${name}`, error)
  }
}

/** Where the range ends that has the entry at this position. */
export function rangeEnd(position: number, { length }: KnownLog): number {
  return Math.min((Math.floor(position / MAX_RANGE) + 1) * MAX_RANGE, length)
}

/** Size of the largest subtree that begins here. */
function pieceAt(at: number, end: number): number {
  let count = 1
  while (at % (2 * count) === 0 && count < end - at) count *= 2
  return Math.min(count, end - at)
}

/** Returns undefined if nothing is stored. */
function gaps(held: readonly (LogItem | undefined)[], start: number): [number, number][] | undefined {
  if (held.every((item) => item === undefined)) return undefined
  const found: [number, number][] = []
  for (const [at, item] of held.entries()) {
    if (item) continue
    const last = found.at(-1)
    if (last?.[1] === start + at) last[1]++
    else found.push([start + at, start + at + 1])
  }
  return found
}

function filled(held: readonly (LogItem | undefined)[], start: number, sent: readonly LogItem[]): LogItem[] {
  const items: LogItem[] = []
  let next = 0
  for (const [at, own] of held.entries()) {
    const item = own ?? sent[next++]
    if (item?.number !== start + at + 1) throw malformed()
    items.push(item)
  }
  if (next !== sent.length) throw malformed()
  return items
}

function refusalOf(error: unknown): SourceRefusal {
  if (!(error instanceof RegistryError)) return 'silent'
  if (error.kind === 'corrupt' || error.kind === 'too_large' || error.code === 'malformed_message') return 'wrong'
  if (error.kind === 'missing' || error.kind === 'unsupported' || error.code === 'peer_gone') return 'absent'
  return 'silent'
}

function hidden(): RegistryError {
  return new RegistryError('missing', 'Entries are hidden that this node may see')
}

function malformed(): RegistryError {
  return new RegistryError('invalid', 'A part of the log that is not what was asked for', { code: 'malformed_message' })
}
