/** Which requests are traced, and what spans and other hosts are told. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { guard, isInHouse } from '../../primary/network/guard.js'
import { wantsTraces } from '../../protocol/process/observe/traces/open.js'
import { summaryOf } from '../../protocol/process/observe/traces/postgres.js'
import { Sampler } from '../../protocol/process/observe/traces/sampler.js'
import { parentIn } from '../../protocol/process/observe/traces/spans.js'

/** The example in W3C Trace Context. */
const SAMPLED = parentIn('00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01')
const UNSAMPLED = parentIn('00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00')

function sampler(name: string, ratio: string, random: number, nowMs = () => 0): Sampler {
  return new Sampler({ OTEL_TRACES_SAMPLER: name, OTEL_TRACES_SAMPLER_ARG: ratio }, () => random, nowMs)
}

it('traces are off unless a collector is named', () => {
  const on = { OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'http://collector.example/v1/traces' }
  assert.ok(wantsTraces(on) && wantsTraces({ OTEL_TRACES_EXPORTER: 'otlp' }))
  assert.ok(!wantsTraces({ OTEL_SERVICE_NAME: 'registry', OTEL_EXPORTER_OTLP_ENDPOINT: '' }))
  assert.ok(!wantsTraces({ ...on, OTEL_SDK_DISABLED: 'TRUE' }) && !wantsTraces({ ...on, OTEL_TRACES_EXPORTER: 'none' }))
})

it('the ratio decides about requests without a parent', () => {
  assert.ok(sampler('parentbased_traceidratio', '0.01', 0.009).takes(undefined, 'clients'))
  assert.ok(!sampler('parentbased_traceidratio', '0.01', 0.011).takes(undefined, 'clients'))
  assert.ok(sampler('', '', 0.999).takes(undefined, 'clients'))
})

it('a sampler that is not parent-based obeys nodes, but not clients', () => {
  assert.ok(!sampler('traceidratio', '0.01', 0.5).takes(SAMPLED, 'clients'))
  assert.ok(sampler('traceidratio', '0.01', 0.5).takes(SAMPLED, 'nodes'))
  assert.ok(!sampler('parentbased_always_on', '', 0.5).takes(UNSAMPLED, 'clients'))
})

it('callers can force only 2,000 traces at once and 100 in each further second', () => {
  let nowMs = 0
  const limited = sampler('parentbased_traceidratio', '0.01', 0.5, () => nowMs)
  const taken = () => Array.from({ length: 5000 }).filter(() => limited.takes(SAMPLED, 'clients')).length
  assert.equal(taken(), 2000)
  nowMs += 1000
  assert.equal(taken(), 100)
})

it('an unknown sampler or ratio is refused', () => {
  assert.throws(() => sampler('xray', '', 0), /OTEL_TRACES_SAMPLER must be/)
  for (const ratio of ['1%', '2', '-1']) assert.throws(() => sampler('traceidratio', ratio, 0), /from 0 to 1/)
})

it('only private addresses and hosts that are allowed by name count as in the house', () => {
  const allowed = guard(['*.corp.example', '10.0.0.0/8'])
  const hosts = ['repo.corp.example', '10.1.2.3', '[::1]', 'registry.example']
  assert.deepEqual(
    hosts.map((host) => isInHouse(allowed, host)),
    [true, true, true, false],
  )
})

it('the name of a query has nothing from its literals', () => {
  assert.equal(summaryOf("select 'from secret' from users"), 'select')
  assert.equal(summaryOf({ text: "update job set error = 'secret'" }), 'update job')
  assert.equal(summaryOf({ name: 'traffic_flush', text: 'insert into traffic' }), 'traffic_flush')
})
