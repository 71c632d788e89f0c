/** One thread with a plugin in it, as the main thread sees it. It does one run at a time, and is ended when a run is late or breaks a limit. */
import { Worker } from 'node:worker_threads'
import { z } from 'zod'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { SerialQueue } from '../../../../protocol/runtime/turn.js'

export interface ThreadOrder {
  kind: 'load' | 'call' | 'answer'
  text: string
}

export interface ThreadReport {
  kind: 'ready' | 'log' | 'ask' | 'value' | 'error' | 'stopped'
  text: string
  /** Sent at the end of a run: the thread should be replaced, because the next run might find too little memory. */
  isWorn?: boolean
}

/** `failure`: a sentence about the plugin that begins with "It". */
export type RunOutcome<T = unknown> = { value: T } | { failure: string }

/** What a run can reach. */
export interface RunHost {
  log(line: string): void
  /** The plugin can catch a `RegistryError`, except `forbidden`, which stops it. */
  answer(name: string, args: readonly unknown[], signal: AbortSignal): Promise<unknown>
}

export const LATE = 'It did not finish within its deadline'
const DAMAGED = 'It damaged the functions of the host'

const askShape = z.object({ id: z.number(), name: z.string(), args: z.array(z.unknown()) })
const valueShape = z.strictObject({ value: z.unknown().optional() }).transform(({ value }) => ({ value }))

export class PluginThread {
  /** Resolves when the engine has started, or has failed to. */
  readonly ready: Promise<void>
  readonly #worker: Worker
  #hear: (report: ThreadReport) => void = () => undefined
  #isAlive = true

  constructor() {
    this.#worker = new Worker(new URL('./plugin-worker.js', import.meta.url), {
      env: {},
      resourceLimits: { maxOldGenerationSizeMb: 64, maxYoungGenerationSizeMb: 4, stackSizeMb: 4 },
    })
    this.ready = new Promise((resolve) => {
      this.#hear = () => resolve()
    })
    this.#worker.on('message', (report: ThreadReport) => this.#hear(report))
    this.#worker.on('error', (error) =>
      this.end(error.name === 'RangeError' ? 'It overflowed the stack' : `It crashed its engine (${error.message})`),
    )
    this.#worker.on('exit', () => this.end('It crashed its engine'))
  }

  get isAlive(): boolean {
    return this.#isAlive
  }

  /** `failure`: what a run in progress ends with. */
  end(failure = 'It was stopped'): void {
    if (!this.#isAlive) return
    this.#isAlive = false
    void this.#worker.terminate()
    this.#hear({ kind: 'stopped', text: failure })
  }

  /** Never rejects. When `late` is aborted, the thread is ended. */
  run(order: ThreadOrder, host: RunHost, late: AbortSignal): Promise<RunOutcome> {
    if (!this.#isAlive) return Promise.resolve({ failure: 'Its engine did not start' })
    if (late.aborted) return Promise.resolve({ failure: LATE })
    return new Promise((resolve) => {
      const over = new AbortController()
      // One call at a time, so that a plugin cannot occupy the connections to the database.
      const calls = new SerialQueue()
      const onLate = () => this.end(LATE)
      const finish = (outcome: RunOutcome) => {
        this.#hear = () => undefined
        late.removeEventListener('abort', onLate)
        over.abort()
        resolve(outcome)
      }
      this.#hear = ({ kind, text, isWorn }) => {
        if (kind === 'log') host.log(text)
        else if (kind === 'ask') void calls.run(() => this.#answer(text, host, over.signal))
        else if (kind === 'value') finish(parsed(text, valueShape) ?? { failure: DAMAGED })
        else if (kind === 'error') finish({ failure: `It threw ${text}` })
        else {
          finish({ failure: text })
          this.end()
        }
        if (isWorn && order.kind === 'call') this.end()
      }
      late.addEventListener('abort', onLate)
      this.#worker.postMessage(order)
    })
  }

  async #answer(text: string, host: RunHost, over: AbortSignal): Promise<void> {
    if (over.aborted) return
    const ask = parsed(text, askShape)
    if (!ask) return this.end(DAMAGED)
    const reply = (fields: object) =>
      this.#worker.postMessage({
        kind: 'answer',
        text: JSON.stringify({ id: ask.id, ...fields }),
      } satisfies ThreadOrder)
    try {
      reply({ value: await host.answer(ask.name, ask.args, over) })
    } catch (error) {
      if (!(error instanceof RegistryError)) reply({ error: `The registry could not carry out ${ask.name}` })
      else if (error.kind === 'forbidden') this.end(error.message)
      else reply({ error: error.message })
    }
  }
}

function parsed<T>(text: string, shape: z.ZodType<T>): T | undefined {
  try {
    return shape.parse(JSON.parse(text))
  } catch {
    return undefined
  }
}
