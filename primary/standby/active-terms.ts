/**
 * Runs a primary during each term of this process. Each term begins with newly built parts, which take their state from the database, the
 * bucket and the folder of this machine, and ends when another process has taken over.
 */

import { setTimeout as delay } from 'node:timers/promises'
import { errorFields, type Logger } from '../../protocol/process/observe/log.js'
import { Lifetime } from '../../protocol/runtime/lifetime.js'
import type { Term } from '../database/term.js'
import type { PrimaryRunning } from '../running.js'
import type { Election } from './election.js'

/** Pause after a failed start, in which another primary can take over. */
const PAUSE_MS = 5_000
/** Ports and running requests have shorter deadlines of their own. */
const END_MS = 60_000

export class ActiveTerms {
  readonly #election: Election
  readonly #begin: (term: Term, life: Lifetime) => Promise<PrimaryRunning>
  readonly #log: Logger
  readonly #stop = new AbortController()
  #work: Promise<void> = Promise.resolve()
  running: PrimaryRunning | undefined

  constructor(election: Election, begin: (term: Term, life: Lifetime) => Promise<PrimaryRunning>, log: Logger) {
    this.#election = election
    this.#begin = begin
    this.#log = log
  }

  /** Resolves when this process or another one is active. Rejects if this process should be, and cannot start. */
  async start(): Promise<void> {
    let isStarting = true
    await new Promise<void>((resolve, reject) => {
      const stop = this.#election.onChange(() => {
        if (this.#election.active) resolve()
      })
      const onBegun = (error?: unknown) => {
        stop()
        if (error !== undefined && isStarting) reject(error)
        resolve()
      }
      this.#work = this.#run(onBegun)
    })
    isStarting = false
  }

  async close(): Promise<void> {
    this.#stop.abort()
    await this.#work
  }

  async #run(onBegun: (error?: unknown) => void): Promise<void> {
    const { signal } = this.#stop
    while (!signal.aborted) {
      const term = await this.#election.won(signal).catch(() => undefined)
      if (!term) return
      const life = new Lifetime((failure, error) => this.#log.warn(errorFields(error), failure))
      const startedAtMs = performance.now()
      try {
        await term.fence()
        this.running = await life.begin(() => this.#begin(term, life))
        onBegun()
        this.#log.info({ ms: Math.round(performance.now() - startedAtMs) }, 'this primary is the active one')
        await aborted(term.lost, signal)
        if (!signal.aborted) this.#log.error({ alarm: true }, 'another primary is active; this one stands by')
      } catch (error) {
        onBegun(error)
        if (!term.lost.aborted) this.#log.error({ alarm: true, ...errorFields(error) }, 'taking over failed')
      }
      this.running = undefined
      await this.#end(life)
      const isReplaced = term.lost.aborted
      await this.#election.resign()
      if (!isReplaced) await delay(PAUSE_MS, undefined, { signal }).catch(() => undefined)
    }
  }

  /** Waits for a limited time, so that a part that hangs does not keep this process from taking over again. It has lost the database. */
  async #end(life: Lifetime): Promise<void> {
    const late = delay(END_MS, 'late' as const, { ref: false })
    try {
      if ((await Promise.race([life.close(), late])) === 'late')
        this.#log.error({ alarm: true }, 'a part of the active primary does not end')
    } catch (error) {
      this.#log.warn(errorFields(error), 'the active primary did not end cleanly')
    }
  }
}

function aborted(...signals: AbortSignal[]): Promise<void> {
  const any = AbortSignal.any(signals)
  return new Promise((resolve) => {
    if (any.aborted) resolve()
    any.addEventListener('abort', () => resolve())
  })
}
