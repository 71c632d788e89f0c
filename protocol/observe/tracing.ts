/**
 * Traces by OpenTelemetry, as the parts see them. They are off unless the usual OTEL_* variables name a collector. Then `openTracing`
 * returns undefined, nothing in `traces/` is loaded, and the parts are put together without wrappers.
 */
import type { serve } from '../http/server.js'
import type { Lifetime } from '../runtime/lifetime.js'
import { errorFields, type Logger } from './log.js'
import type { MeshPort } from './traces/peers.js'
import type { DatabasePort } from './traces/postgres.js'

/** Each function wraps a port, so that its calls become spans while a sampled request is being answered. */
export interface Tracing {
  /** `callers`: who sends requests to the port. */
  serve(open: typeof serve, callers: 'clients' | 'nodes'): typeof serve
  mesh<T extends MeshPort>(mesh: T): T
  database<T extends DatabasePort>(pool: T): T
  bucket<T>(bucket: string, operation: string, send: () => Promise<T>): Promise<T>
}

export interface TracedPart {
  part: 'primary' | 'node'
  version: string
  /** Tells the processes of one part apart. Default: the name of the machine. */
  name?: string
  /** Whether a host outside the fleet is told the ids of traces. */
  isInHouse?: (host: string) => boolean
}

export type TraceEnvironment = Readonly<Record<string, string | undefined>>

/** Variables that cannot be used are reported, and the part runs without traces: a cluster may set them for all its programs. */
export async function openTracing(traced: TracedPart, log: Logger, life: Lifetime): Promise<Tracing | undefined> {
  if (!wantsTraces(process.env)) return undefined
  try {
    const { startTracing } = await import('./traces/start.js')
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
