/**
 * Opens sockets to addresses that the guard allows. The addresses of a name are checked inside `connect`, so the socket goes to the address
 * that was checked, even if the name resolves differently a moment later. One forbidden address among several forbids them all.
 */
import { type LookupAddress, lookup as resolve } from 'node:dns'
import { isIP, type LookupFunction } from 'node:net'
import { buildConnector } from 'undici'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { bareHost } from '../../protocol/runtime/outbound/no-proxy.js'
import type { Guard } from './guard.js'

export type Resolve = (
  host: string,
  options: { all: true },
  done: (error: NodeJS.ErrnoException | null, addresses: LookupAddress[]) => void,
) => void

export interface ConnectOptions {
  guard: Guard
  tls: buildConnector.BuildOptions
  /** Resolves host names. Default: the system's resolver; tests bring their own. */
  resolve?: Resolve | undefined
}

export function guardedConnect({ guard, tls, resolve }: ConnectOptions): buildConnector.connector {
  // The options' type lacks `lookup`, which net.connect and tls.connect accept.
  const connect = buildConnector({ ...tls, lookup: guardedLookup(guard, resolve) } as buildConnector.BuildOptions)
  return (target, callback) => {
    const host = bareHost(target.hostname)
    // Node looks up no literal address, so the guard is asked here.
    if (isIP(host) !== 0 && !guard.allows(host, host)) return callback(forbidden(host), null)
    connect(target, callback)
  }
}

/** A `lookup` for `net.connect`, which does not call it for literal addresses. */
export function guardedLookup(guard: Guard, ask: Resolve = resolve as Resolve): LookupFunction {
  return (host, options, done) =>
    ask(host, { all: true }, (error, found) => {
      if (error) return done(error, [])
      const wrong = found.find(({ address }) => !guard.allows(address, host))
      if (wrong || found.length === 0) return done(forbidden(host), [])
      const family = options.family === 4 || options.family === 6 ? options.family : 0
      const usable = family === 0 ? found : found.filter((one) => one.family === family)
      const [first] = usable
      if (!first) return done(forbidden(host), [])
      return options.all ? done(null, usable) : done(null, first.address, first.family)
    })
}

/** The message leaves out the address, so that it tells nobody how internal names resolve. */
export function forbidden(host: string): RegistryError {
  return new RegistryError(
    'upstream',
    `${host} has an address that is not allowed here; the primary's setting CAIRN_UPSTREAM_ALLOW can allow it`,
    { code: 'upstream_forbidden' },
  )
}
