/**
 * The primary's time. It follows the machine's clock, but does not believe a leap of that clock at once:
 *
 * - After a leap, time goes on from where it was. The leap is accepted when most nodes have the new time too, or an administrator confirms
 *   it. If the clock returns before that, nothing has happened.
 * - A leap forwards is also accepted after an hour unless nodes contradict it, because that is how a paused virtual machine resumes.
 * - Time that passed while the primary was off is accepted at once, since nothing here can tell it from a leap.
 * - A leap backwards is accepted at once if it takes back an accepted leap forwards. The signer then corrects the log (signed-time.ts).
 * - Scheduled work that deletes by age pauses during all this, for up to a day after time was skipped, and while nodes dispute that time.
 */
import { readFile } from 'node:fs/promises'
import { uptime } from 'node:os'
import { z } from 'zod'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import { replaceFile } from './keys.js'

/** Both in milliseconds. `steadyMs` counts from an arbitrary start, and cannot be set. */
export interface MachineClocks {
  wallMs(): number
  steadyMs(): number
}

export interface ClockResumption {
  /** Keeps what was skipped lately across restarts. */
  file: string
  /** When the last checkpoint was signed. undefined: the registry is new. */
  lastMs: number | undefined
  onLeap: (leapMs: number) => void
  onError: (error: unknown) => void
}

/** What a part that deletes by age needs of the clock. A part that is given none always deletes. */
export type DeletionClock = Pick<PrimaryClock, 'mayDelete'>

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
const DAY_MS = 24 * HOUR_MS
/** A step of the clock up to this size is no leap. */
export const CLOCK_TOLERANCE_MS = MINUTE_MS
/** The steady clock is slow to read, so it is read only after the wall clock has moved this far. */
const LOOK_MS = 1000
/** A node's report of its clock counts for this long. */
const REPORT_MS = 5 * MINUTE_MS
/** For this long, setting the clock back counts as taking back skipped time. */
const REMEMBERED_MS = 30 * DAY_MS

/** The largest recent span of skipped time, when it ended, and the end of its pause. That is 0 if the span was short, or is confirmed. */
const skippedShape = z.object({ spanMs: z.number(), endMs: z.number(), pausedUntilMs: z.number() })
type SkippedTime = z.infer<typeof skippedShape>
const NONE: SkippedTime = { spanMs: 0, endMs: 0, pausedUntilMs: 0 }

/** Unlike `performance.now()`, the uptime includes the time for which the machine slept. */
const MACHINE: MachineClocks = { wallMs: () => Date.now(), steadyMs: () => uptime() * 1000 }

export class PrimaryClock {
  readonly #machine: MachineClocks
  readonly #writing = new SerialQueue()
  /** By node: its clock minus the steady one, and when it was heard by the steady one. */
  readonly #reports = new Map<string, { offsetMs: number; heardMs: number }>()
  #resumption: ClockResumption | undefined
  #seen: { wallMs: number; steadyMs: number }
  #leapMs = 0
  /** By the steady clock. */
  #leaptAtMs = 0
  #skipped = NONE
  /** The leap was found at the start and no node contradicts it, so the time before it may be the wrong one. */
  #isPastDoubted = false

  constructor(machine = MACHINE) {
    this.#machine = machine
    this.#seen = { wallMs: machine.wallMs(), steadyMs: machine.steadyMs() }
  }

  /** Compares the clock with the time at which the primary last ran. */
  async resume(resumption: ClockResumption): Promise<void> {
    this.#resumption = resumption
    this.#skipped = await readFile(resumption.file, 'utf8')
      .then((text) => skippedShape.parse(JSON.parse(text)))
      .catch(() => NONE)
    this.#look()
    const offMs = this.#seen.wallMs - (resumption.lastMs ?? this.#seen.wallMs)
    this.#leapMs = 0
    if (offMs > CLOCK_TOLERANCE_MS) this.#skip(offMs, offMs > DAY_MS ? DAY_MS : 0)
    else this.#leap(offMs)
    this.#isPastDoubted = this.#leapMs < 0
  }

  /** Resolves when everything is written. */
  close(): Promise<void> {
    return this.#writing.run(async () => undefined)
  }

  /** The time that is signed, and that dates changes. */
  readonly dateMs = (): number => this.#wallMs() - this.#leapMs

  /** The time by which things expire and grow old. It is `dateMs`, unless that may come from an earlier run whose clock was ahead. */
  readonly nowMs = (): number => this.#wallMs() - (this.#isPastDoubted ? 0 : this.#leapMs)

  /** How far the machine's clock has leapt without being accepted; negative if it went back. */
  get leapMs(): number {
    this.#wallMs()
    return this.#leapMs
  }

  /** Until when nothing is deleted by age because time was skipped. */
  get pausedUntilMs(): number | undefined {
    const { pausedUntilMs } = this.#skipped
    return this.#wallMs() < pausedUntilMs ? pausedUntilMs : undefined
  }

  /** Skipped time that most nodes have not seen pass, as after a start with a wrong clock. 0: there is none. */
  get disputedMs(): number {
    const { spanMs, pausedUntilMs } = this.#skipped
    this.#wallMs()
    return pausedUntilMs > 0 && this.#votesFor(spanMs) < 0 ? spanMs : 0
  }

  /** False while things may look older than they are. */
  get mayDelete(): boolean {
    return this.leapMs === 0 && this.disputedMs === 0 && this.pausedUntilMs === undefined
  }

  /** Wraps a regular task that deletes by age, so that it is left out unless `mayDelete`. */
  whenSure(task: () => Promise<unknown>): () => Promise<unknown> {
    return async () => this.mayDelete && task()
  }

  /** Takes the time of a node's own clock from its heartbeat. */
  hear(node: string, clockMs: number): void {
    const heardMs = this.#machine.steadyMs()
    this.#reports.set(node, { offsetMs: clockMs - heardMs, heardMs })
    if (this.#leapMs !== 0) this.#look()
    if (this.#isPastDoubted && this.#votesFor(this.#leapMs) < 0) this.#isPastDoubted = false
  }

  /** An administrator says that the machine's clock is right. */
  confirm(): void {
    this.#look()
    if (this.#leapMs !== 0) this.#accept()
    this.#keep({ ...this.#skipped, pausedUntilMs: 0 })
  }

  #wallMs(): number {
    const wallMs = this.#machine.wallMs()
    if (Math.abs(wallMs - this.#seen.wallMs) >= LOOK_MS) this.#look(wallMs)
    return wallMs
  }

  #look(wallMs = this.#machine.wallMs()): void {
    const steadyMs = this.#machine.steadyMs()
    const stepMs = Math.round(wallMs - this.#seen.wallMs - (steadyMs - this.#seen.steadyMs))
    this.#seen = { wallMs, steadyMs }
    if (Math.abs(stepMs) > CLOCK_TOLERANCE_MS) this.#leap(this.#leapMs + stepMs)
    else if (this.#leapMs !== 0 && this.#isCredible()) this.#accept()
  }

  #leap(leapMs: number): void {
    this.#leapMs = Math.abs(leapMs) > CLOCK_TOLERANCE_MS ? leapMs : 0
    this.#leaptAtMs = this.#seen.steadyMs
    this.#isPastDoubted = false
    if (this.#leapMs === 0) return
    if (this.#takesBackSkipped()) this.#accept()
    else this.#resumption?.onLeap(leapMs)
  }

  #takesBackSkipped(): boolean {
    const { spanMs, endMs } = this.#skipped
    const isRecent = this.#seen.wallMs - this.#leapMs - endMs < REMEMBERED_MS
    return isRecent && this.#leapMs < 0 && -this.#leapMs <= spanMs + CLOCK_TOLERANCE_MS
  }

  #isCredible(): boolean {
    const { steadyMs } = this.#seen
    const votes = this.#votesFor(this.#leapMs)
    if (votes !== 0) return votes > 0
    // Changes that are dated far in the past would look old to retention rules for ever, so waiting does not make such a leap credible.
    return this.#leapMs >= -HOUR_MS && steadyMs - this.#leaptAtMs >= Math.min(Math.abs(this.#leapMs), HOUR_MS)
  }

  /** The nodes that have the machine's time, minus those that are nearer to the time without the leap. */
  #votesFor(leapMs: number): number {
    const { wallMs, steadyMs } = this.#seen
    let votes = 0
    for (const [node, { offsetMs, heardMs }] of this.#reports) {
      const behindMs = wallMs - (steadyMs + offsetMs)
      if (steadyMs - heardMs > REPORT_MS) this.#reports.delete(node)
      else if (Math.abs(behindMs) <= CLOCK_TOLERANCE_MS) votes++
      else if (Math.abs(behindMs - leapMs) < Math.abs(leapMs) / 2) votes--
    }
    return votes
  }

  #accept(): void {
    const leapMs = this.#leapMs
    this.#leapMs = 0
    if (leapMs > 0) this.#skip(leapMs, Math.min(leapMs, DAY_MS))
    else this.#keep(NONE)
  }

  #skip(spanMs: number, pauseMs: number): void {
    const { wallMs } = this.#seen
    const before = this.#skipped
    const isLargest = spanMs >= before.spanMs || wallMs - before.endMs >= REMEMBERED_MS
    const pausedUntilMs = Math.max(before.pausedUntilMs, spanMs > HOUR_MS || pauseMs > 0 ? wallMs + pauseMs : 0)
    this.#keep({ ...(isLargest ? { spanMs, endMs: wallMs } : before), pausedUntilMs })
  }

  #keep(skipped: SkippedTime): void {
    this.#skipped = skipped
    if (!this.#resumption) return
    const { file, onError } = this.#resumption
    this.#writing.run(() => replaceFile(file, JSON.stringify(skipped))).catch(onError)
  }
}
