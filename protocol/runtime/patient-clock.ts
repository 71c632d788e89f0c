/**
 * The clock for judging whether a peer is late. It runs slower while this process has to wait for a processor, as it does beside a large
 * build or under a container's limit. Such a node sends requests and reads replies late, and by the machine's clock it would take that for
 * the fault of its peers. It would then repeat its requests elsewhere, which adds to its load until nothing arrives at all.
 */
import { performance } from 'node:perf_hooks'
import { type TimerClock, wallClock } from './clock.js'

/** Totals since the start of the process. */
export interface ProcessTimes {
  /** The time in which the event loop had work. */
  busyMs: number
  /** The time in which the process ran. */
  processorMs: number
}

/** The clock keeps its pace until work takes this many times as long as it would alone. */
const TOLERATED = 2
const MOST_SLOWDOWN = 10
const SAMPLE_MS = 250
/** Measurements lose half of their weight in this time. */
const HALF_LIFE_MS = 2000
/** So little work says nothing about the machine. */
const LEAST_WORK_MS = 10

export class PatientClock implements TimerClock {
  readonly #machine: TimerClock
  readonly #measure: () => ProcessTimes
  #sample: ProcessTimes & { atMs: number }
  readonly #recent: ProcessTimes = { busyMs: 0, processorMs: 0 }
  #slowdown = 1
  #readMs: number
  #behindMs = 0

  constructor(machine: TimerClock, measure: () => ProcessTimes) {
    this.#machine = machine
    this.#measure = measure
    this.#readMs = machine.now()
    this.#sample = { ...measure(), atMs: this.#readMs }
  }

  readonly now = (): number => {
    const nowMs = this.#machine.now()
    if (nowMs - this.#sample.atMs >= SAMPLE_MS) this.#takeSample(nowMs)
    this.#behindMs += (nowMs - this.#readMs) * (1 - 1 / this.#slowdown)
    this.#readMs = nowMs
    return nowMs - this.#behindMs
  }

  readonly after = (delayMs: number, call: () => void): (() => void) => {
    const dueMs = this.now() + delayMs
    let cancel: () => void
    const wait = (leftMs: number): void => {
      const behindMs = this.#behindMs
      // The machine may recover at any time, so a long wait is not stretched in advance.
      cancel = this.#machine.after(Math.min(leftMs * this.#slowdown, Math.max(leftMs, HALF_LIFE_MS)), () => {
        const restMs = dueMs - this.now()
        if (restMs >= 1 && this.#behindMs > behindMs) wait(restMs)
        else call()
      })
    }
    wait(delayMs)
    return () => cancel()
  }

  #takeSample(atMs: number): void {
    const times = this.#measure()
    const halfLives = (atMs - this.#sample.atMs) / HALF_LIFE_MS
    for (const kind of ['busyMs', 'processorMs'] as const) {
      const grownMs = times[kind] - this.#sample[kind]
      this.#recent[kind] = this.#recent[kind] / 2 ** halfLives + grownMs / Math.max(1, halfLives)
    }
    this.#sample = { ...times, atMs }
    const stretch = this.#recent.busyMs / Math.max(LEAST_WORK_MS, this.#recent.processorMs)
    this.#slowdown = Math.min(MOST_SLOWDOWN, Math.max(1, stretch / TOLERATED))
  }
}

export const patientClock: TimerClock = new PatientClock({ ...wallClock, now: () => performance.now() }, () => {
  const { user, system } = process.cpuUsage()
  return { busyMs: performance.eventLoopUtilization().active, processorMs: (user + system) / 1000 }
})
