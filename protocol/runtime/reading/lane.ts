/**
 * One process that reads inputs one after another (reading-process.ts), with a limit on its heap and a deadline for each. It starts when it
 * is needed, and ends when it has been idle for a while. It is a process and no thread, because V8 ends the whole process when a thread
 * passes its heap limit within one call such as `JSON.parse`.
 */
import { type ChildProcess, fork } from 'node:child_process'
import type { Socket } from 'node:net'
import { type ErrorDetails, type ErrorKind, RegistryError } from '../errors.js'
import { FairQueue } from '../fair-queue.js'
import { OVER_BUDGET } from './budget.js'

export interface ReadingOrder {
  module: string
  what: string
  /** The bytes, or the path of the file that holds them. */
  content: Uint8Array | string
  options: unknown
}

/**
 * The long lists in a result follow it in slices, because the main thread takes each message in one piece. `field` is undefined if the result
 * itself is the list.
 */
export type ReadingMessage =
  | { type: 'result'; result: unknown }
  | { type: 'slice'; field: string | undefined; items: unknown[] }
  | { type: 'end' }
  | { type: 'refusal'; kind: ErrorKind; message: string; details: ErrorDetails }
  | { type: 'failure'; stack: string }

export interface LaneLimits {
  heapMiB: number
  deadlineMs: number
  /** How long the process, and with it its memory, is kept for the next input. Default: ten seconds. */
  idleMs?: number
}

export class HeapExhausted extends RegistryError {
  constructor(what: string, heapMiB: number) {
    super('too_large', `${what} needs more than ${heapMiB} MiB of memory to be read, which is the limit`, {
      code: OVER_BUDGET,
    })
  }
}

const IDLE_MS = 10_000

export class Lane {
  readonly #limits: LaneLimits
  readonly #queue = new FairQueue(1)
  #process: ChildProcess | undefined
  #idle: NodeJS.Timeout | undefined

  constructor(limits: LaneLimits) {
    this.#limits = limits
  }

  read(order: ReadingOrder, client: string, signal?: AbortSignal): Promise<unknown> {
    return this.#queue.run(client, async () => {
      signal?.throwIfAborted()
      clearTimeout(this.#idle)
      this.#process ??= this.#start()
      try {
        return await this.#ask(this.#process, order)
      } finally {
        this.#idle = setTimeout(() => this.#retire(), this.#limits.idleMs ?? IDLE_MS).unref()
      }
    })
  }

  #start(): ChildProcess {
    const { heapMiB, deadlineMs } = this.#limits
    const child = fork(new URL('./reading-process.js', import.meta.url), [String(deadlineMs)], {
      execArgv: [`--max-old-space-size=${heapMiB}`, '--max-semi-space-size=4'],
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    })
    const forget = (): void => {
      if (this.#process === child) this.#process = undefined
    }
    child.on('error', forget).on('exit', forget)
    // Only the deadline of a running order keeps this process alive.
    for (const handle of [child, child.channel, child.stderr as Socket | null]) handle?.unref()
    return child
  }

  /** The process ends by itself when its channel closes. */
  #retire(): void {
    if (this.#process?.connected) this.#process.disconnect()
    this.#process = undefined
  }

  async #ask(child: ChildProcess, order: ReadingOrder): Promise<unknown> {
    const { heapMiB, deadlineMs } = this.#limits
    let forget = (): void => {}
    const answered = new Promise((resolve, reject) => {
      let result: unknown
      let isOutOfMemory = false
      const onMessage = (message: ReadingMessage): void => {
        if (message.type === 'result') result = message.result
        else if (message.type === 'slice') listIn(result, message.field).push(...message.items)
        else if (message.type === 'end') resolve(result)
        else if (message.type === 'refusal') reject(new RegistryError(message.kind, message.message, message.details))
        else reject(new Error(message.stack))
      }
      const onOutput = (output: Buffer): void => {
        isOutOfMemory ||= output.includes('JavaScript heap out of memory')
      }
      const onEnd = (cause: unknown): void =>
        reject(
          isOutOfMemory
            ? new HeapExhausted(order.what, heapMiB)
            : new RegistryError('unavailable', `${order.what} could not be read just now`, { cause, retryAfter: 5 }),
        )
      const timer = setTimeout(() => {
        child.kill('SIGKILL')
        this.#process = undefined
        const sentence = `${order.what} was not read within ${deadlineMs / 1000} seconds, which is the limit`
        reject(new RegistryError('unavailable', sentence, { code: 'reading_timeout' }))
      }, deadlineMs)
      forget = () => {
        clearTimeout(timer)
        child.off('message', onMessage).off('error', onEnd).off('close', onEnd).stderr?.off('data', onOutput)
      }
      child.on('message', onMessage).on('error', onEnd).on('close', onEnd).stderr?.on('data', onOutput)
      // A process that could not be started has no channel, and reports an error.
      if (child.connected) child.send(order)
    })
    return answered.finally(() => forget())
  }
}

function listIn(result: unknown, field: string | undefined): unknown[] {
  return (field === undefined ? result : (result as Record<string, unknown>)[field]) as unknown[]
}
