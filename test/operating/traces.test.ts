/** Traces through a fleet of real processes: a primary with Postgres, a bucket and an upstream, and two nodes. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { missing } from '../clients/client.js'
import { until } from '../support/fleet.js'
import { type Part, type ProcessFleet, processFleet } from '../support/processes.js'
import { S3Service, s3Missing } from '../support/s3-service.js'
import { newDatabase } from '../support/shared-postgres.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, status } from '../support/upstream.js'
import { jsonCollector, OTELCOL, type ReceivedSpan, realCollector, spansOf, type TestCollector } from './collectors.js'

const CALLER = 'b7ad6b7169203331'
const FILES = '/repository/files'

describe('traces', () => {
  let collector: Awaited<ReturnType<typeof jsonCollector>>
  let upstream: ScriptedUpstream
  let s3: S3Service | undefined
  let fleet: ProcessFleet
  let [first, second]: Part[] = []

  before(async () => {
    collector = await jsonCollector()
    upstream = await scriptedUpstream(bytes(randomBytes(1000)))
    s3 = s3Missing.skip ? undefined : await S3Service.start()
    Object.assign(process.env, {
      OTEL_EXPORTER_OTLP_ENDPOINT: collector.url,
      OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
      OTEL_EXPORTER_OTLP_HEADERS: 'x-tenant=builds',
      OTEL_RESOURCE_ATTRIBUTES: 'deployment.environment.name=test',
      OTEL_TRACES_SAMPLER: 'parentbased_always_off',
      OTEL_BSP_SCHEDULE_DELAY: '20',
    })
    // Without a cache, every read asks the bucket.
    const storage = { place: s3?.url('traces'), allow: ['127.0.0.1'], cacheBytes: 1, redirects: false }
    fleet = await processFleet({
      nodes: 2,
      primary: { databaseUrl: await newDatabase(), upstreamAllow: ['127.0.0.1'], storage },
    })
    ;[first, second] = fleet.nodes
    const common = { format: 'generic', is_public: true }
    await fleet.api('POST', '/api/v1/repositories', { ...common, key: 'files', repo_type: 'local' })
    await fleet.api('POST', '/api/v1/repositories', {
      ...common,
      key: 'far',
      repo_type: 'remote',
      upstream_url: upstream.url,
    })
    for (const node of fleet.nodes) await until(async () => (await fetch(`${node.url}/api/v1/repositories/far`)).ok)
    await meshed()
  })
  after(async () => {
    // The processes of later test files would inherit the variables.
    for (const name of Object.keys(process.env)) if (name.startsWith('OTEL_')) delete process.env[name]
    for (const running of [fleet, s3, upstream, collector]) await running?.close().catch(() => undefined)
  })

  async function meshed(): Promise<void> {
    for (const { url } of fleet.nodes)
      await until(async () => ((await (await fetch(`${url}/health`)).json()) as { peers: number }).peers === 1)
  }

  /** Sends a request, by default in a new trace. Returns the id of the trace. */
  async function ask(
    url: string,
    init: RequestInit = {},
    flags = '01',
    traceId = randomBytes(16).toString('hex'),
  ): Promise<string> {
    const headers = { authorization: fleet.admin, traceparent: `00-${traceId}-${CALLER}-${flags}` }
    await (await fetch(url, { ...init, headers })).arrayBuffer()
    return traceId
  }

  /** Waits for a span whose way from the client matches, such as `node-1: GET > node-1: GET primary`. */
  async function reached(traceId: string, way: RegExp, at: TestCollector = collector): Promise<ReceivedSpan> {
    let [spans, ways]: [ReceivedSpan[], string[]] = [[], []]
    const wayTo = ({ name, parentSpanId, attributes }: ReceivedSpan): string => {
      const part = attributes['service.name'] === 'cairn-node' ? attributes['service.instance.id'] : 'primary'
      const parent = spans.find(({ spanId }) => spanId === parentSpanId)
      return `${parentSpanId === CALLER ? '' : `${parent ? wayTo(parent) : '?'} > `}${part}: ${name}`
    }
    const isThere = async () => {
      spans = (await spansOf(at)).filter((span) => span.traceId === traceId)
      ways = spans.map(wayTo)
      return ways.some((one) => way.test(one))
    }
    await until(isThere, 60_000).catch(() => assert.fail(`no ${way} among\n${ways.join('\n')}`))
    return spans[ways.findIndex((one) => way.test(one))] ?? assert.fail()
  }

  async function publish(name: string, size: number): Promise<string> {
    const traceId = await ask(`${fleet.primary.url}${FILES}/${name}`, { method: 'PUT', body: randomBytes(size) })
    const { number } = (await (await fetch(`${fleet.primary.url}/health`)).json()) as { number: number }
    for (const { url } of fleet.nodes)
      await until(async () => ((await (await fetch(`${url}/health`)).json()) as { number: number }).number >= number)
    return traceId
  }

  it('follows a publish from a node to the primary and its database', async () => {
    const traceId = await ask(`${first?.url}${FILES}/a/1/a.bin`, { method: 'PUT', body: 'a' })
    const { attributes } = await reached(traceId, /^node-1: PUT$/)
    assert.equal(attributes['url.path'], `${FILES}/a/1/a.bin`)
    assert.equal(attributes['http.response.status_code'], '201')
    assert.equal(attributes['deployment.environment.name'], 'test')
    assert.equal(collector.asked[0]?.headers['x-tenant'], 'builds')
    const query = await reached(traceId, /^node-1: PUT > node-1: PUT primary > primary: PUT > primary: [a-z]/)
    assert.equal(query.attributes['db.system.name'], 'postgresql')
  })

  it('shows writes to the bucket, and reads that begin only with the body of the reply', s3Missing, async () => {
    await reached(await publish('b/1/b.bin', 300_000), /^primary: PUT > primary: S3 PutObject$/)
    await reached(await ask(`${fleet.primary.url}${FILES}/b/1/b.bin`), /^primary: GET > primary: S3 GetObject$/)
  })

  it('follows a download from a node to the peer that has the file', async () => {
    await publish('c/1/c.bin', 1_500_000)
    // One of the nodes is the home of the file, and fetches it from the primary for both.
    const traceId = await ask(`${first?.url}${FILES}/c/1/c.bin`)
    await ask(`${second?.url}${FILES}/c/1/c.bin`, {}, '01', traceId)
    await reached(traceId, /^node-\d: GET > .*GET primary > primary: GET$/)
    await reached(traceId, /^(node-\d): GET > \1: peer \w+ > (?!\1)node-\d: peer \w+$/)
  })

  it('follows a download to the upstream, which is told the trace if it is in the house', async () => {
    const traceId = await ask(`${first?.url}/repository/far/d.bin`)
    const call = await reached(traceId, /^node-1: GET > node-1: \w+ primary > primary: \w+ > primary: GET 127.0.0.1$/)
    assert.equal(upstream.asked.at(-1)?.headers.traceparent, `00-${traceId}-${call.spanId}-01`)
  })

  it('marks the calls that fail', async () => {
    upstream.answer('/broken.bin', status(503))
    const traceId = await ask(`${fleet.primary.url}/repository/far/broken.bin`)
    for (const way of [/^primary: GET$/, /GET 127.0.0.1$/]) assert.ok((await reached(traceId, way)).isFailed)
  })

  it('traces replies from memory, and nothing that was not sampled', async () => {
    const url = `${second?.url}${FILES}/a/1/a.bin`
    // A file counts as cached once it is on the disk, which can be after its first readers have got it.
    await until(async () => {
      const reply = await fetch(url)
      await reply.arrayBuffer()
      return reply.headers.get('x-cairn-source') === 'cache'
    })
    const unsampled = [await ask(url, {}, '00'), await ask(url, {}, '00'), await ask(url, {}, 'zz')]
    assert.equal((await reached(await ask(url), /^node-2: GET$/)).attributes['cairn.source'], 'cache')
    const spans = await spansOf(collector)
    assert.ok(!spans.some(({ traceId, parentSpanId }) => unsampled.includes(traceId) || !parentSpanId))
  })

  it('keeps tokens, queries and the parameters of SQL out of spans', async () => {
    const token = fleet.admin.replace('Bearer ', '')
    await reached(await ask(`${first?.url}${FILES}/-/user/token/${token}?key=planted-in-a-query`), /^node-1: GET$/)
    const traceId = await ask(`${fleet.primary.url}/api/v1/jobs?kind=planted-in-sql`)
    await reached(traceId, /^primary: GET > primary: select job$/)
    assert.doesNotMatch(await collector.received(), new RegExp(`planted|${token}`))
  })

  it('sends protobuf that the real collector understands', missing(OTELCOL), async () => {
    const real = await realCollector(fleet.dir)
    try {
      await restart(first, { OTEL_EXPORTER_OTLP_ENDPOINT: real.url, OTEL_EXPORTER_OTLP_PROTOCOL: '' })
      const traceId = await ask(`${first?.url}${FILES}/e/1/e.bin`, { method: 'PUT', body: 'e' })
      const { attributes } = await reached(traceId, /^node-1: PUT > node-1: PUT primary$/, real)
      assert.equal(attributes['http.response.status_code'], '201')
    } finally {
      await real.close()
    }
  })

  it('runs without traces if the variables cannot be used, and still answers traced peers', async () => {
    await restart(first, { OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' })
    assert.match(first?.output ?? '', /must be http\/protobuf or http\/json.*no traces are sent/)
    await meshed()
    await publish('f/1/f.bin', 1_500_000)
    // Whichever node is the home of the file, the traced one gets or gives it.
    await ask(`${first?.url}${FILES}/f/1/f.bin`)
    const { attributes } = await reached(await ask(`${second?.url}${FILES}/f/1/f.bin`), /^node-2: GET$/)
    assert.equal(attributes['http.response.body.size'], '1500000')
  })

  it('answers requests and stops cleanly while the collector hangs', async () => {
    collector.fallSilent()
    const before = collector.count('/v1/traces')
    await ask(`${second?.url}${FILES}/a/1/a.bin`)
    await collector.askedFor('/v1/traces', before + 1)
    const traceparent = `00-${'1'.repeat(32)}-${CALLER}-01`
    assert.equal(await (await fetch(`${second?.url}${FILES}/a/1/a.bin`, { headers: { traceparent } })).text(), 'a')
    await second?.kill('SIGTERM')
    assert.equal(second?.exit, '0')
  })
})

async function restart(part: Part | undefined, variables: Record<string, string>): Promise<void> {
  Object.assign(process.env, variables)
  await part?.kill('SIGTERM')
  await part?.start()
}
