/**
 * Two primaries on one database and one bucket, behind HAProxy as deploy/proxy/haproxy-primaries.cfg sets it up. The active one is killed, or
 * paused, while packages are published as npm does it: with a few attempts for each request.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it, type TestContext } from 'node:test'
import { request } from 'undici'
import { packageRoot } from '../../deploy/root.js'
import { startNode } from '../../node/main.js'
import { readLog } from '../../primary/database/log/entries.js'
import { decodeChange } from '../../protocol/contract/log/entry.js'
import type { PrimarySettings, RunningPart } from '../../protocol/process/settings.js'
import { missing, program } from '../clients/client.js'
import { nodeAt, primaryAt, signIn, until, untilDespiteErrors } from '../support/fleet.js'
import { heard } from '../support/heard.js'
import { packed, publishDocument } from '../support/npm-package.js'
import { installing, pluginSource } from '../support/plugin.js'
import { freePort } from '../support/ports.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { Part } from '../support/processes.js'
import { S3Service, s3Missing } from '../support/s3-service.js'

const SECRET = 'the secret that all primaries of the tests are given'
const WRITERS = 8
const ACKNOWLEDGED = 2 * WRITERS
const haproxy = program('haproxy')

interface Published {
  name: string
  version: string
  integrity: string
  /** Statuses of all attempts; 0: there was no reply. */
  statuses: number[]
}

describe('several primaries', { skip: s3Missing.skip || missing(haproxy).skip }, () => {
  let dir: string
  let database: TestDatabase
  let bucket: S3Service
  let balancer: ChildProcess
  let url: string
  let admin: string
  let primaries: readonly [Part, Part]
  let node: Part
  let tunnelled: RunningPart | undefined
  const published: Published[] = []

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-several-'))
    database = await testDatabase()
    bucket = await S3Service.start()
    const [port, fleetPort] = [await freePort(), await freePort()]
    url = `http://127.0.0.1:${port}`
    const shared: Partial<PrimarySettings> = {
      publicUrls: [url],
      trustedProxies: ['127.0.0.1'],
      fleetUrl: `127.0.0.1:${fleetPort}`,
      several: { secret: SECRET, address: undefined },
      storage: { place: bucket.url('several'), allow: ['127.0.0.1'], cacheBytes: 1024 ** 3, redirects: false },
      logLevel: heard?.level ?? 'warn',
    }
    const settings = async (name: string) => {
      const own = await primaryAt(join(dir, name), shared)
      await mkdir(own.data, { recursive: true })
      return { ...own, databaseUrl: database.url }
    }
    primaries = [new Part('primary', await settings('one')), new Part('primary', await settings('two'))]
    // Both are new, and have to agree on keys and a bucket.
    await Promise.all(primaries.map((primary) => primary.start()))
    balancer = await startBalancer({ port, fleetPort })
    await untilDespiteErrors(async () => (await fetch(`${url}/ready`)).status === 200)
    admin = await signIn(url)
    await api('POST', '/api/v1/repositories', { key: 'load', name: 'load', format: 'npm', is_public: true })
    const { join_token } = (await api('POST', '/api/v1/edge-nodes', { name: 'node-1' })) as { join_token: string }
    node = new Part('node', { ...(await nodeAt(dir, 0, join_token)), logLevel: heard?.level ?? 'error' })
    await mkdir(node.settings.data, { recursive: true })
    await node.start()
    // The balancer sends the requests of each tunnel to both primaries in turn.
    const other = (await api('POST', '/api/v1/edge-nodes', { name: 'node-2' })) as { join_token: string }
    const connection = { kind: 'tunnel', tunnelUrl: url } as const
    tunnelled = await startNode({ ...(await nodeAt(dir, 1, other.join_token)), connection }, { version: '0.0.0-test' })
  })

  after(async () => {
    await tunnelled?.close()
    for (const part of [node, ...(primaries ?? [])]) {
      // A test that failed may have left a part paused.
      if (part && part.exit === undefined) process.kill(part.pid, 'SIGCONT')
      await part?.kill('SIGTERM')
    }
    balancer?.kill()
    await bucket?.close()
    await database?.close()
    await rm(dir, { recursive: true, force: true })
  })

  it('one of two primaries is active, and both serve the same registry', async () => {
    const [active, standby] = await roles()
    assert.equal((await health(active)).fleet, (await health(standby)).fleet)
    for (const primary of primaries)
      await untilDespiteErrors(async () => (await fetch(`${primary.url}/ready`)).status === 200)
  })

  it('a token that is revoked through one primary is refused by the other at once', async () => {
    for (const [one, other] of [primaries, [...primaries].reverse()] as [Part, Part][]) {
      const made = (await api('POST', '/api/v1/auth/tokens', { name: 'short', scopes: ['*'] })) as Record<
        string,
        string
      >
      const headers = { authorization: `Bearer ${made.token ?? made.value}` }
      const status = async (part: Part) => (await fetch(`${part.url}/api/v1/auth/me`, { headers })).status
      assert.deepEqual([await status(one), await status(other)], [200, 200])
      const removed = await fetch(`${one.url}/api/v1/auth/tokens/${made.id}`, {
        method: 'DELETE',
        headers: { authorization: admin },
      })
      assert.ok(removed.ok, `${removed.status}`)
      assert.deepEqual([await status(other), await status(one)], [401, 401])
    }
  })

  it('a standby answers like the active primary: ranges, conditions, compression, errors and pages', async () => {
    const [active, standby] = await roles()
    const { name, version } = await publish(url, 'compared', '1.0.0')
    const packument = `/repository/load/${name}`
    const tarball = `${packument}/-/${name}-${version}.tgz`
    const { headers } = await request(active.url + packument)
    const asked: [path: string, headers?: Record<string, string>, method?: 'GET' | 'HEAD' | 'DELETE'][] = [
      ['/docs/clients/npm'],
      [packument],
      [packument, { 'accept-encoding': 'gzip' }],
      [packument, { 'if-none-match': String(headers.etag) }],
      [packument, {}, 'HEAD'],
      [tarball],
      [tarball, {}, 'HEAD'],
      [tarball, { range: 'bytes=5-20' }],
      [tarball, { range: 'bytes=999999-' }],
      [tarball, { range: 'bytes=5-20', 'if-range': '"other"' }],
      ['/repository/load/absent'],
      ['/repository/load/-/ping?ä=1'],
      ['/api/v1/openapi.json'],
      ['/api/v1/users', { authorization: 'Bearer wrong' }],
      ['/api/v1/repositories/absent', { authorization: admin }, 'DELETE'],
      ['/admin/'],
      ['/admin/login'],
      ['/v2/'],
    ]
    for (const [path, sent = {}, method = 'GET'] of asked) {
      const [one, other] = await Promise.all([active, standby].map((part) => seen(part.url + path, method, sent)))
      assert.deepEqual(other, one, `${method} ${path} ${JSON.stringify(sent)}`)
    }
  })

  it('when the active primary is killed under load, each publish is stored once, and clients see only errors that they can retry', async (t) => {
    const [active, standby] = await roles()
    await publishAcross(t, () => active.kill('SIGKILL'))
    await becomes(standby, 'active')
    await check()
    await active.start()
  })

  it('a validator that was installed at one primary decides at the next one', async () => {
    const [active, standby] = await roles()
    const source = pluginSource({ name: 'gate' }, `export const validate = () => ({ refuse: 'Not today' })`)
    await api('POST', '/api/v1/plugins', installing(source))
    await active.kill('SIGTERM')
    await becomes(standby, 'active')
    const body = JSON.stringify(publishDocument({ name: 'checked', version: '1.0.0' }))
    const headers = { authorization: admin, 'content-type': 'application/json' }
    const reply = await fetch(`${standby.url}/repository/load/checked`, { method: 'PUT', headers, body })
    assert.match(await reply.text(), /Not today/)
    assert.ok((await fetch(`${standby.url}/api/v1/plugins/gate`, { method: 'DELETE', headers })).ok)
    await active.start()
  })

  it('when the active primary is paused, a standby takes over, and the old one can write nothing after it resumes', async (t) => {
    const [active, standby] = await roles()
    let late: Promise<Published> | undefined
    await publishAcross(t, async () => {
      process.kill(active.pid, 'SIGSTOP')
      // These bytes wait at the paused process.
      late = publish(active.url, 'late', '1.0.0')
    })
    await becomes(standby, 'active')
    process.kill(active.pid, 'SIGCONT')
    const { statuses } = (await late) ?? { statuses: [] }
    t.diagnostic(`a request that waited at the paused primary got ${statuses}`)
    await becomes(active, 'standby')
    await check()
  })

  it('a node in a tunnel follows whichever primary is active', async () => {
    const at = tunnelled?.url ?? ''
    const one = await publish(url, 'to-the-tunnel', '1.0.0')
    await untilDespiteErrors(async () => (await integrityAt(at, one)) === one.integrity)
    await publish(at, 'through-the-tunnel', '1.0.0')
  })

  it('a node follows whichever primary is active', async () => {
    const [active] = await roles()
    const { number } = await health(active)
    await untilDespiteErrors(async () => Number((await health(node)).number) >= Number(number))
    const last = published.at(-1)
    assert.ok(last)
    assert.equal(await integrityAt(node.url, last), last.integrity)
    await publish(node.url, 'through-the-node', '1.0.0')
    await check()
  })

  it('a standby takes over at once when the active primary is stopped', async (t) => {
    const [active, standby] = await roles()
    await publishAcross(t, () => active.kill('SIGTERM'))
    await becomes(standby, 'active')
    await check()
    await active.start()
  })

  const api = async (method: string, path: string, body?: unknown): Promise<unknown> => {
    const reply = await fetch(url + path, {
      method,
      headers: { authorization: admin, 'content-type': 'application/json' },
      body: JSON.stringify(body),
    })
    assert.ok(reply.ok, `${method} ${path}: ${reply.status}`)
    return reply.json()
  }

  /** On a very busy machine, the roles may change at any time. */
  const roles = async (): Promise<[active: Part, standby: Part]> => {
    const [one, two] = primaries
    let active: Part | undefined
    await untilDespiteErrors(async () => {
      const found = await Promise.all([one, two].map(async (part) => (await health(part)).role))
      active = found[0] === 'active' ? one : two
      return found.includes('active') && found.includes('standby')
    })
    return active === one ? [one, two] : [two, one]
  }

  const becomes = (part: Part, role: 'active' | 'standby'): Promise<void> =>
    untilDespiteErrors(async () => (await health(part)).role === role)

  /** Publishes without a pause. Calls `fault` in the middle, and returns when there is enough after it. */
  const publishAcross = async (t: TestContext, fault: () => unknown): Promise<void> => {
    const series = published.length
    let [count, faultAtMs, backMs] = [0, Number.POSITIVE_INFINITY, 0]
    let done = 0
    const write = async (writer: number): Promise<void> => {
      for (let version = 1; done < ACKNOWLEDGED; version++) {
        const startedAtMs = performance.now()
        await publish(url, `series-${series}-${writer}`, `${version}.0.0`)
        count++
        if (startedAtMs < faultAtMs) continue
        backMs ||= performance.now() - faultAtMs
        done++
      }
    }
    const writers = Array.from({ length: WRITERS }, (_, writer) => write(writer))
    await until(async () => count >= ACKNOWLEDGED)
    faultAtMs = performance.now()
    await fault()
    await Promise.all(writers)
    const failures = published.slice(series).flatMap(({ statuses }) => statuses.filter((status) => status !== 201))
    t.diagnostic(
      `published again after ${Math.round(backMs)} ms; ${failures.length} attempts of ${count} failed: ${[...new Set(failures)]}`,
    )
    assert.deepEqual(
      failures.filter((status) => status !== 0 && status < 500 && status !== 200),
      [],
    )
  }

  /** Repeats a request like npm does: when there is no reply, or one that says that the server is at fault. */
  const publish = async (to: string, name: string, version: string): Promise<Published> => {
    const manifest = { name, version }
    const tarball = packed(manifest)
    const document = publishDocument(manifest, { tarball })
    const integrity = `sha512-${createHash('sha512').update(tarball).digest('base64')}`
    const statuses: number[] = []
    const one = { name, version, integrity, statuses }
    published.push(one)
    await untilDespiteErrors(async () => {
      const reply = await fetch(`${to}/repository/load/${name}`, {
        method: 'PUT',
        headers: { authorization: admin, 'content-type': 'application/json' },
        body: JSON.stringify(document),
      }).catch(() => undefined)
      await reply?.arrayBuffer().catch(() => undefined)
      statuses.push(reply?.status ?? 0)
      return reply?.ok === true
    })
    return one
  }

  const integrityAt = async (at: string, { name, version }: Published): Promise<string | undefined> => {
    const reply = await fetch(`${at}/repository/load/${name}`)
    const { versions } = (await reply.json()) as { versions: Record<string, { dist: { integrity: string } }> }
    return versions[version]?.dist.integrity
  }

  /** Everything that was acknowledged is listed with its bytes, and is in the log once. */
  const check = async (): Promise<void> => {
    for (const one of published) assert.equal(await integrityAt(url, one), one.integrity, `${one.name}@${one.version}`)
    const entries = await readLog(database.pool, 0, 1_000_000)
    const changes = entries.flatMap(({ item }) => ('body' in item ? [decodeChange(item.body)] : []))
    const names = changes.flatMap((change) =>
      change.kind === 'publish' ? [`${change.manifest.package}@${change.manifest.version}`] : [],
    )
    assert.deepEqual(names.sort(), published.map(({ name, version }) => `${name}@${version}`).sort())
  }

  /** HAProxy with the documented configuration, on other ports and without a certificate. */
  const startBalancer = async ({ port, fleetPort }: { port: number; fleetPort: number }): Promise<ChildProcess> => {
    const given = await readFile(join(packageRoot(), 'deploy', 'proxy', 'haproxy-primaries.cfg'), 'utf8')
    const [one, two] = primaries.map(({ settings }) => settings as PrimarySettings)
    const config = given
      .replace('bind :443 ssl crt /etc/ssl/registry.pem', `bind 127.0.0.1:${port}`)
      .replace('X-Forwarded-Proto https', 'X-Forwarded-Proto http')
      .replace('bind :9080', `bind 127.0.0.1:${fleetPort}`)
      .replace('10.0.0.1:8080', `127.0.0.1:${one?.port}`)
      .replace('10.0.0.2:8080', `127.0.0.1:${two?.port}`)
      .replace('10.0.0.1:9080', `127.0.0.1:${one?.fleetPort}`)
      .replace('10.0.0.2:9080', `127.0.0.1:${two?.fleetPort}`)
    await writeFile(join(dir, 'haproxy.cfg'), config)
    const [command = '', ...args] = haproxy.command ?? []
    const started = spawn(command, [...args, '-db', '-f', join(dir, 'haproxy.cfg')], { stdio: 'ignore' })
    await once(started, 'spawn')
    return started
  }
})

async function seen(url: string, method: 'GET' | 'HEAD' | 'DELETE', sent: Record<string, string>): Promise<unknown> {
  const { statusCode, headers, body } = await request(url, { method, headers: { 'x-request-id': 'compared', ...sent } })
  const { date, ...kept } = headers
  // A HEAD reads no bytes, so it knows their source only if it repeats the reply to a GET.
  if (method === 'HEAD') delete kept['x-cairn-source']
  return { statusCode, headers: kept, body: Buffer.from(await body.arrayBuffer()).toString('latin1') }
}

async function health(part: Part): Promise<Record<string, unknown>> {
  return (await (await fetch(`${part.url}/health`)).json()) as Record<string, unknown>
}
