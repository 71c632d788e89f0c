/**
 * The spans of one process: one for each sampled request that it answers, and below it one for each call that it makes meanwhile. Work
 * that several requests share, such as a batch of the ledger or the transfer of a blob, is counted for the request that began it.
 *
 * Calls find their request by AsyncLocalStorage. It is enabled only while a sampled request is waiting for something.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import {
  type Attributes,
  ROOT_CONTEXT,
  type Span,
  type SpanContext,
  SpanKind,
  SpanStatusCode,
  type Tracer,
  trace,
} from '@opentelemetry/api'
import { parseTraceParent } from '@opentelemetry/core'

export interface SampledRequest {
  readonly span: Span
  calls: number
}

/** A large blob arrives in thousands of pieces. Further calls are only counted. */
const MAX_CALLS = 256

export class Spans {
  readonly #tracer: Tracer
  readonly #current = new AsyncLocalStorage<SampledRequest | undefined>()
  readonly #running = new Set<SampledRequest>()

  constructor(tracer: Tracer) {
    this.#tracer = tracer
  }

  /** Timers and connections keep the request during which they were made, also after its end. */
  get #request(): SampledRequest | undefined {
    const request = this.#running.size > 0 ? this.#current.getStore() : undefined
    return request?.span.isRecording() ? request : undefined
  }

  get isSampled(): boolean {
    return this.#request !== undefined
  }

  begin(name: string, parent: SpanContext | undefined): SampledRequest {
    const context = parent ? trace.setSpanContext(ROOT_CONTEXT, parent) : ROOT_CONTEXT
    return { span: this.#tracer.startSpan(name, { kind: SpanKind.SERVER }, context), calls: 0 }
  }

  /** The calls that `work` makes, now or later, belong to the request. */
  within<T>(request: SampledRequest, work: () => T): T {
    if (!request.span.isRecording()) return work()
    this.#running.add(request)
    return this.#current.run(request, work)
  }

  /** The same for a stream, whose work is done when its chunks are asked for. */
  streamWithin<T>(request: SampledRequest, open: () => AsyncIterable<T>): AsyncIterable<T> {
    return {
      [Symbol.asyncIterator]: () => {
        const chunks = this.within(request, () => open()[Symbol.asyncIterator]())
        return {
          next: () => this.within(request, () => chunks.next()),
          return: async () => (await chunks.return?.()) ?? { done: true, value: undefined },
        }
      },
    }
  }

  end(request: SampledRequest): void {
    if (request.calls > MAX_CALLS) request.span.setAttribute('cairn.calls_left_out', request.calls - MAX_CALLS)
    request.span.end()
    if (this.#running.delete(request) && this.#running.size === 0) this.#current.disable()
  }

  async close(): Promise<void> {
    this.#running.clear()
    this.#current.disable()
  }

  /** Starts the span of a call, which the caller ends. undefined: the call is not traced. */
  call(name: string, attributes: Attributes): Span | undefined {
    const request = this.#request
    if (!request || ++request.calls > MAX_CALLS) return undefined
    const context = trace.setSpan(ROOT_CONTEXT, request.span)
    return this.#tracer.startSpan(name, { kind: SpanKind.CLIENT, attributes }, context)
  }

  during<T>(span: Span | undefined, work: () => Promise<T>): Promise<T> {
    if (!span) return work()
    const working = work()
    void working.catch((error: unknown) => fail(span, errorType(error))).then(() => span.end())
    return working
  }
}

export function fail(span: Span, type: string): void {
  span.setAttribute('error.type', type).setStatus({ code: SpanStatusCode.ERROR })
}

/** The code or the class of an error. Its message may quote a URL or a value from the database. */
export function errorType(error: unknown): string {
  if (!(error instanceof Error)) return '_OTHER'
  const type = 'code' in error && error.code !== undefined ? String(error.code) : error.name
  return /^\w{1,64}$/.test(type) ? type : '_OTHER'
}

/** A malformed `traceparent` counts as none. `tracestate` is not read, since strangers could put any text into it. */
export function parentIn(traceparent: string | undefined): SpanContext | undefined {
  const parent = traceparent === undefined ? null : parseTraceParent(traceparent)
  return parent ? { ...parent, isRemote: true } : undefined
}

export function traceparentOf(span: Span): string {
  const { traceId, spanId } = span.spanContext()
  return `00-${traceId}-${spanId}-01`
}
