/** Connections to a primary, which is known by its key alone. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { connect as connectTcp, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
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

/** What a TLS connection runs in: a TCP socket, or something that stands in for one. */
export type Carrier = Duplex & { readonly bytesRead: number }

/** The number of bytes that the server has sent in a handshake so far. */
export interface Handshake {
  readonly bytesRead: number
}

export interface PinnedOptions {
  /** The handshakes that are under way are kept in this set. */
  handshakes?: Set<Handshake>
  /** Offers HTTP/2 in the handshake. The socket's `alpnProtocol` tells what the server chose. */
  allowH2?: boolean
  /** Gives up when its signal is aborted. Default: a TCP connection to the host and port. */
  open?: ((signal: AbortSignal) => Promise<Carrier>) | undefined
  /** How long `open` may take. Default: as long as a handshake may be silent. */
  openMs?: number | undefined
  clock?: Pick<TimerClock, 'after'>
}

/** A handshake has taken too long. If it has not even begun, `cause` tells what was still missing. */
export class HandshakeTimeoutError extends errors.ConnectTimeoutError {
  readonly hasBegun: boolean

  constructor(hasBegun: boolean, cause?: unknown) {
    super()
    this.hasBegun = hasBegun
    this.cause = cause
  }
}

/** For a server whose key is not known yet, and to which nothing secret is sent. */
export const ANY_KEY = Symbol('any key')

/**
 * Connects with TLS and continues only if the server holds the pinned key. Host names and certificate authorities do not matter.
 * `pin`: base64url SHA-256 of the server's SubjectPublicKeyInfo.
 */
export function pinned(
  pin: string | typeof ANY_KEY,
  { handshakes, allowH2 = false, open, openMs = SILENCE_MS, clock = wallClock }: PinnedOptions = {},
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
    const late = new AbortController()
    let carrier: Carrier | undefined
    // A proxy's answer is no sign of the server's life.
    let bytesBefore = 0
    const handshake = {
      get bytesRead() {
        return (carrier?.bytesRead ?? 0) - bytesBefore
      },
    }
    let isOver = false
    const end: buildConnector.Callback = (...result) => {
      if (isOver) return
      isOver = true
      stopWatching()
      handshakes?.delete(handshake)
      if (result[0]) carrier?.destroy()
      callback(...result)
    }
    const progress = () => (carrier ? 1 + handshake.bytesRead : 0)
    const stopWatching = watchProgress(progress, openMs, clock, () =>
      carrier ? end(new HandshakeTimeoutError(true), null) : late.abort(),
    )
    handshakes?.add(handshake)
    const begin = (opened: Carrier) => {
      ;[carrier, bytesBefore] = [opened, opened.bytesRead]
      opened.on('error', (error) => end(error, null))
      if (late.signal.aborted) return end(new HandshakeTimeoutError(false), null)
      secure({ ...options, protocol: 'https:', httpSocket: opened as Socket }, (error, socket) => {
        if (error || !socket) return end(error ?? new Error('no socket'), null)
        if (pin === ANY_KEY || pinOf(socket) === pin) return end(null, socket)
        socket.destroy()
        end(new WrongKeyError(), null)
      })
    }
    const opening = open ? open(late.signal) : openDirectly(options, late.signal)
    opening
      .then(begin)
      .catch((error) => end(late.signal.aborted ? new HandshakeTimeoutError(false, error) : error, null))
  }
}

async function openDirectly({ hostname, port }: buildConnector.Options, signal: AbortSignal): Promise<Socket> {
  const socket = connectTcp({ host: hostname, port: Number(port) || HTTPS_PORT })
  try {
    await once(socket, 'connect', { signal })
    return socket
  } catch (error) {
    socket.destroy()
    throw error
  }
}

function pinOf(socket: Socket | TLSSocket): string | undefined {
  const certificate = 'getPeerX509Certificate' in socket ? socket.getPeerX509Certificate() : undefined
  const spki = certificate?.publicKey.export({ type: 'spki', format: 'der' })
  return spki && createHash('sha256').update(spki).digest('base64url')
}

/** Time is counted in looks, so that a pause of this process does not count against the server. Returns a function that ends the watch. */
function watchProgress(
  progress: () => number,
  openMs: number,
  clock: Pick<TimerClock, 'after'>,
  onTimeout: () => void,
): () => void {
  let [reached, waitedMs, heardMs] = [0, 0, 0]
  const look = (): void => {
    // The connection has opened at some time since the last look.
    if (reached === 0 && progress() === 1) [reached, heardMs] = [1, waitedMs]
    waitedMs += LOOK_MS
    if (progress() > reached) [reached, heardMs] = [progress(), waitedMs]
    if (waitedMs - heardMs >= (reached === 0 ? openMs : SILENCE_MS) || waitedMs >= LONGEST_HANDSHAKE_MS) onTimeout()
    else cancel = clock.after(LOOK_MS, look)
  }
  let cancel = clock.after(LOOK_MS, look)
  return () => cancel()
}
