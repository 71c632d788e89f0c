/**
 * A signal that is aborted after some milliseconds, or when one of the other signals is. Nothing of it stays in memory after its time. The
 * timer does not keep the process alive.
 *
 * It uses neither `AbortSignal.timeout` nor `AbortSignal.any`. Depending on the version of Node, their signals are garbage-collected before
 * they are aborted, forget that they were aborted, or stay in memory for as long as the process runs.
 */
export function deadline(ms: number, ...others: AbortSignal[]): AbortSignal {
  return deadlineBy((delayMs, call) => setTimeout(call, delayMs).unref(), ms, ...others)
}

/** The same with another clock. `after` calls a function once after a number of milliseconds. */
export function deadlineBy(
  after: (delayMs: number, call: () => void) => unknown,
  ms: number,
  ...others: AbortSignal[]
): AbortSignal {
  const ended = others.find(({ aborted }) => aborted)
  if (ended) return AbortSignal.abort(ended.reason)
  const own = new AbortController()
  const unfollows = others.map((other) => follow(other, own))
  after(ms, () => {
    for (const unfollow of unfollows) unfollow()
    if (!own.signal.aborted) own.abort(new DOMException(`Not done after ${ms} ms`, 'TimeoutError'))
  })
  return own.signal
}

/** The deadlines that follow each signal. They share one listener, since adding a listener takes longer with each that is there. */
const followers = new WeakMap<AbortSignal, Set<AbortController>>()

/** Returns the function that ends the following. It does not keep `source` in memory, which may belong to a request that is long over. */
function follow(source: AbortSignal, follower: AbortController): () => void {
  const all = followers.get(source) ?? new Set()
  if (all.size === 0) source.addEventListener('abort', abortFollowers, { once: true })
  followers.set(source, all.add(follower))
  const reference = new WeakRef(source)
  return () => {
    all.delete(follower)
    if (all.size === 0) reference.deref()?.removeEventListener('abort', abortFollowers)
  }
}

function abortFollowers(this: AbortSignal): void {
  for (const follower of followers.get(this) ?? []) follower.abort(this.reason)
}
