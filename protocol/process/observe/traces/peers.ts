/**
 * Spans for requests between nodes about blobs. These are JSON objects whose unknown fields are ignored (wire/swarm.ts), so a sampled one
 * begins with the field `traceparent`, and nodes of any version answer it.
 */
import type { Span } from '@opentelemetry/api'
import type { MeshPort } from '../tracing.js'
import { overriding } from './overriding.js'
import type { Sampler } from './sampler.js'
import { errorType, fail, parentIn, type Spans, traceparentOf } from './spans.js'

type Parts = AsyncIterable<Uint8Array>

const FIELD = '{"traceparent":"'
const TRACEPARENT_LENGTH = 55

export function tracedMesh<T extends MeshPort>(mesh: T, spans: Spans, sampler: Sampler): T {
  const request: MeshPort['request'] = (peer, name, payload, options) => {
    const span = spans.isSampled && spans.call(`peer ${name}`, { 'cairn.peer': mesh.member(peer)?.certificate.name })
    if (!span) return mesh.request(peer, name, payload, options)
    const marked = Buffer.concat([Buffer.from(`${FIELD}${traceparentOf(span)}",`), payload.subarray(1)])
    return observed(mesh.request(peer, name, marked, options), span, options.signal, () => span.end())
  }
  const handle: MeshPort['handle'] = (name, handler) =>
    mesh.handle(name, (from, payload, signal) => {
      const start = payload.toString('latin1', 0, FIELD.length + TRACEPARENT_LENGTH)
      const parent = start.startsWith(FIELD) ? parentIn(start.slice(FIELD.length)) : undefined
      if (!parent || !sampler.takes(parent, 'nodes')) return handler(from, payload, signal)
      const begun = spans.begin(`peer ${name}`, parent)
      const parts = spans.streamWithin(begun, () => handler(from, payload, signal))
      return observed(parts, begun.span, signal, () => spans.end(begun))
    })
  return overriding(mesh, { request, handle })
}

/** A request that is cancelled because the bytes came from elsewhere has not failed. */
async function* observed(parts: Parts, span: Span, signal: AbortSignal, end: () => void): Parts {
  try {
    yield* parts
  } catch (error) {
    if (!signal.aborted) fail(span, errorType(error))
    throw error
  } finally {
    end()
  }
}
