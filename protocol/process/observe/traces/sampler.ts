/**
 * Decides which requests are traced, as OTEL_TRACES_SAMPLER and OTEL_TRACES_SAMPLER_ARG say. The SDK's samplers need a new trace id for
 * each request; this one needs a random number.
 *
 * Anybody can send a `traceparent` that asks for a trace, also through a node. So callers get a limited number of traces per second, and
 * beyond it the operator's ratio applies.
 */
import { type SpanContext, TraceFlags } from '@opentelemetry/api'
import { RegistryError } from '../../../runtime/errors.js'
import type { TraceEnvironment } from '../tracing.js'

const ASKED_PER_SECOND = 100
/** One install in a traced CI job makes this many requests at once. */
const ASKED_AT_ONCE = 2_000
const PARENT_BASED = 'parentbased_'

export class Sampler {
  readonly ratio: number
  readonly #obeysClients: boolean
  readonly #random: () => number
  readonly #nowMs: () => number
  #allowance = ASKED_AT_ONCE
  #countedMs: number

  /** Throws `invalid`. */
  constructor(environment: TraceEnvironment, random: () => number, nowMs: () => number) {
    const name = environment.OTEL_TRACES_SAMPLER || 'parentbased_always_on'
    this.#obeysClients = name.startsWith(PARENT_BASED)
    this.ratio = ratioOf(name.replace(PARENT_BASED, ''), environment.OTEL_TRACES_SAMPLER_ARG)
    this.#random = random
    this.#nowMs = nowMs
    this.#countedMs = nowMs()
  }

  /** The decision of a node counts with every sampler, so that traces stay whole. */
  takes(parent: SpanContext | undefined, callers: 'clients' | 'nodes'): boolean {
    if (parent && (this.#obeysClients || callers === 'nodes')) {
      if ((parent.traceFlags & TraceFlags.SAMPLED) === 0) return false
      if (this.#allows()) return true
    }
    return this.#random() < this.ratio
  }

  #allows(): boolean {
    const nowMs = this.#nowMs()
    const earned = (Math.max(0, nowMs - this.#countedMs) * ASKED_PER_SECOND) / 1000
    this.#allowance = Math.min(ASKED_AT_ONCE, this.#allowance + earned)
    this.#countedMs = nowMs
    if (this.#allowance < 1) return false
    this.#allowance--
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
