/** What carries messages between a primary and one worker: the channel of a child process (child.ts), or Postgres (mailbox.ts). */
import { deserialize, serialize } from 'node:v8'

/** Messages are copied as by `structuredClone`, and arrive in order. None is lost unless the line ends. */
export interface WorkerLine {
  /** Does nothing once the line has ended. */
  send(message: unknown): void
  /** There is one listener. Messages wait for it. */
  onMessage(listener: (message: unknown) => void): void
  /** Resolves with the reason, as the end of a sentence that begins with "The worker". */
  readonly ended: Promise<string>
  end(): void
  /** How long the worker has waited for a processor since its start. Absent: that cannot be seen from here. */
  starvedMs?(): Promise<number>
}

/** The two ends of a line within one process. */
export function linePair(): [WorkerLine, WorkerLine] {
  const ending = Promise.withResolvers<string>()
  let isOpen = true
  const listeners = [0, 1].map(() => Promise.withResolvers<(message: unknown) => void>())
  const endOf = (own: number): WorkerLine => ({
    send: (message) => {
      const copy: unknown = deserialize(serialize(message))
      void listeners[1 - own]?.promise.then((listener) => isOpen && listener(copy))
    },
    onMessage: (listener) => listeners[own]?.resolve(listener),
    ended: ending.promise,
    end: () => {
      isOpen = false
      ending.resolve('was ended')
    },
  })
  return [endOf(0), endOf(1)]
}
