/**
 * Spans for the requests that this process sends: to the primary, upstreams, identity providers and validators. A span names
 * only the host, since paths elsewhere may hold secrets. `traceparent` goes to the primary and to hosts in the house. Registries outside
 * could only use it to link the requests of one build, so they get none.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Span } from '@opentelemetry/api'
import { NODE_HEADER } from '../../../contract/wire/identity.js'
import { TUNNEL_PATH } from '../../../http/tunnel/wire.js'
import type { Lifetime } from '../../../runtime/lifetime.js'
import { OWN_REQUESTS, type RequestEvent, type SentRequest } from '../request-events.js'
import { errorType, fail, type Spans, traceparentOf } from './spans.js'

export function traceOutgoing(spans: Spans, isInHouse: (host: string) => boolean, life: Lifetime): void {
  const running = new WeakMap<SentRequest, { span: Span; isAnswered: boolean }>()
  const listen = (event: string, listener: (event: RequestEvent) => void) => {
    const heard = (message: unknown) => listener(message as RequestEvent)
    for (const channel of [`undici:request:${event}`, `${OWN_REQUESTS}:${event}`]) {
      subscribe(channel, heard)
      life.onClose(async () => unsubscribe(channel, heard))
    }
  }

  listen('create', ({ request }) => {
    const span = spans.isSampled ? begin(request, spans, isInHouse) : undefined
    if (span) running.set(request, { span, isAnswered: false })
  })
  listen('headers', ({ request, response }) => {
    const call = running.get(request)
    if (!call || !response) return
    call.isAnswered = true
    call.span.setAttribute('http.response.status_code', response.statusCode)
    if (response.statusCode >= 500) fail(call.span, String(response.statusCode))
  })
  listen('trailers', ({ request }) => running.get(request)?.span.end())
  listen('error', ({ request, error }) => {
    const call = running.get(request)
    // A caller that needs only the status drops the body.
    const isDropped = call?.isAnswered && error instanceof Error && error.name === 'AbortError'
    if (call && !isDropped) fail(call.span, errorType(error))
    call?.span.end()
  })
}

function begin(request: SentRequest, spans: Spans, isInHouse: (host: string) => boolean): Span | undefined {
  const { method, path, headers } = request
  // The requests inside a tunnel have spans of their own.
  if (path.endsWith(TUNNEL_PATH)) return undefined
  const address = path.startsWith('/') ? String(request.origin) : path
  if (method === 'CONNECT' || !URL.canParse(address) || !Array.isArray(headers)) return undefined
  const { hostname, port, protocol } = new URL(address)
  const isToPrimary = placeOf(NODE_HEADER, headers) >= 0
  const span = spans.call(`${method} ${isToPrimary ? 'primary' : hostname}`, {
    'http.request.method': method,
    'server.address': hostname,
    'server.port': Number(port || (protocol === 'https:' ? 443 : 80)),
  })
  if (span && (isToPrimary || isInHouse(hostname))) {
    // A forwarded request may have the client's own header.
    const given = placeOf('traceparent', headers)
    headers.splice(given < 0 ? headers.length : given, 2, 'traceparent', traceparentOf(span))
  }
  return span
}

function placeOf(name: string, headers: readonly string[]): number {
  return headers.findIndex((text, place) => place % 2 === 0 && text.toLowerCase() === name)
}
