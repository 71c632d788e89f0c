/** The alert rules and dashboards in deploy/monitoring, compared with what a real Prometheus scrapes from a running fleet. */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { promisify } from 'node:util'
import { parse } from 'yaml'
import { packageRoot } from '../../deploy/root.js'
import { missing, program } from '../clients/client.js'
import { type TestFleet, testFleet, until, untilDespiteErrors } from '../support/fleet.js'
import { addOldBackup } from '../support/old-backup.js'
import { freePort } from '../support/ports.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'

interface AlertRule {
  alert: string
  expr: string
  annotations: { summary: string; description: string }
}

interface Dashboard {
  templating: { list: { query: string }[] }
  panels: { title: string; targets: { expr: string; legendFormat?: string }[] }[]
}

const FOLDER = join(packageRoot(), 'deploy', 'monitoring')
const read = (name: string) => readFileSync(join(FOLDER, name), 'utf8')
const rules: AlertRule[] = parse(read('alerts.yaml')).groups[0].rules
const dashboards = ['fleet', 'node', 'upstreams', 'storage'].map((name): Dashboard => JSON.parse(read(`${name}.json`)))
const targets = dashboards.flatMap(({ panels }) => panels).flatMap((panel) => panel.targets)
const METRIC = /\b(?:cairn|http|process|nodejs)_\w+/g

it('promtool accepts the alert rules, and each fires in its test', missing(program('promtool')), async () => {
  const promtool = (...args: string[]) => promisify(execFile)('promtool', args, { cwd: FOLDER })
  await promtool('check', 'rules', 'alerts.yaml')
  await promtool('test', 'rules', 'alerts.test.yaml')
  const tested = read('alerts.test.yaml')
  assert.deepEqual(
    rules.map(({ alert }) => alert).filter((name) => !tested.includes(`"${name}"`)),
    [],
  )
})

describe('a fleet that Prometheus scrapes', missing(program('prometheus')), () => {
  let [dir, url] = ['', '']
  let upstream: ScriptedUpstream
  let fleet: TestFleet
  let stop: (() => Promise<unknown>) | undefined

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-prometheus-'))
    upstream = await scriptedUpstream(bytes(Buffer.alloc(1234)))
    const backups = { place: join(dir, 'backups'), keep: { days: 1, weeks: 0, months: 0 }, alarmHours: 36 }
    // Only a backup that exists has an age.
    await addOldBackup(backups.place)
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'], backups } })
    const common = { format: 'generic', is_public: true }
    await fleet.api('POST', '/api/v1/repositories', { ...common, key: 'files', repo_type: 'local' })
    await fleet.api('POST', '/api/v1/repositories', {
      ...common,
      key: 'far',
      repo_type: 'remote',
      upstream_url: upstream.url,
    })
    const put = { method: 'PUT', headers: { authorization: fleet.admin }, body: 'a' }
    await fetch(`${fleet.primaryUrl}/repository/files/a/1/a.bin`, put)
    await until(
      async () => (await (await fetch(`${fleet.nodeUrls[0]}/repository/far/b.bin`)).arrayBuffer()).byteLength === 1234,
    )
    upstream.answer('/broken.bin', (_, reply) => reply.writeHead(503).end())
    await fetch(`${fleet.primaryUrl}/repository/far/broken.bin`)
    await startPrometheus()
  })
  after(async () => {
    await stop?.()
    for (const running of [fleet, upstream]) await running?.close().catch(() => undefined)
    await rm(dir, { recursive: true, force: true })
  })

  async function startPrometheus(): Promise<void> {
    const scrape = {
      job_name: 'registry',
      scrape_interval: '1s',
      authorization: { credentials: fleet.admin.replace('Bearer ', '') },
      static_configs: [{ targets: [fleet.primaryUrl, ...fleet.nodeUrls].map((part) => new URL(part).host) }],
    }
    await writeFile(join(dir, 'prometheus.yml'), JSON.stringify({ scrape_configs: [scrape] }))
    const address = `127.0.0.1:${await freePort()}`
    const options = ['--config.file=prometheus.yml', '--storage.tsdb.path=series', `--web.listen-address=${address}`]
    const child = spawn('prometheus', options, { cwd: dir, stdio: 'ignore' })
    const ended = once(child, 'exit')
    stop = async () => child.kill('SIGKILL') && ended
    url = `http://${address}`
    await untilDespiteErrors(async () => (await evaluate('count_over_time(cairn_info[1h]) > 1')).length === 2)
  }

  /** Fills in Grafana's variables. Returns the labels of the resulting series. */
  async function evaluate(expression: string): Promise<Record<string, string>[]> {
    const node = new URL(fleet.nodeUrls[0] ?? '').host
    const query = expression.replace(/\$__(rate_interval|range)/g, '1h').replaceAll('$node', node)
    const reply = await fetch(`${url}/api/v1/query?${new URLSearchParams({ query })}`)
    const { data, error } = (await reply.json()) as {
      data?: { result: { metric: Record<string, string> }[] }
      error?: string
    }
    return data?.result.map(({ metric }) => metric) ?? assert.fail(`${query}: ${error}`)
  }

  it('a running fleet exports every metric, label and value that rules and dashboards select', async () => {
    const variables = dashboards.flatMap(({ templating }) => templating.list.map(({ query }) => query))
    const all = [...variables, ...[...rules, ...targets].map(({ expr }) => expr)].join('\n')
    for (const selector of new Set(all.match(new RegExp(`${METRIC.source}(?:\\{[^}]*\\})?`, 'g'))))
      assert.notDeepEqual(await evaluate(`last_over_time(${selector}[1h])`), [], selector)
  })

  it('a running fleet exports every label that rules and dashboards group or join by', async () => {
    for (const { expr } of [...rules, ...targets]) {
      // A scrape that takes more than a second fails, and hides all series of its target from a query of the present.
      const series = await evaluate(`last_over_time({__name__=~"${expr.match(METRIC)?.join('|')}"}[1h])`)
      const lists = [...expr.matchAll(/\b(?:by|on|ignoring|group_left) \(([^)]*)\)/g)]
      for (const label of lists.flatMap(([, list = '']) => list.split(', ')))
        assert.ok(
          series.some((labels) => label in labels),
          `${label} in ${expr}`,
        )
    }
  })

  it('gives every panel data, with the labels of its legend', async () => {
    for (const { expr, legendFormat = '' } of targets) {
      // A scrape may fail on a busy machine.
      let series: Record<string, string>[] = []
      await untilDespiteErrors(async () => {
        series = await evaluate(expr)
        return series.length > 0
      }).catch(() => assert.fail(expr))
      for (const [, label = ''] of legendFormat.matchAll(/\{\{(\w+)\}\}/g))
        assert.ok(series[0]?.[label], `${label} of ${expr}`)
    }
  })

  it('Prometheus can evaluate every rule', async () => {
    for (const { expr } of rules) await evaluate(expr)
  })

  it('tells the hosts of upstreams to auditors only', async () => {
    const scraped = async (authorization: string) =>
      (await fetch(`${fleet.primaryUrl}/metrics`, { headers: { authorization } })).text()
    assert.ok((await scraped(fleet.admin)).includes(`host="${new URL(upstream.url).origin}"`))
    for (const authorization of ['Basic b2Y6cHJveHk=', `Bearer cairn_${'A'.repeat(43)}`]) {
      const text = await scraped(authorization)
      assert.match(text, /^cairn_upstream_received_bytes_total\{part="primary"\} 1234$/m)
      assert.doesNotMatch(text, /host=/)
    }
  })
})
