/**
 * Sends spans to a collector by OTLP over HTTP. The SDK reads the variables for its address, headers, certificates, compression and
 * batches. No request waits for the collector: while it is away, spans wait in a bounded queue or are dropped.
 */
import { hostname } from 'node:os'
import type { Tracer } from '@opentelemetry/api'
import { OTLPTraceExporter as JsonExporter } from '@opentelemetry/exporter-trace-otlp-http'
import { OTLPTraceExporter as ProtobufExporter } from '@opentelemetry/exporter-trace-otlp-proto'
import { detectResources, envDetector, resourceFromAttributes } from '@opentelemetry/resources'
import {
  AlwaysOnSampler,
  BasicTracerProvider,
  BatchSpanProcessor,
  type SpanExporter,
} from '@opentelemetry/sdk-trace-base'
import { abortable } from '../../../runtime/abortable.js'
import { deadline } from '../../../runtime/deadline.js'
import { RegistryError } from '../../../runtime/errors.js'
import type { Lifetime } from '../../../runtime/lifetime.js'
import type { Logger } from '../log.js'
import type { TracedPart, TraceEnvironment } from '../tracing.js'
import { errorType } from './spans.js'

/** How long a part that stops waits for its last spans to be taken. */
const LAST_SPANS_MS = 2_000

export function openTracer({ part, version, name }: TracedPart, log: Logger, life: Lifetime): Tracer {
  const own = { 'service.name': `cairn-${part}`, 'service.version': version, 'service.instance.id': name ?? hostname() }
  const provider = new BasicTracerProvider({
    resource: resourceFromAttributes(own).merge(detectResources({ detectors: [envDetector] })),
    // Requests are sampled before the SDK sees them (sampler.ts).
    sampler: new AlwaysOnSampler(),
    spanProcessors: [new BatchSpanProcessor(reporting(exporterFor(process.env), log))],
  })
  life.onClose(() => abortable(provider.shutdown(), deadline(LAST_SPANS_MS)).catch(() => undefined))
  return provider.getTracer('cairn', version)
}

function exporterFor(environment: TraceEnvironment): SpanExporter {
  const given = (name: string) =>
    environment[`OTEL_EXPORTER_OTLP_TRACES_${name}`] || environment[`OTEL_EXPORTER_OTLP_${name}`] || undefined
  if ((environment.OTEL_TRACES_EXPORTER || 'otlp') !== 'otlp')
    throw new RegistryError('invalid', 'OTEL_TRACES_EXPORTER must be otlp or none')
  // The SDK would fall back to localhost.
  const endpoint = given('ENDPOINT')
  if (endpoint !== undefined && !(URL.canParse(endpoint) && /^https?:$/.test(new URL(endpoint).protocol)))
    throw new RegistryError('invalid', 'OTEL_EXPORTER_OTLP_ENDPOINT must be an http or https URL')
  const protocol = given('PROTOCOL') ?? 'http/protobuf'
  if (protocol === 'http/protobuf') return new ProtobufExporter()
  if (protocol === 'http/json') return new JsonExporter()
  throw new RegistryError('invalid', 'OTEL_EXPORTER_OTLP_PROTOCOL must be http/protobuf or http/json')
}

/** Logs once when the collector stops taking spans, and once when it takes them again. */
function reporting(exporter: SpanExporter, log: Logger): SpanExporter {
  let isFailing = false
  return {
    export: (spans, done) =>
      exporter.export(spans, (result) => {
        const { error } = result
        if (error && !isFailing) log.warn({ reason: errorType(error) }, 'the collector takes no traces')
        if (!error && isFailing) log.info('the collector takes traces again')
        isFailing = error !== undefined
        done(result)
      }),
    shutdown: () => exporter.shutdown(),
  }
}
