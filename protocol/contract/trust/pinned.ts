/** Connections to a primary, which is known by its key alone. */
import { createHash } from 'node:crypto'
import { connect as connectTcp, type Socket } from 'node:net'
import { buildConnector, errors } from 'undici'
import { type TimerClock, wallClock } from '../../runtime/clock.js'

/** A handshake fails after this long without a byte. */
const SILENCE_MS = 3_000
/** A handshake whose bytes keep arriving, as they do on a thin line, fails after this long. */
export const LONGEST_HANDSHAKE_MS = 10_000
const LOOK_MS = 500
const HTTPS_PORT = 443

/** The server has answered, but is not the primary. */
export class WrongKeyError extends Error {
  constructor() {
    super('the server does not hold the key that is pinned here')
  }
}

export interface PinnedOptions {
  /** The TCP sockets of the handshakes that are under way are kept in this set. Their `bytesRead` includes the handshake. */
  handshakes?: Set<Socket>
  /** Offers HTTP/2 in the handshake. The socket's `alpnProtocol` tells what the server chose. */
  allowH2?: boolean
  clock?: Pick<TimerClock, 'after'>
}

/**
 * Connects with TLS and continues only if the server holds the pinned key. Host names and certificate authorities do not matter.
 * `pin`: base64url SHA-256 of the server's SubjectPublicKeyInfo.
 */
export function pinned(
  pin: string,
  { handshakes, allowH2 = false, clock = wallClock }: PinnedOptions = {},
): buildConnector.connector {
  // A resumed TLS session shows no certificate, so sessions are never resumed.
  const secure = buildConnector({
    rejectUnauthorized: false,
    timeout: 0,
    keepAlive: true,
    maxCachedSessions: 0,
    allowH2,
  })
  return (options, callback) => {
    const tcp = connectTcp({ host: options.hostname, port: Number(options.port) || HTTPS_PORT })
    let isOver = false
    const end: buildConnector.Callback = (...result) => {
      if (isOver) return
      isOver = true
      stopWatching()
      handshakes?.delete(tcp)
      if (result[0]) tcp.destroy()
      callback(...result)
    }
    const stopWatching = watchProgress(tcp, clock, () => end(new errors.ConnectTimeoutError(), null))
    handshakes?.add(tcp)
    tcp.on('error', (error) => end(error, null))
    tcp.once('connect', () =>
      secure({ ...options, protocol: 'https:', httpSocket: tcp }, (error, socket) => {
        if (error || !socket) return end(error ?? new Error('no socket'), null)
        const certificate = 'getPeerX509Certificate' in socket ? socket.getPeerX509Certificate() : undefined
        const spki = certificate?.publicKey.export({ type: 'spki', format: 'der' })
        if (spki && createHash('sha256').update(spki).digest('base64url') === pin) return end(null, socket)
        socket.destroy()
        end(new WrongKeyError(), null)
      }),
    )
  }
}

/** Time is counted in looks, so that a pause of this process does not count against the server. Returns a function that ends the watch. */
function watchProgress(tcp: Socket, clock: Pick<TimerClock, 'after'>, onTimeout: () => void): () => void {
  let [bytes, waitedMs, heardMs] = [0, 0, 0]
  tcp.once('connect', () => {
    heardMs = waitedMs
  })
  const look = (): void => {
    waitedMs += LOOK_MS
    if (tcp.bytesRead > bytes) [bytes, heardMs] = [tcp.bytesRead, waitedMs]
    if (waitedMs - heardMs >= SILENCE_MS || waitedMs >= LONGEST_HANDSHAKE_MS) onTimeout()
    else cancel = clock.after(LOOK_MS, look)
  }
  let cancel = clock.after(LOOK_MS, look)
  return () => cancel()
}
