/**
 * Runs the functions of one plugin in a few threads. Each run has a thread to itself, so ending it harms no other run. Threads are started
 * when runs have to wait, and end when they were not needed for a while. A start costs far more than a run, so a plugin that is
 * stopped again and again gets no new thread for some seconds.
 */
import { abortable } from '../../../../protocol/runtime/abortable.js'
import { deadline } from '../../../../protocol/runtime/deadline.js'
import { Pulse } from '../../../../protocol/runtime/pulse.js'
import { LOAD_MS } from './limits.js'
import { LATE, PluginThread, type RunHost, type RunOutcome } from './thread.js'

export interface SandboxOptions {
  mostThreads: number
  /** Keeps one thread loaded, so that no run has to wait for a start. */
  staysReady?: boolean
  loadMs?: number
  /**
   * The clock for the backoff after repeated stops. Without it there is no backoff, which suits callers that back off or give up by
   * themselves.
   */
  nowMs?: () => number
}

/** What a function of the plugin is called with. */
export interface PluginCall {
  name: string
  input: unknown
  settings: Readonly<Record<string, unknown>>
  secrets: Readonly<Record<string, string>>
}

/** Most runs are over sooner than another thread has started. */
const PATIENCE_MS = 50
const IDLE_MS = 60_000
const STOPS_BEFORE_REST = 3
const REST_MS = 5000
/** Code outside of the plugin's functions has no `host`, and what it prints is dropped. */
const NO_HOST: RunHost = { log: () => undefined, answer: async () => undefined }

export class Sandbox {
  readonly #source: string
  readonly #options: SandboxOptions
  readonly #threads = new Set<PluginThread>()
  readonly #idle: { thread: PluginThread; timer: NodeJS.Timeout }[] = []
  readonly #changed = new Pulse()
  #starting: Promise<RunOutcome> | undefined
  /** Runs that were waiting for a thread fail with it. */
  #failedLoad: { failure: string } | undefined
  #stopsInRow = 0
  #rest: { untilMs: number; failure: string } | undefined
  #isOpen = true

  constructor(source: string, options: SandboxOptions) {
    this.#source = source
    this.#options = options
  }

  /** Starts a thread, and returns the plugin's `manifest` and the names of its `functions`. */
  start(): Promise<RunOutcome> {
    this.#starting ??= this.#load().finally(() => {
      this.#starting = undefined
      this.#changed.beat()
    })
    return this.#starting
  }

  /** Never rejects, and returns as soon as `late` is aborted. */
  async run(call: PluginCall, host: RunHost, late: AbortSignal): Promise<RunOutcome> {
    const sinceMs = performance.now()
    const thread = await this.#take(late)
    if (!(thread instanceof PluginThread)) return thread
    // The time that the run has waited for a thread is added to the thread's deadline. Otherwise a long queue would end the very threads
    // that it is waiting for.
    const waitedMs = performance.now() - sinceMs
    const overdue = new AbortController()
    const onLate = () => setTimeout(() => overdue.abort(), waitedMs).unref()
    if (late.aborted) onLate()
    else late.addEventListener('abort', onLate)
    const ran = thread.run({ kind: 'call', text: JSON.stringify(call) }, host, overdue.signal).then((outcome) => {
      late.removeEventListener('abort', onLate)
      this.#afterRun(thread, outcome)
      return outcome
    })
    return abortable(ran, late).catch(() => ({ failure: LATE }))
  }

  close(): void {
    this.#isOpen = false
    for (const { timer } of this.#idle.splice(0)) clearTimeout(timer)
    for (const thread of this.#threads) thread.end()
    this.#changed.beat()
  }

  async #take(late: AbortSignal): Promise<PluginThread | { failure: string }> {
    const sinceMs = performance.now()
    const failedBefore = this.#failedLoad
    while (this.#isOpen && !late.aborted) {
      const idle = this.#idle.pop()
      if (idle) {
        clearTimeout(idle.timer)
        return idle.thread
      }
      if (this.#failedLoad && this.#failedLoad !== failedBefore) return this.#failedLoad
      const resting = this.#resting()
      if (resting && this.#threads.size === 0) return resting
      const mayStart = !resting && !this.#starting && this.#threads.size < this.#options.mostThreads
      if (mayStart && (this.#threads.size === 0 || performance.now() - sinceMs >= PATIENCE_MS)) void this.start()
      await this.#changed.next({ signal: late, ...(mayStart ? { timeoutMs: PATIENCE_MS } : {}) })
    }
    return { failure: this.#isOpen ? LATE : 'It was stopped' }
  }

  #afterRun(thread: PluginThread, outcome: RunOutcome): void {
    const { nowMs, staysReady } = this.#options
    if (thread.isAlive || 'value' in outcome) this.#stopsInRow = 0
    else if (++this.#stopsInRow >= STOPS_BEFORE_REST && nowMs)
      this.#rest = {
        untilMs: nowMs() + REST_MS,
        failure: `It rests, because it was stopped again and again. ${outcome.failure}`,
      }
    this.#giveBack(thread)
    if (this.#threads.size === 0 && staysReady && this.#isOpen && !this.#resting()) void this.start()
  }

  #resting(): { failure: string } | undefined {
    const nowMs = this.#options.nowMs?.() ?? 0
    return this.#rest && nowMs < this.#rest.untilMs ? { failure: this.#rest.failure } : undefined
  }

  async #load(): Promise<RunOutcome> {
    const thread = new PluginThread()
    this.#threads.add(thread)
    await thread.ready
    const late = deadline(this.#options.loadMs ?? LOAD_MS)
    const outcome = await thread.run({ kind: 'load', text: this.#source }, NO_HOST, late)
    if ('failure' in outcome) {
      this.#failedLoad = outcome
      thread.end()
    }
    this.#giveBack(thread)
    return outcome
  }

  #giveBack(thread: PluginThread): void {
    if (thread.isAlive) this.#idle.push({ thread, timer: setTimeout(() => this.#retire(thread), IDLE_MS).unref() })
    else this.#threads.delete(thread)
    this.#changed.beat()
  }

  #retire(thread: PluginThread): void {
    if (this.#options.staysReady && this.#threads.size === 1) return
    this.#idle.splice(
      this.#idle.findIndex((idle) => idle.thread === thread),
      1,
    )
    this.#threads.delete(thread)
    thread.end()
  }
}
