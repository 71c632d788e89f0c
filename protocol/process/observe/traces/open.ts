/**
 * Traces are off unless the usual OTEL_* variables name a collector. Then `openTracing` returns undefined, nothing else in `traces/` is
 * loaded, and the parts are put together without wrappers.
 */
import type { Lifetime } from '../../../runtime/lifetime.js'
import { errorFields, type Logger } from '../log.js'
import type { TracedPart, TraceEnvironment, Tracing } from '../tracing.js'

/** Variables that cannot be used are reported, and the part runs without traces: a cluster may set them for all its programs. */
export async function openTracing(traced: TracedPart, log: Logger, life: Lifetime): Promise<Tracing | undefined> {
  if (!wantsTraces(process.env)) return undefined
  try {
    const { startTracing } = await import('./start.js')
    return startTracing(traced, log, life)
  } catch (error) {
    log.error(errorFields(error), 'no traces are sent')
    return undefined
  }
}

export function wantsTraces(environment: TraceEnvironment): boolean {
  const { OTEL_SDK_DISABLED, OTEL_TRACES_EXPORTER, OTEL_TRACES_SAMPLER } = environment
  if (OTEL_SDK_DISABLED?.toLowerCase() === 'true') return false
  if (OTEL_TRACES_EXPORTER === 'none' || OTEL_TRACES_SAMPLER === 'always_off') return false
  const { OTEL_EXPORTER_OTLP_ENDPOINT, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT } = environment
  return Boolean(OTEL_TRACES_EXPORTER || OTEL_EXPORTER_OTLP_ENDPOINT || OTEL_EXPORTER_OTLP_TRACES_ENDPOINT)
}
