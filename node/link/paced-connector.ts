/**
 * Opens a few connections at a time. When hundreds of clients publish at once, as many TLS handshakes would all miss their deadline
 * together, and the node would take a busy primary for one that is gone.
 */
import { type buildConnector, errors } from 'undici'

type Connector = buildConnector.connector

const AT_ONCE = 8

/**
 * A handshake that times out is repeated if the server has shown a sign of life since it began. Otherwise the connections that wait fail
 * with it, so that nobody waits longer for a server that is gone. `answers`: counts the server's replies on other connections.
 */
export function pacedConnector(connect: Connector, answers: () => number): Connector {
  const waiting: Parameters<Connector>[] = []
  let [running, connected] = [0, 0]
  const signsOfLife = () => connected + answers()
  const next = (): void => {
    const asked = running < AT_ONCE ? waiting.shift() : undefined
    if (!asked) return
    const [options, callback] = asked
    const before = signsOfLife()
    running++
    connect(options, (...result) => {
      const [error] = result
      running--
      if (!error) connected++
      const isTimeout = error instanceof errors.ConnectTimeoutError
      if (isTimeout && signsOfLife() > before) waiting.unshift(asked)
      else {
        if (isTimeout) for (const [, other] of waiting.splice(0)) other(error, null)
        callback(...result)
      }
      next()
    })
  }
  return (...asked) => {
    waiting.push(asked)
    next()
  }
}
