/** Puts tracing together. The module is loaded only if traces are wanted. */
import type { Lifetime } from '../../../runtime/lifetime.js'
import type { Logger } from '../log.js'
import type { TracedPart, Tracing } from '../tracing.js'
import { openTracer } from './collector.js'
import { tracedPort } from './incoming.js'
import { traceOutgoing } from './outgoing.js'
import { tracedMesh } from './peers.js'
import { tracedPool } from './postgres.js'
import { Sampler } from './sampler.js'
import { Spans } from './spans.js'

/** Throws `invalid` for OTEL_* variables that cannot be used. */
export function startTracing(traced: TracedPart, log: Logger, life: Lifetime): Tracing {
  const sampler = new Sampler(process.env, Math.random, Date.now)
  const spans = new Spans(openTracer(traced, log, life))
  life.onClose(() => spans.close())
  traceOutgoing(spans, traced.isInHouse ?? (() => false), life)
  log.info({ ratio: sampler.ratio }, 'traces are sent to the collector')
  return {
    serve: (open, callers) => tracedPort(open, callers, spans, sampler),
    mesh: (mesh) => tracedMesh(mesh, spans, sampler),
    database: (pool) => tracedPool(pool, spans),
    bucket: (bucket, operation, send) =>
      spans.during(spans.call(`S3 ${operation}`, { 'rpc.method': operation, 'aws.s3.bucket': bucket }), send),
  }
}
