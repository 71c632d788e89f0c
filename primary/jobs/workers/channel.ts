/** Calls in both directions over a line. A call that is cancelled still waits for its answer, so the caller knows when the work has ended. */
import type { WorkerLine } from './line.js'
import { errorOf, failureOf, type SentError } from './sent-error.js'

/** Functions whose arguments and results can be copied to another process. */
export type Answers<Own> = { [Name in keyof Own]: (...input: never[]) => unknown }

/** The same functions as the other process sees them. */
export type Remote<Own> = {
  [Name in keyof Own]: Own[Name] extends (...input: infer Input) => infer Result
    ? (...input: Input) => Promise<Awaited<Result>>
    : never
}

type ChannelMessage = { id: number } & (
  | { type: 'call'; name: string; input: unknown[] }
  | { type: 'cancel' }
  | { type: 'result'; result: unknown }
  | { type: 'failure'; failure: SentError }
)

type AnswerCall = (name: string, input: unknown[], signal: AbortSignal) => unknown

export class WorkerChannel {
  readonly #line: WorkerLine
  readonly #answer: AnswerCall
  readonly #waiting = new Map<number, PromiseWithResolvers<unknown>>()
  readonly #answering = new Map<number, AbortController>()
  #lastId = 0
  #closedWith: Error | undefined

  constructor(line: WorkerLine, answer: AnswerCall) {
    this.#line = line
    this.#answer = answer
    line.onMessage((message) => this.#receive(message as ChannelMessage))
  }

  async call(name: string, input: unknown[], signal?: AbortSignal): Promise<unknown> {
    if (this.#closedWith) throw this.#closedWith
    signal?.throwIfAborted()
    const id = ++this.#lastId
    const answer = Promise.withResolvers<unknown>()
    const cancel = (): void => this.#send({ id, type: 'cancel' })
    this.#waiting.set(id, answer)
    signal?.addEventListener('abort', cancel)
    try {
      this.#send({ id, type: 'call', name, input })
      return await answer.promise
    } finally {
      signal?.removeEventListener('abort', cancel)
      this.#waiting.delete(id)
    }
  }

  /** Fails the calls that wait, cancels those that are being answered, and ignores all further messages. */
  close(error: Error): void {
    this.#closedWith ??= error
    for (const { reject } of this.#waiting.values()) reject(error)
    for (const answering of this.#answering.values()) answering.abort(error)
  }

  #receive(message: ChannelMessage): void {
    if (this.#closedWith) return
    if (message.type === 'call') void this.#reply(message)
    else if (message.type === 'cancel') this.#answering.get(message.id)?.abort()
    else if (message.type === 'result') this.#waiting.get(message.id)?.resolve(message.result)
    else this.#waiting.get(message.id)?.reject(errorOf(message.failure))
  }

  async #reply({ id, name, input }: ChannelMessage & { type: 'call' }): Promise<void> {
    const answering = new AbortController()
    this.#answering.set(id, answering)
    try {
      this.#send({ id, type: 'result', result: await this.#answer(name, input, answering.signal) })
    } catch (error) {
      this.#send({ id, type: 'failure', failure: failureOf(error) })
    } finally {
      this.#answering.delete(id)
    }
  }

  #send(message: ChannelMessage): void {
    if (!this.#closedWith) this.#line.send(message)
  }
}

/** An object whose functions are calls. It has no `then`, so that it can be awaited. */
export function remote<Own>(call: (name: string, input: unknown[]) => Promise<unknown>): Remote<Own> {
  const get = (_: object, name: string) => (name === 'then' ? undefined : (...input: unknown[]) => call(name, input))
  return new Proxy({}, { get }) as Remote<Own>
}

/** Answers a call that `remote` has made. */
export function answerWith(answers: object, name: string, input: unknown[]): unknown {
  const answer: unknown = Object.hasOwn(answers, name) ? Reflect.get(answers, name) : undefined
  if (typeof answer !== 'function') throw new Error(`There is no answer to the call ${name}`)
  return Reflect.apply(answer, answers, input)
}
