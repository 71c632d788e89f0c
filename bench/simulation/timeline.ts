/**
 * Simulated time. Events run in order; events at the same time run in the order in which they were scheduled. All promises that an event
 * resolves are handled before the next event.
 */
import type { TimerClock } from '../../protocol/runtime/clock.js'

interface Event {
  atMs: number
  order: number
  call: (() => void) | undefined
  /** The event may resume product code, which has to run before time advances. */
  wakes: boolean
}

const START_MS = 1_000_000
const SWEEP_AFTER = 10_000

export class Timeline implements TimerClock {
  #heap: Event[] = []
  #nowMs = START_MS
  #order = 0
  #cancelled = 0
  readonly #settled: () => Promise<void>

  /** `onlyPromises`: the simulated code waits for nothing but promises and this clock, so events need no turn of the event loop. */
  constructor({ onlyPromises = false } = {}) {
    this.#settled = onlyPromises ? promisesSettled : settled
  }

  readonly now = (): number => this.#nowMs

  /** Milliseconds since the start. */
  get elapsedMs(): number {
    return this.#nowMs - START_MS
  }

  readonly after = (delayMs: number, call: () => void): (() => void) => {
    const event = this.#push(this.#nowMs + Math.max(0, delayMs), call, true)
    return () => {
      event.call = undefined
      if (++this.#cancelled > this.#heap.length / 2 + SWEEP_AFTER) this.#sweep()
    }
  }

  /** Schedules an event of the simulation itself. `wakes`: product code may have work to do afterwards. */
  at(atMs: number, call: () => void, wakes: boolean): void {
    this.#push(atMs, call, wakes)
  }

  /** Runs until the condition holds, there are no more events, or the time limit is reached. */
  async run(until: () => boolean, limitMs = Number.POSITIVE_INFINITY): Promise<void> {
    const endMs = this.#nowMs + limitMs
    await settled()
    for (let event = this.#pop(endMs); event && !until(); event = this.#pop(endMs)) {
      const { call, wakes, atMs } = event
      if (!call) continue
      this.#nowMs = atMs
      call()
      if (wakes) await this.#settled()
    }
  }

  /** Removes cancelled timers, which would soon be most of the heap. */
  #sweep(): void {
    this.#cancelled = 0
    this.#heap = this.#heap.filter(({ call }) => call)
    for (let at = (this.#heap.length >> 1) - 1; at >= 0; at--) this.#sink(this.#heap[at] as Event, at)
  }

  #push(atMs: number, call: () => void, wakes: boolean): Event {
    const event = { atMs, order: this.#order++, call, wakes }
    const heap = this.#heap
    let at = heap.length
    while (at > 0) {
      const up = (at - 1) >> 1
      const parent = heap[up] as Event
      if (before(parent, event)) break
      heap[at] = parent
      at = up
    }
    heap[at] = event
    return event
  }

  #pop(endMs: number): Event | undefined {
    const heap = this.#heap
    const [first] = heap
    if (!first || first.atMs > endMs) return undefined
    const last = heap.pop() as Event
    if (heap.length > 0) this.#sink(last)
    return first
  }

  #sink(event: Event, from = 0): void {
    const heap = this.#heap
    let at = from
    for (;;) {
      let child = 2 * at + 1
      const left = heap[child]
      const right = heap[child + 1]
      if (!left) break
      if (right && before(right, left)) child++
      const least = heap[child] as Event
      if (before(event, least)) break
      heap[at] = least
      at = child
    }
    heap[at] = event
  }
}

function before(a: Event, b: Event): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order)
}

/** Resolves after all promises that can continue have done so. */
function settled(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}

/** A tick that is scheduled by a promise's continuation runs after all other continuations. */
function promisesSettled(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve))
}
