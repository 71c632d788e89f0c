/** Two receivers of traces: the real OpenTelemetry Collector, and a server in the test that takes OTLP as JSON. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { built } from '../clients/client.js'
import { untilDespiteErrors } from '../support/fleet.js'
import { freePort } from '../support/ports.js'
import { hang, scriptedUpstream } from '../support/upstream.js'

export const OTELCOL = built('otelcol')

export interface ReceivedSpan {
  traceId: string
  spanId: string
  parentSpanId?: string
  name: string
  isFailed: boolean
  /** Its own and those of its process. */
  attributes: Record<string, string>
}

export interface TestCollector {
  url: string
  /** Everything that has arrived, as one JSON document per line. */
  received(): Promise<string>
  close(): Promise<void>
}

type OtlpAttributes = { key: string; value: Record<string, unknown> }[]
type OtlpSpan = Omit<ReceivedSpan, 'attributes'> & { attributes?: OtlpAttributes; status?: { code?: number } }
interface OtlpTraces {
  resourceSpans: { resource: { attributes: OtlpAttributes }; scopeSpans: { spans: OtlpSpan[] }[] }[]
}

export async function spansOf(collector: TestCollector): Promise<ReceivedSpan[]> {
  const documents = (await collector.received()).split('\n').slice(0, -1)
  const plain = (all: OtlpAttributes) => all.map(({ key, value }) => [key, String(Object.values(value)[0])])
  return documents
    .flatMap((line) => (JSON.parse(line) as OtlpTraces).resourceSpans)
    .flatMap(({ resource, scopeSpans }) =>
      scopeSpans
        .flatMap(({ spans }) => spans)
        .map((span) => ({
          ...span,
          isFailed: span.status?.code === 2,
          attributes: Object.fromEntries(plain([...resource.attributes, ...(span.attributes ?? [])])),
        })),
    )
}

export async function jsonCollector() {
  let received = ''
  const server = await scriptedUpstream((request, response) => {
    void text(request).then(
      (body) => {
        received += `${body}\n`
        response.end('{}')
      },
      () => undefined,
    )
  })
  return { ...server, received: async () => received, fallSilent: () => server.answer('/v1/traces', hang) }
}

export async function realCollector(dir: string): Promise<TestCollector> {
  const [port, config, path] = [await freePort(), join(dir, 'otelcol.yaml'), join(dir, 'traces.json')]
  const settings = {
    receivers: { otlp: { protocols: { http: { endpoint: `127.0.0.1:${port}` } } } },
    exporters: { file: { path, flush_interval: '50ms' } },
    service: {
      telemetry: { metrics: { level: 'none' } },
      pipelines: { traces: { receivers: ['otlp'], exporters: ['file'] } },
    },
  }
  await writeFile(config, JSON.stringify(settings))
  const child = spawn(OTELCOL.command?.[0] ?? '', ['--config', config], { stdio: 'ignore' })
  const ended = once(child, 'exit')
  const url = `http://127.0.0.1:${port}`
  await untilDespiteErrors(async () => child.exitCode !== null || (await fetch(url)).status > 0)
  const close = async () => {
    child.kill('SIGKILL')
    await ended
  }
  return { url, received: () => readFile(path, 'utf8'), close }
}
