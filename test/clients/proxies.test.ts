/**
 * Runs each configuration in deploy/proxy with its real program. Only ports and certificates are changed. The registry is at its own host,
 * and below a path of another host. Traefik is not in Debian, so its configuration is not tested.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { connect } from 'node:tls'
import { Agent, Client, type Dispatcher, request } from 'undici'
import { packageRoot } from '../../deploy/root.js'
import { pinned } from '../../protocol/contract/trust/pinned.js'
import { OuterPool } from '../../protocol/http/tunnel/outer-pool.js'
import { Tunnel } from '../../protocol/http/tunnel/tunnel.js'
import { parseJoinToken } from '../../protocol/registry/access/join-token.js'
import { selfSigned } from '../support/certificate.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, untilDespiteErrors } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { freePort } from '../support/ports.js'
import { missing, program } from './client.js'

interface Place {
  /** A folder for the proxy, with registry.crt, .key and .pem. */
  dir: string
  config: string
  port: number
}

/**
 * How each program is started, and what its configuration needs around it to run without a machine of its own. `repeats`: the proxy passes
 * on the reason phrase of a status line; servers written in Go replace it with the usual one.
 */
const PROXIES: Record<string, { file: string; repeats: boolean; start: (place: Place) => Promise<string[]> }> = {
  nginx: {
    file: 'nginx.conf',
    repeats: true,
    start: async ({ dir, config }) => {
      const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
        (kind) => `${kind}_temp_path ${dir}/${kind};`,
      )
      const around = `daemon off; pid ${dir}/pid; error_log stderr; worker_processes 1; events {}\n`
      await writeFile(join(dir, 'main.conf'), `${around}http { access_log off; ${folders.join(' ')}\n${config}\n}`)
      return ['-p', dir, '-c', join(dir, 'main.conf')]
    },
  },
  haproxy: {
    file: 'haproxy.cfg',
    repeats: true,
    start: async ({ dir, config }) => {
      await writeFile(join(dir, 'main.cfg'), config)
      return ['-db', '-f', join(dir, 'main.cfg')]
    },
  },
  caddy: {
    file: 'Caddyfile',
    repeats: false,
    start: async ({ dir, config, port }) => {
      const own = `admin off\nauto_https disable_redirects\nlocal_certs\nskip_install_trust\nhttps_port ${port}\ndefault_bind 127.0.0.1\nstorage file_system ${dir}`
      await writeFile(join(dir, 'main'), `{\n${own}\n}\n${config}`)
      return ['run', '--adapter', 'caddyfile', '--config', join(dir, 'main')]
    },
  },
}

describe('behind a reverse proxy', () => {
  let fleet: TestFleet
  let port: number
  let sites: [string, string]

  before(async () => {
    port = await freePort()
    sites = [`https://registry.example:${port}`, `https://tools.example:${port}/cairn`]
    fleet = await testFleet({ primary: { publicUrls: sites, trustedProxies: ['127.0.0.1'] } })
    for (const format of ['generic', 'npm', 'oci'])
      await fleet.api('POST', '/api/v1/repositories', { key: `my-${format}`, name: format, format, is_public: true })
  })
  after(() => fleet.close())

  for (const [name, { file, repeats, start }] of Object.entries(PROXIES)) {
    const client = program(name)
    describe(`${name} with deploy/proxy/${file}`, missing(client), () => {
      let dir: string
      let child: ChildProcess
      let ended: Promise<unknown>
      let said = ''
      const agent = new Agent({
        // HTTP/2 has no status line.
        allowH2: false,
        connect: {
          rejectUnauthorized: false,
          lookup: (_host, _options, found) => found(null, [{ address: '127.0.0.1', family: 4 }]),
        },
      })

      const ask = async (
        url: string,
        {
          method = 'GET',
          headers = {},
          body,
        }: { method?: Dispatcher.HttpMethod; headers?: Record<string, string>; body?: string | Buffer } = {},
      ) => {
        const reply = await request(url, {
          dispatcher: agent,
          method,
          headers,
          ...(body === undefined ? {} : { body }),
        })
        return { ...reply, status: reply.statusCode, bytes: Buffer.from(await reply.body.arrayBuffer()) }
      }

      before(async () => {
        dir = await mkdtemp(join(tmpdir(), 'cairn-proxy-'))
        await selfSigned(join(dir, 'registry.key'), join(dir, 'registry.crt'))
        const [key, certificate] = await Promise.all(
          ['key', 'crt'].map((end) => readFile(join(dir, `registry.${end}`))),
        )
        await writeFile(
          join(dir, 'registry.pem'),
          Buffer.concat([...[certificate, key].flatMap((pem) => [pem ?? Buffer.alloc(0), Buffer.from('\n')])]),
        )
        const written = await readFile(join(packageRoot(), 'deploy', 'proxy', file), 'utf8')
        const config = written
          .replaceAll('127.0.0.1:8080', new URL(fleet.primaryUrl).host)
          .replaceAll('listen 443', `listen 127.0.0.1:${port}`)
          .replaceAll('bind :443', `bind 127.0.0.1:${port}`)
          .replaceAll('/etc/ssl/', `${dir}/`)
        await mkdir(join(dir, 'home'))
        const [command = ''] = client.command ?? []
        child = spawn(command, await start({ dir, config, port }), { env: { ...process.env, HOME: join(dir, 'home') } })
        ended = new Promise((resolve) => child.once('close', resolve))
        for (const stream of [child.stdout, child.stderr]) stream?.on('data', (text) => (said += text))
        // Caddy issues the certificate of each host in the background.
        const isReady = async (site: string) => (await ask(`${site}/ready`)).status === 200
        await untilDespiteErrors(async () => (await isReady(sites[0])) && isReady(sites[1])).catch((error) => {
          throw new Error(said, { cause: error })
        })
      })
      after(async () => {
        await agent.destroy()
        child?.kill()
        await ended
        await rm(dir, { recursive: true, force: true })
      })

      for (const [index, where] of ['at a host of its own', 'below a path'].entries()) {
        const site = () => sites[index] ?? ''

        it(`${where}: transfers large files in both directions, and a refusal has its reason in the status line`, async () => {
          const headers = { authorization: fleet.admin }
          const bytes = Buffer.alloc(20_000_000, 'large')
          const url = `${site()}/repository/my-generic/docs/${name}-${index}.bin`
          assert.equal((await ask(url, { method: 'PUT', headers, body: bytes })).status, 201)
          const digest = (data: Buffer) => createHash('sha256').update(data).digest('hex')
          assert.equal(digest((await ask(url)).bytes), digest(bytes))
          const again = await ask(url, { method: 'PUT', headers, body: 'other' })
          assert.equal(again.status, 409)
          assert.equal(again.statusText === 'Conflict', !repeats, again.statusText)
        })

        it(`${where}: a tunnel leads to the port for nodes`, async (t) => {
          const made = await fleet.api('POST', '/api/v1/edge-nodes', { name: `${name}-${index}` })
          const { url, tlsPin, tunnels } = parseJoinToken((made as { join_token: string }).join_token)
          assert.deepEqual(tunnels, sites)
          const at = new URL(site())
          const pool = new OuterPool(at, async () => {
            const socket = connect({ host: '127.0.0.1', port, servername: at.hostname, rejectUnauthorized: false })
            return once(socket, 'secureConnect').then(() => socket)
          })
          const open = async (signal: AbortSignal) => new Tunnel(pool, await pool.takeFirst(signal))
          const inside = new Client(url, { connect: pinned(tlsPin, { open }) })
          t.after(() => inside.destroy().then(() => pool.close()))
          const reply = await inside.request({ method: 'GET', path: '/fleet/v1/time' })
          assert.ok(Number(reply.headers['x-cairn-time']) > 0)
        })

        it(`${where}: links in replies point to the proxy`, async () => {
          const base = `${site()}/repository/my-npm`
          const hello = `@acme/${name}-${index}`
          const put = await ask(`${base}/${hello.replace('/', '%2f')}`, {
            method: 'PUT',
            headers: { authorization: fleet.admin, 'content-type': 'application/json' },
            body: JSON.stringify(publishDocument({ name: hello, version: '1.0.0' })),
          })
          assert.equal(put.status, 201, put.bytes.toString())
          const packument = JSON.parse((await ask(`${base}/${hello.replace('/', '%2f')}`)).bytes.toString())
          const { tarball } = packument.versions['1.0.0'].dist
          assert.ok(tarball.startsWith(`${base}/`), tarball)
          assert.equal((await ask(tarball)).status, 200)
          const folder = `${site()}/repository/my-generic/docs`
          const led = await ask(folder)
          assert.equal(new URL(String(led.headers.location), folder).href, `${folder}/`)
        })

        it(`${where}: the console logs in, and its pages stay below the same URL`, async () => {
          const { pathname } = new URL(site())
          const prefix = pathname.replace(/\/$/, '')
          const form = (fields: Record<string, string>) => new URLSearchParams(fields).toString()
          const entered = await ask(`${site()}/admin/login`, {
            method: 'POST',
            headers: { 'content-type': 'application/x-www-form-urlencoded', origin: new URL(site()).origin },
            body: form({ username: 'admin', password: ADMIN_PASSWORD, next: '/admin/account' }),
          })
          assert.equal(entered.status, 303, entered.bytes.toString())
          assert.equal(entered.headers.location, `${prefix}/admin/account`)
          const [cookie = ''] = String(entered.headers['set-cookie']).split(';')
          const page = (await ask(`${site()}/admin/account`, { headers: { cookie } })).bytes.toString()
          const addresses = [...page.matchAll(/\s(?:href|src|action|hx-\w+|data-options)="(\/[^"]*)"/g)].map(
            ([, to = '']) => to,
          )
          assert.ok(addresses.length > 5, page)
          assert.deepEqual(
            addresses.filter((to) => !to.startsWith(`${prefix}/`)),
            [],
          )
          const [, styles = ''] = /rel="stylesheet" href="([^"]+)"/.exec(page) ?? []
          assert.equal((await ask(new URL(styles, site()).href)).status, 200)
        })

        it(`${where}: uploads the layer of an image through /v2/ at the root of the host`, async () => {
          const headers = { authorization: fleet.admin }
          const root = new URL(site()).origin
          const begun = await ask(`${root}/v2/my-oci/app/blobs/uploads/`, { method: 'POST', headers })
          assert.equal(begun.status, 202, begun.bytes.toString())
          const layer = Buffer.from(`layer ${name} ${index}`)
          const digest = `sha256:${createHash('sha256').update(layer).digest('hex')}`
          const to = new URL(String(begun.headers.location), root)
          to.searchParams.set('digest', digest)
          assert.equal((await ask(to.href, { method: 'PUT', headers, body: layer })).status, 201)
          assert.equal((await ask(`${root}/v2/my-oci/app/blobs/${digest}`)).status, 200)
        })
      }
    })
  }
})
