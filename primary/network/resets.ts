/**
 * A reply without a length ends with its connection. Undici also takes a reset for such an end, and a file that was cut would be stored as
 * complete. RFC 9112, section 8, counts the reply as incomplete then.
 */
import { type buildConnector, Pool } from 'undici'

/** A `factory` for undici's agents, whose replies fail when their connection is reset. */
export function poolThatFailsAtResets(origin: string | URL, options: object): Pool {
  // Both agents pass the function that they connect with.
  const { connect } = options as { connect: buildConnector.connector }
  return new Pool(origin, {
    ...options,
    connect: (target, callback) =>
      connect(target, (...result) => {
        result[1]?.prependListener('error', hideReset)
        callback(...result)
      }),
  })
}

/** Undici's listener recognises a reset by its code. The code returns afterwards, because administrators see it. */
function hideReset(error: NodeJS.ErrnoException): void {
  if (error.code !== 'ECONNRESET') return
  error.code = 'UND_ERR_SOCKET'
  queueMicrotask(() => {
    error.code = 'ECONNRESET'
  })
}
