/**
 * One worker as the primary sees it: the tasks that it runs, and its pulse. A worker that ends, stays silent or does not end a cancelled
 * task is superseded. Its tasks fail only after that, so a task that is started again never meets its earlier run.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { failpoint } from '../../../protocol/runtime/failpoint.js'
import { answerWith, WorkerChannel } from './channel.js'
import type { WorkerLine } from './line.js'
import type { PrimaryPulse, TaskOrder } from './task.js'

export interface SessionParts {
  /** What every task may ask of the primary. */
  answers: object
  pulse: () => PrimaryPulse
  /** How long the worker may be silent. */
  patienceMs: () => number
  /** Supersedes the worker. Never rejects. `reason` is undefined if the worker was no longer needed. */
  onEnded: (reason: string | undefined, wasIdle: boolean) => Promise<void>
}

export const WORKER_LOST = 'worker_lost'
export const NO_START = 'could not start'

const PULSE_MS = { busy: 250, idle: 2000 }

export class WorkerSession {
  readonly name: string
  /** Resolves when the worker has loaded the records. Rejects if it could not, which also ends it. */
  readonly ready: Promise<unknown>
  /** Resolves when the worker is superseded. */
  readonly ended: Promise<void>
  isReady = false
  /** The worker's memory in bytes, as it last reported it. */
  residentBytes = 0
  /** How long the worker has had no task. */
  idleMs = 0
  readonly #line: WorkerLine
  readonly #parts: SessionParts
  readonly #channel: WorkerChannel
  readonly #ending = Promise.withResolvers<string | undefined>()
  /** The answers of each running task, by the number of its run, and for how long it has been cancelled. */
  readonly #runs = new Map<number, { answers: object; signal: AbortSignal; cancelledMs: number }>()
  #lastRun = 0
  #isOpen = true

  constructor(name: string, line: WorkerLine, parts: SessionParts) {
    this.name = name
    this.#line = line
    this.#parts = parts
    this.#channel = new WorkerChannel(line, (call, input) => this.#answer(call, input))
    void line.ended.then((reason) => this.end(reason))
    this.ended = this.#ending.promise.then((reason) => this.#supersede(reason))
    this.ready = this.#channel.call('prepare', [parts.pulse()])
    this.ready.then(
      () => {
        this.isReady = true
      },
      (error: Error) => this.end(`${NO_START}: ${error.message}`),
    )
    void this.#watch()
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  get tasks(): number {
    return this.#runs.size
  }

  async run(task: string, input: unknown, answers: object, signal: AbortSignal): Promise<unknown> {
    const order: TaskOrder = { run: ++this.#lastRun, task, input, pulse: this.#parts.pulse() }
    this.#runs.set(order.run, { answers, signal, cancelledMs: 0 })
    this.idleMs = 0
    try {
      const running = this.#channel.call('run', [order], signal)
      failpoint('task-sent')
      const result = await running
      failpoint('task-result-received')
      return result
    } finally {
      this.#runs.delete(order.run)
    }
  }

  /** Without a reason, the worker is no longer needed. Only the first call counts. */
  end(reason?: string): void {
    this.#isOpen = false
    this.#ending.resolve(reason)
  }

  async #supersede(reason: string | undefined): Promise<void> {
    this.#line.end()
    // A process that is stuck in the kernel outlives even SIGKILL.
    await Promise.race([this.#line.ended, delay(this.#parts.patienceMs(), undefined, { ref: false })])
    await this.#parts.onEnded(reason, this.isReady && this.tasks === 0)
    const sentence = `The worker ${this.name} ${reason ?? 'was ended'}`
    this.#channel.close(new RegistryError('unavailable', sentence, { code: WORKER_LOST }))
  }

  async #answer(call: string, input: unknown[]): Promise<unknown> {
    if (!this.#isOpen) throw new RegistryError('unavailable', 'This worker was superseded', { code: 'superseded' })
    if (call !== 'ask') return answerWith(this.#parts.answers, call, input)
    const [run, name, given] = input as [number, string, unknown[]]
    const answers = this.#runs.get(run)?.answers
    if (!answers) throw new RegistryError('unavailable', 'The task has ended', { code: 'superseded' })
    const answer = await answerWith(answers, name, given)
    if (name === 'commit') failpoint('task-proposal-accepted')
    return answer
  }

  /**
   * Time is counted in beats, so that a primary that was paused itself does not blame its workers. The time in which a worker waits for a
   * processor does not count either: on an overloaded machine, its successor would have to start under the same conditions.
   */
  async #watch(): Promise<void> {
    const { pulse } = this.#parts
    /** undefined: the last pulse was answered. */
    let silentMs: number | undefined
    let starvedMs = 0
    const onAnswer = (bytes: unknown): void => {
      if (typeof bytes === 'number') this.residentBytes = bytes
      silentMs = undefined
    }
    while (this.#isOpen) {
      const beatMs = this.tasks > 0 ? PULSE_MS.busy : PULSE_MS.idle
      if (silentMs === undefined) this.#channel.call('pulse', [pulse()]).then(onAnswer, onAnswer)
      silentMs ??= 0
      await delay(beatMs, undefined, { ref: false })
      const starvedBeforeMs = starvedMs
      starvedMs = Math.max(starvedMs, (await this.#line.starvedMs?.()) ?? 0)
      const ownMs = beatMs - (starvedMs - starvedBeforeMs)
      const patienceMs = this.#parts.patienceMs()
      if (this.tasks === 0) this.idleMs += beatMs
      if (silentMs !== undefined) silentMs += ownMs
      if (silentMs > patienceMs) this.end(`has not answered for ${patienceMs / 1000} seconds`)
      for (const run of this.#runs.values()) {
        if (run.signal.aborted) run.cancelledMs += ownMs
        if (run.cancelledMs > patienceMs) this.end('did not end a task that was cancelled')
      }
    }
  }
}
