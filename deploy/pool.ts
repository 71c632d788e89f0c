/** Connections to one registry, directly or through a proxy. Commands load this file on demand, because undici is large. */
import type { Socket } from 'node:net'
import { type buildConnector, type Dispatcher, fetch, Pool } from 'undici'
import { deadline } from '../protocol/runtime/deadline.js'
import type { OutboundProxy } from '../protocol/runtime/outbound/proxy.js'
import { openProxy, openTcp, openTls } from '../protocol/runtime/outbound/sockets.js'

const CONNECT_MS = 15_000

/** A pool of connections to the origin of `url`. Proxies allow CONNECT only for https, and get other requests with their whole address. */
export function dispatcherTo(
  url: URL,
  proxy: OutboundProxy | undefined,
  limits: { connections?: number; maxResponseSize?: number } = {},
): Dispatcher {
  const open = (signal: AbortSignal): Promise<Socket> => {
    if (url.protocol === 'https:') return openTls(url, proxy, signal)
    return proxy ? openProxy(proxy, signal) : openTcp(url, undefined, signal)
  }
  const connect: buildConnector.connector = (_, done) =>
    void open(deadline(CONNECT_MS)).then(
      (socket) => done(null, socket),
      (error: Error) => done(error, null),
    )
  const pool = new Pool(url.origin, { ...limits, connect, allowH2: false })
  if (!proxy || url.protocol === 'https:') return pool
  const login = proxy.authorization === undefined ? {} : { 'proxy-authorization': proxy.authorization }
  return pool.compose((dispatch) => (request, handler) => {
    const headers = { ...(request.headers as Record<string, string>), ...login }
    return dispatch({ ...request, path: url.origin + request.path, headers }, handler)
  })
}

/** Node's own `fetch` takes only the dispatchers of its own version of undici. */
export function fetchWith(dispatcher: Dispatcher, address: string, init: RequestInit): Promise<Response> {
  return fetch(address, { ...(init as object), dispatcher }) as Promise<Response>
}
