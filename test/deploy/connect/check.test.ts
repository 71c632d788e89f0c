/** `cairn connect --check` with the real npm. test/clients/connect.test.ts has the other clients. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { accessProblem } from '../../../deploy/connect/check/access.js'
import { checkedProject } from '../../../deploy/connect/check/project.js'
import { trialVerdict } from '../../../deploy/connect/check/trial.js'
import { unaskedVerdict } from '../../../deploy/connect/check/unasked.js'
import { readJournal } from '../../../deploy/connect/journal.js'
import { FilePlan } from '../../../deploy/connect/plan.js'
import { setupsOf } from '../../../deploy/connect/setups.js'
import { formats } from '../../../formats/index.js'
import { environment, newHome, program } from '../../clients/client.js'
import { cutOff } from '../../clients/nodes.js'
import { type TestFleet, testFleet } from '../../support/fleet.js'
import { freePort } from '../../support/ports.js'
import { tlsFront } from '../../support/tls-front.js'
import { connectAt, setupTarget, userMachine, writeFiles } from './laptop.js'

describe('the check of a connected machine', () => {
  let fleet: TestFleet
  let [node, reads] = ['', '']
  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    node = fleet.nodeUrls[0] ?? ''
    const virtual = { key: 'all', repo_type: 'virtual', members: ['own'] }
    for (const fields of [{ key: 'own' }, virtual])
      await fleet.api('POST', '/api/v1/repositories', { format: 'npm', is_public: false, ...fields })
    reads = (await newToken('read')).value
  })
  after(() => fleet.close())

  async function newToken(...scopes: string[]): Promise<{ id: string; value: string }> {
    const made = await fleet.api('POST', '/api/v1/auth/tokens', { name: 'laptop', scopes })
    await fleet.settled()
    return made as { id: string; value: string }
  }

  /** npm is connected to the node, knows the primary's address, and publishes with that token. */
  async function laptop(publishes?: string) {
    const home = await newHome(fleet.dir)
    const args = ['--url', fleet.primaryUrl, '--node', 'node-1', '--client', 'npm', '--repository', 'all']
    await connectAt(home, args, { environment: { CAIRN_TOKEN: reads } })
    const setups = (await Promise.all(formats.map(setupsOf))).flat()
    const npm = setups.find(({ programs }) => programs[0] === 'npm') ?? assert.fail()
    const target = {
      ...setupTarget({ base: `${node}/repository/all`, key: 'all', isPublic: false, token: reads }),
      otherSites: [fleet.primaryUrl],
      publishing: publishes === undefined ? undefined : { token: publishes, keys: ['own'] },
    }
    const place = { home, environment: {}, platform: process.platform }
    const journal = readJournal(place)
    const plan = new FilePlan(journal)
    plan.add(npm.files(target, userMachine({ home })))
    plan.apply(place, journal.connection)
    const npmrc = join(home, '.npmrc')
    return {
      home,
      edit: async (old: string | RegExp, text: string) =>
        writeFile(npmrc, (await readFile(npmrc, 'utf8')).replace(old, text)),
      /** The exit code and the rows. */
      check: async (variables: Record<string, string> = {}, folder = home) => {
        const { code, output } = await connectAt(home, ['--check'], {
          folder,
          environment: { ...environment(home), ...variables },
        })
        assert.doesNotMatch(output, /cairn_/)
        return `${code} ${output.slice(output.indexOf('\n') + 1)}`
      },
    }
  }

  it("fails if the client's token lacks the scope for a member, or is missing", async () => {
    const { edit, check } = await laptop()
    await edit(reads, (await newToken('read:all')).value)
    assert.match(await check(), /^8 npm .* unusable: Its token lacks the scope read for own/)
    await edit(/.*_authToken.*/, '')
    assert.match(await check(), /^8 npm .* unusable: It has no token for this address/)
  })

  it('fails if a variable overrides the token, or gives the client a proxy that leads nowhere', async () => {
    const { check } = await laptop()
    const variable = `npm_config_${node.slice('http:'.length)}/repository/all/:_authToken`
    assert.match(await check({ [variable]: 'wrong' }), /^8 npm .* unusable: .*not valid.*cairn connect/)
    assert.match(await check({ npm_config_proxy: `http://127.0.0.1:${await freePort()}` }), /^8 .* proxy settings/)
  })

  it('fails if npm is set to work offline', async () => {
    const { check } = await laptop()
    for (const npm_config_offline of ['true', '1'])
      assert.match(await check({ npm_config_offline }), /^8 npm .* unusable: Its setting `offline`/)
  })

  it('tries the addresses of a lock file, and contacts none outside the fleet', async () => {
    const { home, edit, check } = await laptop()
    const lock = (...sites: string[]) => {
      const resolved = sites.map((site) => `${site}/repository/own/a/-/a-1.0.0.tgz`)
      return writeFiles(home, { 'package-lock.json': JSON.stringify({ resolved }) })
    }
    await lock(fleet.primaryUrl)
    assert.match(await check(), /^0 npm .* ok\nnpm \(package-lock.json\) +primary .* ok\n$/)
    await edit(/.*:_auth=.*/, '')
    await lock(fleet.primaryUrl, 'https://madrid.invalid')
    assert.match(
      await check(),
      /^8 .*\n.*primary .* unusable: It has no token.*\n.*madrid.* elsewhere: If that is a new node/,
    )
  })

  it("reads the root's lock file in a workspace of npm", async () => {
    const { home, check } = await laptop()
    await writeFiles(home, {
      'app/package.json': '{"workspaces":["part"]}',
      'app/package-lock.json': '{"resolved":"https://madrid.invalid/repository/own/a/-/a-1.0.0.tgz"}',
      'app/part/package.json': '{"name":"part"}',
    })
    assert.match(await check({}, join(home, 'app', 'part')), /^8 npm .* ok\n.*package-lock.*madrid.* elsewhere/)
  })

  it('fails for a client that was installed after connecting, if there is a repository for it', async () => {
    const home = await newHome(fleet.dir)
    const PATH = join(home, 'bin')
    await mkdir(PATH)
    for (const name of ['node', 'npm']) await symlink(program(name).command?.[0] ?? name, join(PATH, name))
    const options = { environment: { ...environment(home), PATH, CAIRN_TOKEN: reads } }
    await connectAt(home, ['--url', node, '--repository', 'all'], options)
    const install = (name: string) => writeFile(join(PATH, name), '#!/bin/sh\necho 1.4.0', { mode: 0o755 })
    await install('cargo')
    assert.equal((await connectAt(home, ['--check'], options)).code, 0)
    await install('bun')
    await writeFiles(home, { '.bunfig.toml': '[install]\nregistry = "https://other.invalid/"' })
    const { code, output } = await connectAt(home, ['--check'], options)
    assert.match(`${code} ${output}`, /^8 .*\nnpm .* ok\nbun .* elsewhere\n$/)
  })

  it('fails if the token for publishing was replaced by one that reads, or was revoked', async () => {
    const { id, value } = await newToken('read', 'write:own')
    const [replaced, revoked] = [await laptop(value), await laptop(value)]
    assert.match(await revoked.check(), /^0 .*\nnpm \(publishing\) .*\.npmrc +ok\n$/)
    await replaced.edit(value, reads)
    assert.match(
      await replaced.check(),
      /^8 .*\nnpm \(publishing\) .* unusable: Its token for publishing was removed or replaced/,
    )
    await fleet.api('DELETE', `/api/v1/auth/tokens/${id}`)
    await fleet.settled()
    assert.match(await revoked.check(), /^8 .*\nnpm \(publishing\) .* unusable: .*cairn connect/)
  })

  it('says unknown, and nothing is ok, if the machine is not connected and the registry does not answer', async () => {
    const home = await newHome(fleet.dir)
    await writeFiles(home, { '.npmrc': `registry=${node}/repository/all/` })
    const args = ['--check', '--client', 'npm', '--url', `http://127.0.0.1:${await freePort()}`]
    const { code, output } = await connectAt(home, args, { environment: environment(home) })
    assert.match(
      `${code} ${output}`,
      /^9 .*\nnpm .* unknown: The addresses of the fleet are not known. There is no reply/,
    )
  })
})

describe('the check of a node behind a reverse proxy', () => {
  let fleet: TestFleet
  let home: string
  /** The proxy's own status for repositories; undefined: it passes them on. */
  let status: number | undefined
  let intercepted = /^\/repository\//
  let hidesIds = false
  const front = createServer((incoming, outgoing) => {
    const { url = '', method = 'GET', headers } = incoming
    if (status && intercepted.test(url)) return void outgoing.writeHead(status).end('<html>Sign in</html>')
    const passed = request(fleet.nodeUrls[0] + url, { method, headers, agent: false }, (reply) => {
      if (hidesIds) delete reply.headers['x-request-id']
      reply.pipe(outgoing.writeHead(reply.statusCode ?? 502, reply.headers))
    })
    incoming.pipe(passed.on('error', () => outgoing.destroy()))
  })
  before(async () => {
    await once(front.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(front.address() as AddressInfo).port}`
    fleet = await testFleet({ nodes: 1, node: { publicUrls: [url] } })
    await fleet.api('POST', '/api/v1/repositories', { key: 'own', format: 'npm', is_public: true })
    await fleet.settled()
    home = await newHome(fleet.dir)
    await connectAt(home, ['--url', url, '--anonymous', '--client', 'npm', '--repository', 'own'])
  })
  after(async () => {
    front.close().closeAllConnections()
    await fleet.close()
  })

  async function check(): Promise<string> {
    const { code, output } = await connectAt(home, ['--check'], { folder: home, environment: environment(home) })
    return `${code} ${output.split('\n')[1]}`
  }

  for (const [own, verdict] of [
    [200, /^8 npm .* unusable: A proxy answers with the status 200 in the place of the node/],
    [404, /^9 npm .* unknown: A proxy answers with the status 404/],
    [502, /^8 npm .* unusable: A proxy answers with the status 502/],
  ] as const)
    it(`fails if the proxy answers for repositories with ${own}`, async () => {
      status = own
      assert.match(await check(), verdict)
    })

  it('fails if the proxy answers only for downloads, as with a rule for static files', async () => {
    ;[status, intercepted] = [404, /\.tgz$/]
    assert.match(await check(), /^9 npm .* unknown: A proxy answers with the status 404/)
  })

  it('passes if the proxy passes everything on, even without the ids of requests', async () => {
    status = undefined
    for (hidesIds of [false, true]) assert.match(await check(), /^0 npm .* ok$/)
  })
})

describe('the check of a node that is cut off', () => {
  it('fails once the node is too stale for a member of a virtual repository, or for an image repository', async (t) => {
    let aheadMs = 0
    const clock = { wallMs: () => Date.now() + aheadMs, steadyMs: () => performance.now() + aheadMs }
    const fleet = await testFleet({ nodes: 1, clocks: [clock] })
    t.after(() => fleet.close())
    const [site = ''] = fleet.nodeUrls
    const create = (fields: object) => fleet.api('POST', '/api/v1/repositories', { is_public: true, ...fields })
    await create({ key: 'own', format: 'npm', max_staleness_seconds: 600 })
    await create({ key: 'images', format: 'oci', max_staleness_seconds: 600 })
    await create({ key: 'all', format: 'npm', repo_type: 'virtual', members: ['own'] })
    await cutOff(fleet)
    const anonymous = { site, authorization: undefined, known: [] }
    const problems = () =>
      Promise.all([
        accessProblem({ ...anonymous, format: 'npm', key: 'all', chosen: undefined }),
        accessProblem({ ...anonymous, format: 'oci', key: undefined, chosen: ['images'] }),
      ])
    assert.deepEqual(await problems(), [undefined, undefined])
    aheadMs = 601_000
    const refused = (await problems()).map(
      (one) => one?.isOfNode && /serves (\w+) for at most 600 /.exec(one.detail)?.[1],
    )
    assert.deepEqual(refused, ['own', 'images'])
  })
})

describe('the lock files that the check reads', () => {
  it('the check finds a lock file above its folder, but not outside the Git checkout or in the home folder', async (t) => {
    const home = await mkdtemp(join(tmpdir(), 'cairn-lock-'))
    t.after(() => rm(home, { recursive: true }))
    const files = ['a.lock', 'app/a.lock', 'app/part/src/code', 'app/nested/.git/HEAD', 'loose/code']
    await writeFiles(home, Object.fromEntries(files.map((file) => [file, file])))
    const found = ['app/part/src', 'app/nested', 'loose', ''].map((folder) =>
      checkedProject(join(home, folder), { sites: [] }, home)
        .lockFiles(/^a\.lock$/)
        .map(({ text }) => text),
    )
    assert.deepEqual(found, [['app/a.lock'], [], [], ['a.lock']])
  })
})

describe('the check of the tools of a private download site', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
    const upstream_url = `${fleet.primaryUrl}/none/`
    const fields = { format: 'generic', repo_type: 'remote', is_public: false, upstream_url }
    await fleet.api('POST', '/api/v1/repositories', { ...fields, key: 'node', settings: { preset: 'node' } })
  })
  after(() => fleet.close())

  it('asks for a new shell, passes in one, and leaves out a tool that can never log in', async () => {
    const home = await newHome(fleet.dir)
    const made = await fleet.api('POST', '/api/v1/auth/tokens', { name: 'laptop', scopes: ['read'] })
    const CAIRN_TOKEN = (made as { value: string }).value
    const connected = await connectAt(home, ['--url', fleet.primaryUrl], { environment: { CAIRN_TOKEN } })
    assert.match(connected.output, /node-gyp is left alone/)
    assert.match((await connectAt(home, ['--check'])).output, /elsewhere: This shell lacks NVM_NODEJS_ORG_MIRROR/)
    const exported = execFileSync('/bin/sh', ['-c', '. ./.profile; /usr/bin/env'], { cwd: home, env: { HOME: home } })
    const variables = Object.fromEntries(
      String(exported)
        .split('\n')
        .map((line) => line.split(/=(.*)/)),
    )
    const { code, output } = await connectAt(home, ['--check'], { environment: variables })
    assert.equal(code, 0, output)
  })

  it('accepts a certificate only from an authority that the tool knows', async (t) => {
    const front = await tlsFront(fleet.dir, fleet.primaryUrl)
    t.after(() => front.close())
    const verdict = (environment: Record<string, string>) =>
      unaskedVerdict(front.url, { variable: 'TOOL_CA' }, { home: fleet.dir, environment, platform: process.platform })
    assert.equal(await verdict({ TOOL_CA: front.certificate }), undefined)
    assert.match((await verdict({ SSL_CERT_FILE: front.certificate }))?.detail ?? '', /name it in TOOL_CA/)
  })
})

describe("the verdict on a client's own request", () => {
  const verdictOn = (output: string) => trialVerdict({ args: [], absent: /: 404 / }, async () => output)

  it('names the status of a server error, and where to look', async () => {
    assert.deepEqual(await verdictOn('reading https://node.example/m.info: 503 Service Unavailable'), {
      state: 'unknown',
      detail: 'The node or a proxy has answered its own request with the status 503; their logs say why',
    })
  })

  it('takes no duration for a status', async () => {
    for (const seconds of ['0.401', '1.407', '2.502'])
      assert.match((await verdictOn(`Total time: ${seconds} s`))?.detail ?? '', /unknown reason/)
  })
})
