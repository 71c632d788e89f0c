/** Lets the reader of a slow generator give signs of life while it waits. */

/** Yields the values, and undefined whenever the next one takes longer than `ms`. */
export async function* withPauses<T>(
  values: AsyncGenerator<T, void, undefined>,
  ms: number,
): AsyncGenerator<T | undefined, void, undefined> {
  try {
    for (let next = values.next(); ;) {
      const result = await orPause(next, ms)
      if (result?.done) return
      yield result?.value
      if (result) next = values.next()
    }
  } finally {
    await values.return()
  }
}

function orPause<T>(promise: Promise<T>, ms: number): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined
  const pause = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), ms)
  })
  return Promise.race([promise, pause]).finally(() => clearTimeout(timer))
}
