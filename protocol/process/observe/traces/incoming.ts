/**
 * Spans for the requests that an HTTP port answers, from the head of the request to the last byte of the reply. A span tells what a line of
 * the log tells: no header and no query. A sampled request takes the same way as any other, the hot one included.
 */

import type { AccessLogEntry, HttpHandler } from '../../../http/dispatcher.js'
import type { ServeOptions, serve } from '../../../http/engine/server.js'
import { isStream, isWhole, type Reply } from '../../../http/reply.js'
import type { HttpRequest } from '../../../http/request.js'
import type { Bytes } from '../../../runtime/bytes.js'
import { masked } from '../log.js'
import { overriding } from './overriding.js'
import type { Sampler } from './sampler.js'
import { errorType, fail, parentIn, type SampledRequest, type Spans } from './spans.js'

const METHODS = new Set(['GET', 'HEAD', 'PUT', 'POST', 'PATCH', 'DELETE', 'OPTIONS'])
/** Probes, scrapes, heartbeats and feeds begin no trace. */
const ROUTINE = /^\/(?:health$|ready$|metrics$|fleet\/v1\/)/

export function tracedPort(
  open: typeof serve,
  callers: 'clients' | 'nodes',
  spans: Spans,
  sampler: Sampler,
): typeof serve {
  const sampled = new WeakMap<HttpRequest, SampledRequest>()

  const sample = (request: HttpRequest): SampledRequest | undefined => {
    const parent = parentIn(request.headers.get('traceparent'))
    if (!sampler.takes(parent, callers) || (!parent && ROUTINE.test(request.path))) return undefined
    const begun = spans.begin(METHODS.has(request.method) ? request.method : 'HTTP', parent)
    sampled.set(request, begun)
    return begun
  }

  const handling =
    (handle: HttpHandler): HttpHandler =>
    (request) => {
      const begun = sampled.get(request) ?? sample(request)
      if (!begun) return handle(request)
      const reply = spans.within(begun, () => handle(request))
      const bound = (made: Reply) => withBodyWithin(made, begun, spans)
      return reply instanceof Promise ? reply.then(bound) : bound(reply)
    }

  const observing = ({ hot, log }: ServeOptions): Pick<ServeOptions, 'hot' | 'log'> => ({
    hot: (request) => {
      const reply = hot?.(request)
      if (reply) sample(request)
      return reply
    },
    log: (entry) => {
      log?.(entry)
      const begun = sampled.get(entry.request)
      if (!begun) return
      describe(begun, entry)
      spans.end(begun)
    },
  })

  return (options, handle) => open({ ...options, ...observing(options) }, handling(handle))
}

function describe({ span }: SampledRequest, { id, method, path, status, bytes, source, error }: AccessLogEntry): void {
  span.setAttributes({
    'http.request.method': METHODS.has(method) ? method : '_OTHER',
    'url.path': masked(path),
    'http.response.status_code': status,
    'http.response.body.size': bytes,
    'cairn.request_id': id,
    'cairn.source': source,
  })
  if (status >= 500) fail(span, error === undefined ? String(status) : errorType(error))
}

/** A body is read after its handler has returned, and may ask the bucket or a peer only then. */
function withBodyWithin(reply: Reply, request: SampledRequest, spans: Spans): Reply {
  const { body } = reply
  if (body === undefined || isWhole(body)) return reply
  if (isStream(body)) {
    const stream = spans.streamWithin(request, () => body)
    return { ...reply, body: body.size === undefined ? stream : { ...stream, size: body.size } }
  }
  const read: Bytes['read'] = (range, signal) => spans.streamWithin(request, () => body.read(range, signal))
  return { ...reply, body: overriding(body, { read }) }
}
