/**
 * Sends spans to a collector by OTLP over HTTP. The SDK reads the variables for its address, headers, certificates and compression.
 * No request waits for the collector: while it is away, spans wait in a bounded queue or are dropped.
 */
import { hostname } from 'node:os'
import type { Tracer } from '@opentelemetry/api'
import { getNumberFromEnv } from '@opentelemetry/core'
import { OTLPTraceExporter as JsonExporter } from '@opentelemetry/exporter-trace-otlp-http'
import { OTLPTraceExporter as ProtobufExporter } from '@opentelemetry/exporter-trace-otlp-proto'
import { detectResources, envDetector, resourceFromAttributes } from '@opentelemetry/resources'
import { AlwaysOnSampler, BatchSpanProcessor, type SpanExporter, TracerProvider } from '@opentelemetry/sdk-trace'
import { abortable } from '../../../runtime/abortable.js'
import { deadline } from '../../../runtime/deadline.js'
import { RegistryError } from '../../../runtime/errors.js'
import type { Lifetime } from '../../../runtime/lifetime.js'
import type { Logger } from '../log.js'
import type { TracedPart, TraceEnvironment } from '../tracing.js'
import { errorType } from './spans.js'

/** How long a part that stops waits for its last spans to be taken. */
const LAST_SPANS_MS = 2_000
/** The SDK's options, with the usual variables for them, which it does not read itself. The first one that is set counts. */
const BATCHES = {
  scheduledDelayMillis: ['OTEL_BSP_SCHEDULE_DELAY'],
  exportTimeoutMillis: ['OTEL_BSP_EXPORT_TIMEOUT'],
  maxQueueSize: ['OTEL_BSP_MAX_QUEUE_SIZE'],
  maxExportBatchSize: ['OTEL_BSP_MAX_EXPORT_BATCH_SIZE'],
}
const SPAN_LIMITS = {
  attributeCountLimit: ['OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT', 'OTEL_ATTRIBUTE_COUNT_LIMIT'],
  attributeValueLengthLimit: ['OTEL_SPAN_ATTRIBUTE_VALUE_LENGTH_LIMIT', 'OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT'],
  eventCountLimit: ['OTEL_SPAN_EVENT_COUNT_LIMIT'],
  linkCountLimit: ['OTEL_SPAN_LINK_COUNT_LIMIT'],
  attributePerEventCountLimit: ['OTEL_SPAN_ATTRIBUTE_PER_EVENT_COUNT_LIMIT'],
  attributePerLinkCountLimit: ['OTEL_SPAN_ATTRIBUTE_PER_LINK_COUNT_LIMIT'],
}

export function openTracer({ part, version, name }: TracedPart, log: Logger, life: Lifetime): Tracer {
  const own = { 'service.name': `cairn-${part}`, 'service.version': version, 'service.instance.id': name ?? hostname() }
  const provider = new TracerProvider({
    resource: resourceFromAttributes(own).merge(detectResources({ detectors: [envDetector] })),
    // Requests are sampled before the SDK sees them (sampler.ts).
    sampler: new AlwaysOnSampler(),
    spanLimits: numbersOf(SPAN_LIMITS),
    spanProcessors: [
      new BatchSpanProcessor({ ...numbersOf(BATCHES), exporter: reporting(exporterFor(process.env), log) }),
    ],
  })
  life.onClose(() => abortable(provider.shutdown(), deadline(LAST_SPANS_MS)).catch(() => undefined))
  return provider.getTracer('cairn', version)
}

function numbersOf<Option extends string>(variables: Record<Option, string[]>): Partial<Record<Option, number>> {
  const numbers: Partial<Record<Option, number>> = {}
  for (const option in variables) {
    const value = variables[option].map(getNumberFromEnv).find((one) => one !== undefined)
    if (value !== undefined) numbers[option] = value
  }
  return numbers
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
