/**
 * How old this node's knowledge is, and what time it is. Only the times in signed checkpoints are trusted. After a checkpoint, time passes
 * by the monotonic clock, or by the wall clock if that advanced further (the machine slept). The age is stored in a file, so that a restart
 * does not make the knowledge look younger. If the wall clock is behind that file, nobody knows how long the node was off. Until there is
 * news, the knowledge then counts as too old for every limit, and the time is only an estimate.
 */
import { join } from 'node:path'
import { z } from 'zod'
import type { Checkpoint } from '../../protocol/contract/log/checkpoint.js'
import { realMs } from '../../protocol/contract/log/signed-time.js'
import type { Position } from '../../protocol/contract/records/changes.js'
import type { ClockCorrectionRecord } from '../../protocol/contract/records/fleet.js'
import type { TimerClock as Timers } from '../../protocol/runtime/clock.js'
import { Periodic } from '../../protocol/runtime/periodic.js'
import { SerialQueue } from '../../protocol/runtime/turn.js'
import type { Disk } from '../disk/disk.js'
import { readSealed, writeSealed } from './sealed-file.js'

/** Both in milliseconds. `steadyMs` counts from an arbitrary start, and cannot be set. */
export interface SystemClock {
  wallMs(): number
  steadyMs(): number
}

export interface KnowledgeOptions {
  dir: string
  fleet: string
  /** The newest checkpoint before this start. */
  highest: Checkpoint | undefined
  onAlarm: (sentence: string) => void
  clock?: SystemClock
  disk?: Disk
  timers?: Pick<Timers, 'after'>
}

interface Known {
  position: Position
  signedMs: number
  /** How far `signedMs` is ahead of the time at which the checkpoint was really signed (log/signed-time.ts). */
  aheadMs: number
  /** The age at the moment given by `wallMs` and `steadyMs`. */
  ageMs: number
  wallMs: number
  steadyMs: number
  /** The primary itself reported this checkpoint as its newest. */
  live: boolean
}

const NAME = 'knowledge'
const SAVED_EVERY_MS = 60_000
const LOOKED_AT_EVERY_MS = 5000
/** A correction of the wall clock by less than this does not count as setting it back. */
const TOLERANCE_MS = 60_000
/** 100 years: more than any limit allows. Stands for an unknown age. */
const FOREVER_MS = 3_155_760_000_000

const saved = z.object({
  fleet: z.string(),
  epoch: z.int(),
  number: z.int(),
  signedMs: z.number(),
  aheadMs: z.number().default(0),
  ageMs: z.number().nonnegative(),
  wallMs: z.number(),
})

export class Knowledge {
  readonly #path: string
  readonly #disk: Disk | undefined
  readonly #fleet: string
  readonly #clock: SystemClock
  readonly #saving: Periodic
  readonly #writing = new SerialQueue()
  #known: Known | undefined
  #savedMs: number | undefined

  private constructor(
    path: string,
    { fleet, onAlarm, disk, timers }: KnowledgeOptions,
    clock: SystemClock,
    known: Known | undefined,
  ) {
    this.#path = path
    this.#disk = disk
    this.#fleet = fleet
    this.#clock = clock
    this.#known = known
    this.#saving = new Periodic(
      () => this.saveIfDue(),
      LOOKED_AT_EVERY_MS,
      () => onAlarm('How old this node’s knowledge is could not be written down'),
      timers?.after,
    )
  }

  static async open(options: KnowledgeOptions): Promise<Knowledge> {
    const { dir, clock = { wallMs: Date.now, steadyMs: () => performance.now() } } = options
    const path = join(dir, NAME)
    return new Knowledge(path, options, clock, await remembered(path, options, clock))
  }

  start(): void {
    this.#saving.start()
  }

  async close(): Promise<void> {
    await this.#saving.close()
    await this.save()
  }

  /**
   * Called when all changes of a checkpoint are applied. If the primary itself reported it, the knowledge is fresh, once per checkpoint. If
   * a peer passed it on, its age follows from its time and the time known here. The primary's first report is due to be saved at once: a
   * node that is killed before that would not know the time at its next start.
   */
  update({ epoch, number, time }: Checkpoint, live: boolean, correction?: ClockCorrectionRecord): void {
    const signedMs = Date.parse(time)
    const aheadMs = signedMs - realMs(time, correction)
    const known = this.#known
    const isNews = live ? !known?.live || signedMs !== known.signedMs : known === undefined || signedMs > known.signedMs
    if (!isNews) return
    const ageMs = live ? 0 : this.isTimeKnown ? Math.max(0, this.nowMs - (signedMs - aheadMs)) : FOREVER_MS
    if (live && !known?.live) this.#savedMs = undefined
    const { wallMs, steadyMs } = read(this.#clock)
    this.#known = { position: { epoch, number }, signedMs, aheadMs, ageMs, wallMs, steadyMs, live }
  }

  /** `head`: the last applied position. If less is applied than was once known, revocations may be missing, and the age is unlimited. */
  ageMs(head: Position): number {
    return this.#known && this.isReached(head) ? this.#aged(this.#known) : FOREVER_MS
  }

  /** False at a new node, or one that lost records, until it has caught up with what it knew. */
  isReached(head: Position): boolean {
    if (!this.#known) return false
    const { epoch, number } = this.#known.position
    return head.epoch > epoch || (head.epoch === epoch && head.number >= number)
  }

  /** False if the age is unknown. `nowMs` may then be too early or too late. */
  get isTimeKnown(): boolean {
    return this.#known !== undefined && this.#aged(this.#known) < FOREVER_MS
  }

  /**
   * Goes back only if the primary's own clock does. If the age is unknown, this is the wall clock or the newest signed time, whichever is
   * later.
   */
  get nowMs(): number {
    const { signedMs = 0, aheadMs = 0 } = this.#known ?? {}
    if (this.#known && this.isTimeKnown) return signedMs - aheadMs + this.#aged(this.#known)
    return Math.max(signedMs - aheadMs, this.#clock.wallMs())
  }

  /**
   * The time that has surely come, for waits that must not end early. A step of the wall clock may be a sleep or a mistake, so it does not
   * count. The time for which the node was off does, if it is known.
   */
  get earliestNowMs(): number {
    if (!this.#known) return this.#clock.wallMs()
    const { signedMs, aheadMs, ageMs, steadyMs } = this.#known
    return signedMs - aheadMs + (ageMs < FOREVER_MS ? ageMs : 0) + (this.#clock.steadyMs() - steadyMs)
  }

  /** ISO 8601, or 'ever'. */
  get asOf(): string {
    return this.#known ? new Date(this.#known.signedMs - this.#known.aheadMs).toISOString() : 'ever'
  }

  async saveIfDue(): Promise<void> {
    if (this.#savedMs === undefined || this.#clock.steadyMs() - this.#savedMs >= SAVED_EVERY_MS) await this.save()
  }

  async save(): Promise<void> {
    if (!this.#known) return
    const { position, signedMs, aheadMs } = this.#known
    const { wallMs, steadyMs } = read(this.#clock)
    const ageMs = this.#aged(this.#known)
    this.#savedMs = steadyMs
    const text = JSON.stringify({ fleet: this.#fleet, ...position, signedMs, aheadMs, ageMs, wallMs })
    await this.#writing.run(() => writeSealed(this.#path, text, this.#disk))
  }

  #aged({ ageMs, wallMs, steadyMs }: Known): number {
    const now = read(this.#clock)
    return Math.min(FOREVER_MS, ageMs + Math.max(0, now.steadyMs - steadyMs, now.wallMs - wallMs))
  }
}

async function remembered(
  path: string,
  { fleet, highest, disk }: KnowledgeOptions,
  clock: SystemClock,
): Promise<Known | undefined> {
  const text = await readSealed(path, disk)
  const parsed = text === undefined || text === 'damaged' ? undefined : saved.safeParse(JSON.parse(text))
  const found = parsed?.data?.fleet === fleet ? parsed.data : undefined
  const now = read(clock)
  if (found) {
    const { epoch, number, signedMs, aheadMs } = found
    const offMs = now.wallMs - found.wallMs
    // Older releases stored an unknown age with some days less.
    const isUnknown = offMs < -TOLERANCE_MS || found.ageMs > FOREVER_MS / 2
    const ageMs = isUnknown ? FOREVER_MS : found.ageMs + Math.max(0, offMs)
    return { position: { epoch, number }, signedMs, aheadMs, ageMs, ...now, live: false }
  }
  if (!highest) return undefined
  const { epoch, number, time } = highest
  return { position: { epoch, number }, signedMs: Date.parse(time), aheadMs: 0, ageMs: FOREVER_MS, ...now, live: false }
}

function read(clock: SystemClock): { wallMs: number; steadyMs: number } {
  return { wallMs: clock.wallMs(), steadyMs: clock.steadyMs() }
}
