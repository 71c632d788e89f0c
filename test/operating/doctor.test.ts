/** `cairn doctor` at running primaries and nodes. Each fault is really caused. */
import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { doctorShape } from '../../protocol/rest/shapes/doctor.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, primaryAt, type TestFleet, testFleet, until } from '../support/fleet.js'
import { addOldBackup } from '../support/old-backup.js'
import { freePort } from '../support/ports.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { S3Service, s3Missing } from '../support/s3-service.js'
import { query, withDatabase } from '../support/shared-postgres.js'
import { loseBlob } from '../support/stored-blobs.js'
import { forbiddenUpstream, scriptedUpstream, status } from '../support/upstream.js'
import { type DoctorRun, doctor, finds } from './doctor-run.js'

function doctorAt(fleet: TestFleet, url = fleet.primaryUrl, ...args: string[]): Promise<DoctorRun> {
  const environment = { CAIRN_URL: url, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') }
  return doctor(args, { folder: fleet.dir, environment })
}

describe('the doctor of a running fleet', () => {
  let database: TestDatabase
  let fleet: TestFleet
  before(async () => {
    database = await testDatabase()
    fleet = await testFleet({
      nodes: 1,
      primary: { databaseUrl: database.url, upstreamAllow: ['127.0.0.1'], scrubRate: 1e9 },
    })
  })
  after(async () => {
    for (const running of [fleet, database]) await running?.close().catch(() => undefined)
  })

  /** On a very busy machine, the database may really be too slow for a moment. */
  async function withoutFailure(): Promise<DoctorRun> {
    let run: DoctorRun = { code: 1, findings: [] }
    await until(async () => {
      run = await doctorAt(fleet)
      return run.code === 0
    }).catch(() => assert.fail(JSON.stringify(run)))
    return run
  }

  const remote = (key: string, url: string) =>
    fleet.api('POST', '/api/v1/repositories', { key, format: 'generic', repo_type: 'remote', upstream_url: url })

  it('finds no failure in a healthy primary, and shows the same list in REST and the console', async () => {
    const run = await withoutFailure()
    for (const check of ['clock', 'bucket', 'certificates', 'ports', 'proxies', 'upstreams', 'nodes', 'consistency'])
      finds(run, check, 'ok', /./)
    finds(run, 'backups', 'warning', /No backups/)
    const { findings } = doctorShape.parse(await fleet.api('POST', '/api/v1/doctor'))
    const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const page = await session.post('/admin/doctor', { do: 'run' })
    // The free space changes all the time.
    for (const finding of findings.filter(({ check }) => check !== 'disk')) {
      assert.ok(
        run.findings.some(({ text }) => text === finding.text),
        finding.text,
      )
      assert.ok(page.text.includes(finding.text), finding.text)
    }
  })

  it('tells what the public addresses say, and ends with 4, without credentials', async () => {
    const run = await doctor(['--url', fleet.nodeUrls[0] ?? ''], { folder: fleet.dir })
    assert.equal(run.code, 4)
    finds(run, 'access', 'warning', /Only some checks/)
    finds(run, 'consistency', 'ok', /follow the signed log/)
  })

  it('does not take the list of the primary for that of an old node that forwards the request', async () => {
    const [health, list] = [
      await (await fetch(`${fleet.nodeUrls[0]}/health`)).text(),
      await fleet.api('GET', '/api/v1/doctor'),
    ]
    const old = await scriptedUpstream(({ url }, reply) =>
      reply.end(url === '/api/v1/doctor' ? JSON.stringify(list) : health),
    )
    const run = await doctorAt(fleet, old.url).finally(() => old.close())
    finds(run, 'access', 'warning', /older than the doctor/)
    assert.ok(!run.findings.some(({ check }) => check === 'database'))
  })

  it('tries upstreams, and names those that are down, refuse the credentials or are not allowed', async () => {
    const [fine, strict, forbidden] = [
      await scriptedUpstream(),
      await scriptedUpstream(status(401)),
      await forbiddenUpstream(),
    ]
    const urls = {
      fine: fine.url,
      strict: strict.url,
      banned: forbidden.url,
      down: `http://127.0.0.1:${await freePort()}/`,
    }
    try {
      for (const [key, url] of Object.entries(urls))
        await remote(key, url).catch((error) => assert.equal(key, 'banned', error))
      await fleet.api('GET', '/api/v1/doctor')
      assert.equal(fine.asked.length, 0, 'the quick checks ask no upstream')
      const run = await withoutFailure()
      finds(run, 'upstreams', 'warning', /of down fails: .*ECONNREFUSED/)
      finds(run, 'upstreams', 'warning', /of strict fails: It answered 401/)
      assert.ok(!run.findings.some(({ text }) => text.includes('of fine')) && forbidden.asked.length === 0)
      assert.equal((await doctorAt(fleet, fleet.primaryUrl, '--strict')).code, 1)
      const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
      assert.match(
        (await session.get('/admin/operations')).text,
        /href="\/browse\/down\/upstream">The upstream of down fails/,
      )
    } finally {
      for (const server of [fine, strict, forbidden]) await server.close()
      for (const key of Object.keys(urls))
        await fleet.api('DELETE', `/api/v1/repositories/${key}`).catch(() => undefined)
    }
  })

  it('notices a reverse proxy that is not trusted, and links that lead past it', async () => {
    const proxy = await scriptedUpstream((asked, reply) => {
      const headers = { ...asked.headers, 'x-forwarded-for': '192.0.2.7' }
      asked.pipe(
        request(fleet.primaryUrl + asked.url, { method: asked.method, headers }, (answer) =>
          answer.pipe(reply.writeHead(answer.statusCode ?? 502, answer.headers)),
        ),
      )
    })
    const run = await doctorAt(fleet, proxy.url).finally(() => proxy.close())
    finds(run, 'proxies', 'warning', /The proxy at 127.0.0.1 is not trusted/)
    finds(run, 'proxies', 'warning', new RegExp(`lead to ${fleet.primaryUrl}$`))
  })

  it('reports a webhook whose receiver fails', async () => {
    const receiver = await scriptedUpstream(status(500))
    try {
      await fleet.api('POST', '/api/v1/webhooks', { name: 'builds', url: receiver.url })
      await fleet.api('POST', '/api/v1/repositories', { key: 'files', format: 'generic', repo_type: 'local' })
      await until(async () => (await doctorAt(fleet)).findings.some(({ text }) => text === 'Webhook builds fails'))
      await fleet.api('DELETE', '/api/v1/webhooks/builds')
    } finally {
      await receiver.close()
    }
  })

  it('reports files that are damaged beyond repair', async () => {
    const [body, headers] = [randomBytes(100_000), { authorization: fleet.admin }]
    assert.ok((await fetch(`${fleet.primaryUrl}/repository/files/a/1/a.bin`, { method: 'PUT', headers, body })).ok)
    const [store, digest] = [join(fleet.dir, 'primary', 'store'), createHash('sha256').update(body).digest('hex')]
    await loseBlob(store, digest)
    const { id } = (await fleet.api('POST', '/api/v1/jobs', { kind: 'scrub' })) as { id: string }
    await until(async () => ((await fleet.api('GET', `/api/v1/jobs/${id}`)) as { state: string }).state === 'failed')
    const run = await doctorAt(fleet)
    finds(run, 'consistency', 'failure', /could not be repaired/)
    assert.equal(run.code, 1)
  })

  it('calls a database slow, and not dead, while its writes wait for a lock', async () => {
    const client = await database.pool.connect()
    try {
      await client.query('begin; lock table head in exclusive mode')
      await until(async () => {
        const { findings } = doctorShape.parse(await fleet.api('GET', '/api/v1/doctor'))
        return findings.some(({ state, text }) => state === 'warning' && /^The database is slow/.test(text))
      })
    } finally {
      await client.query('rollback').finally(() => client.release())
    }
  })

  it('still answers, as the metrics do, while the database is away', async () => {
    const name = (await database.pool.query('select current_database() as name')).rows[0].name
    const server = withDatabase(database.url, 'postgres')
    await query(server, `alter database ${name} allow_connections false`)
    await query(server, `select pg_terminate_backend(pid, 60000) from pg_stat_activity where datname = '${name}'`)
    try {
      finds(await doctorAt(fleet), 'database', 'failure', /database/)
      assert.match(await (await fetch(`${fleet.primaryUrl}/metrics`)).text(), /^cairn_database_up\{.*\} 0$/m)
    } finally {
      await query(server, `alter database ${name} allow_connections true`)
    }
  })

  it('tells at a node that the primary is away, and ends with 6 at the primary', async () => {
    finds(await doctorAt(fleet, fleet.nodeUrls[0]), 'disk', undefined, /The disk/)
    await fleet.stopPrimary()
    try {
      assert.equal((await doctorAt(fleet)).code, 6)
      const isCutOff = ({ findings }: DoctorRun) => findings.some(({ text }) => /primary cannot be reached/.test(text))
      await until(async () => isCutOff(await doctorAt(fleet, fleet.nodeUrls[0])))
    } finally {
      await fleet.startPrimary()
    }
  })

  it('names a node that has stopped reporting', async () => {
    await fleet.stopNode(0)
    await until(async () => {
      await database.pool.query("update node_status set at = now() - interval '10 minutes'")
      return (await doctorAt(fleet)).findings.some(({ text }) =>
        /^Node node-1 has been offline for \d+ minutes$/.test(text),
      )
    })
  })

  it('notices that the clock of the primary differs from that of the database', async (test) => {
    const now = Date.now
    test.mock.method(Date, 'now', () => now() + 300_000)
    const { findings } = doctorShape.parse(await fleet.api('GET', '/api/v1/doctor'))
    finds({ findings }, 'clock', 'warning', /the primary and the database differ by/)
  })
})

it(
  'the doctor finds a dead proxy, a wrong address for nodes, lost backups and a refusing bucket',
  s3Missing,
  async (test) => {
    const s3 = await S3Service.start()
    test.after(() => s3.close())
    const { upstreams, storage } = await primaryAt('', { databaseUrl: undefined })
    const place = join(tmpdir(), `cairn-backups-${randomBytes(8).toString('hex')}`)
    const fleet = await testFleet({
      primary: {
        fleetUrl: `127.0.0.1:${await freePort()}`,
        upstreams: { ...upstreams, proxy: `http://user:planted@127.0.0.1:${await freePort()}` },
        storage: { ...storage, place: s3.url('doctor'), allow: ['127.0.0.1'] },
        backups: { place, keep: { days: 1, weeks: 0, months: 0 }, alarmHours: 36 },
      },
    })
    try {
      await fleet.api('PATCH', '/api/v1/job-schedules/backup', { is_paused: true })
      await addOldBackup(place)
      const run = await doctorAt(fleet)
      finds(run, 'proxies', 'failure', /^The proxy 127.0.0.1:\d+ for upstreams cannot be reached \(ECONNREFUSED\)/)
      finds(run, 'ports', 'warning', /does not find itself \(ECONNREFUSED\)/)
      finds(run, 'backups', 'failure', /The newest backup is \d+ days old/)
      s3.fault = () => 'unsupported'
      finds(await doctorAt(fleet), 'bucket', 'failure', /bucket/)
    } finally {
      s3.fault = () => undefined
      await fleet.close()
      await rm(place, { recursive: true, force: true })
    }
  },
)
