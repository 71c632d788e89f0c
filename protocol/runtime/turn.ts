/** Runs one task at a time, in order of arrival, so that the conditions that a task checks still hold when it writes. */
export class SerialQueue {
  #last: Promise<unknown> = Promise.resolve()

  run<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#last.then(work)
    this.#last = done.catch(() => undefined)
    return done
  }

  /** Takes a place in line for work that is not one function. */
  reserve(): ReservedTurn {
    let end = () => {}
    const ended = new Promise<void>((resolve) => {
      end = resolve
    })
    const begun = this.run(async () => undefined)
    void this.run(() => ended)
    return { begun, end }
  }
}

export interface ReservedTurn {
  begun: Promise<void>
  /** Must be called, and may be called before the turn has begun. */
  end(): void
}
