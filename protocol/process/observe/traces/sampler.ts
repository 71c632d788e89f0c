/**
 * Decides which requests are traced, as OTEL_TRACES_SAMPLER and OTEL_TRACES_SAMPLER_ARG say. It replaces the samplers of OpenTelemetry's
 * SDK, which need a new trace id for every request, traced or not. This one needs only a random number.
 *
 * Anybody can send a `traceparent` that asks for a trace, also through a node. A token bucket therefore limits how many traces all callers
 * together can ask for. When it is empty, the operator's ratio applies.
 */
import { type SpanContext, TraceFlags } from '@opentelemetry/api'
import { RegistryError } from '../../../runtime/errors.js'
import type { TraceEnvironment } from '../tracing.js'

const TOKENS_PER_SECOND = 100
/** One install in a traced CI job makes this many requests at once. */
const MAX_TOKENS = 2_000
const PARENT_BASED = 'parentbased_'

export class Sampler {
  /** The share of requests that are traced where no caller decides, from 0 to 1. */
  readonly ratio: number
  readonly #obeysClients: boolean
  readonly #random: () => number
  readonly #nowMs: () => number
  #tokens = MAX_TOKENS
  #refilledAtMs: number

  /** Throws `invalid` for an unknown sampler, or a ratio outside of 0 to 1. */
  constructor(environment: TraceEnvironment, random: () => number, nowMs: () => number) {
    const name = environment.OTEL_TRACES_SAMPLER || 'parentbased_always_on'
    this.#obeysClients = name.startsWith(PARENT_BASED)
    this.ratio = ratioOf(name.replace(PARENT_BASED, ''), environment.OTEL_TRACES_SAMPLER_ARG)
    this.#random = random
    this.#nowMs = nowMs
    this.#refilledAtMs = nowMs()
  }

  /**
   * Whether to trace a request. `parent` carries the caller's own decision. A client's decision is followed only by the `parentbased_`
   * samplers. A node's is followed by all of them, so that a trace across machines has no gaps.
   */
  takes(parent: SpanContext | undefined, callers: 'clients' | 'nodes'): boolean {
    if (parent && (this.#obeysClients || callers === 'nodes')) {
      if ((parent.traceFlags & TraceFlags.SAMPLED) === 0) return false
      if (this.#takeToken()) return true
    }
    return this.#random() < this.ratio
  }

  #takeToken(): boolean {
    const nowMs = this.#nowMs()
    const earned = (Math.max(0, nowMs - this.#refilledAtMs) * TOKENS_PER_SECOND) / 1000
    this.#tokens = Math.min(MAX_TOKENS, this.#tokens + earned)
    this.#refilledAtMs = nowMs
    if (this.#tokens < 1) return false
    this.#tokens--
    return true
  }
}

function ratioOf(sampler: string, argument: string | undefined): number {
  if (sampler === 'always_on') return 1
  if (sampler === 'always_off') return 0
  if (sampler !== 'traceidratio')
    throw new RegistryError(
      'invalid',
      'OTEL_TRACES_SAMPLER must be always_on, always_off or traceidratio, with or without parentbased_ before it',
    )
  const ratio = Number(argument || 1)
  if (ratio >= 0 && ratio <= 1) return ratio
  throw new RegistryError('invalid', 'OTEL_TRACES_SAMPLER_ARG must be a number from 0 to 1')
}
