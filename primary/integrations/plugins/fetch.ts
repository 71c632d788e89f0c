/**
 * Sends the HTTP requests of plugins, and downloads their code. Each redirect is checked like the first request: by the caller, and by the
 * address guard. Errors name only the host, because the rest of a URL may be a credential.
 */

import { collect } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Egress } from '../../network/egress.js'
import { isPlainUrl } from './settings.js'

export interface PluginRequest {
  url: URL
  method: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  /** Names in lowercase. */
  headers: Readonly<Record<string, string>>
  body?: string | undefined
}

export interface PluginReply {
  status: number
  headers: Record<string, string>
  body: Buffer
}

/** Sends one request, and follows no redirect. */
export type PluginTransport = (request: PluginRequest, mostBytes: number, signal: AbortSignal) => Promise<PluginReply>

const MOST_REDIRECTS = 5
const REDIRECTS = new Set([301, 302, 303, 307, 308])

/** `check`: throws for a URL that must not be requested. */
export async function fetchFollowing(
  first: PluginRequest,
  { send, check, mostBytes }: { send: PluginTransport; check: (url: URL) => void; mostBytes: number },
  signal: AbortSignal,
): Promise<PluginReply> {
  let request = first
  for (let step = 0; step <= MOST_REDIRECTS; step++) {
    check(request.url)
    const reply = await send(request, mostBytes, signal)
    const { location } = reply.headers
    if (!REDIRECTS.has(reply.status) || location === undefined) return reply
    request = redirected(request, reply.status, location)
  }
  throw new RegistryError('upstream', `${first.url.host} redirects more than ${MOST_REDIRECTS} times`)
}

function redirected(request: PluginRequest, status: number, location: string): PluginRequest {
  const from = request.url
  const url = URL.canParse(location, from.href) ? new URL(location, from) : undefined
  if (!url || !isPlainUrl(url.href) || (from.protocol === 'https:' && url.protocol !== 'https:'))
    throw new RegistryError('upstream', `${from.host} redirects to an address that is not followed`)
  // Any header may hold a secret that was meant for the first server.
  const type = request.headers['content-type']
  const headers = url.origin === from.origin ? request.headers : type === undefined ? {} : { 'content-type': type }
  const becomesGet = status === 303 ? request.method !== 'HEAD' : status < 303 && request.method === 'POST'
  return becomesGet ? { url, method: 'GET', headers } : { ...request, url, headers }
}

export function guardedTransport(egress: Pick<Egress, 'to'>): PluginTransport {
  return async ({ url, method, headers, body }, mostBytes, signal) => {
    try {
      const reply = await egress.to(url).request({
        origin: url.origin,
        path: url.pathname + url.search,
        method,
        headers: { 'user-agent': 'cairn', ...headers },
        body: body ?? null,
        signal,
      })
      const tooLong = () => new RegistryError('too_large', `The reply of ${url.host} has more than ${mostBytes} bytes`)
      return {
        status: reply.statusCode,
        headers: Object.fromEntries(Object.entries(reply.headers).map(([name, value]) => [name, String(value)])),
        body: await collect(reply.body, mostBytes, tooLong),
      }
    } catch (cause) {
      for (let error = cause; error instanceof Error; error = error.cause)
        if (error instanceof RegistryError) throw error
      throw new RegistryError(
        'upstream',
        `${url.host} ${signal.aborted ? 'did not answer in time' : 'cannot be reached'}`,
      )
    }
  }
}
