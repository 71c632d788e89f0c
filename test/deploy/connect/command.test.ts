/** `cairn connect` against a fleet. The last tests take the fleet apart. Real clients are in test/clients/connect.test.ts. */

import assert from 'node:assert/strict'
import { chmod, lstat, readdir, readFile, stat, symlink } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { probe } from '../../../deploy/connect/probe.js'
import { clientUrls, origins } from '../../../protocol/http/origin.js'
import { machineList } from '../../../protocol/rest/shapes/addresses.js'
import { newHome } from '../../clients/client.js'
import { consoleSession } from '../../support/console-session.js'
import { ADMIN_PASSWORD, caughtUp, type TestFleet, testFleet, until } from '../../support/fleet.js'
import { scripted } from '../scripted.js'
import { connectAt, type LaptopOptions, writeFiles } from './laptop.js'

describe('cairn connect', () => {
  let fleet: TestFleet
  let token: string
  const connect = (home: string, args: string[], options: LaptopOptions = {}) =>
    connectAt(home, ['--url', fleet.primaryUrl, '--client', 'npm', ...args], {
      ...options,
      environment: { CAIRN_TOKEN: token, ...options.environment },
    })
  const npmrc = (home: string) => readFile(join(home, '.npmrc'), 'latin1')
  const listedAt = async (url: string | undefined) =>
    machineList.parse(
      await (await fetch(`${url}/api/v1/addresses`, { headers: { authorization: `Bearer ${token}` } })).json(),
    ).items

  before(async () => {
    fleet = await testFleet({ nodes: 3 })
    for (const format of ['npm', 'maven'])
      await fleet.api('POST', '/api/v1/repositories', {
        key: `${format}-local`,
        format,
        repo_type: 'local',
        is_public: true,
      })
    await fleet.api('POST', '/api/v1/repositories', {
      key: 'npm-all',
      format: 'npm',
      repo_type: 'virtual',
      is_public: true,
      members: ['npm-local'],
    })
    token = (
      (await fleet.api('POST', '/api/v1/auth/tokens', { name: 'laptop', scopes: ['read'] })) as { value: string }
    ).value
    await fleet.settled()
  })
  after(() => fleet.close())

  it('a linked file is private while it holds a token, and gets its bytes and mode back after a move and an undo', async () => {
    for (const start of ['\xef\xbb\xbf; caf\xc3\xa9\r\n', '; caf\xe9\r\n']) {
      const home = await newHome(fleet.dir)
      const original = `${start}registry=https://me:earlier@old.test/`
      await writeFiles(home, { kept: Buffer.from(original, 'latin1') })
      await chmod(join(home, 'kept'), 0o640)
      await symlink('kept', join(home, '.npmrc'))
      for (const [i, url] of fleet.nodeUrls.slice(0, 2).entries()) {
        const { output } = await connect(home, ['--node', `node-${i + 1}`])
        assert.match(output, /- registry=.*\+ registry=/s)
        assert.equal(output.includes('other users can no longer read it'), i === 0)
        assert.ok(!output.includes(token) && !output.includes('earlier'))
        assert.equal((await stat(join(home, 'kept'))).mode & 0o777, 0o600)
        const base = `${url}/repository/npm-all/`
        const ofThisNode = (await npmrc(home)).replace(/\r\n.*:_auth=.*/g, '')
        assert.equal(ofThisNode, `${start}registry=${base}\r\n${base.slice(5)}:_authToken=${token}`)
      }
      assert.match((await connect(home, ['--node', 'node-2'])).output, /Already connected/)
      assert.equal((await connectAt(home, ['--undo'])).code, 0)
      assert.equal(await npmrc(home), original)
      assert.ok((await lstat(join(home, '.npmrc'))).isSymbolicLink())
      assert.equal((await stat(join(home, 'kept'))).mode & 0o777, 0o640)
    }
  })

  it('nothing is written in a dry run or after a no, and a runner is not asked', async () => {
    const home = await newHome(fleet.dir)
    assert.match((await connect(home, ['--dry-run'])).output, /\+ registry=/)
    assert.match((await connect(home, [], { interactive: true, typed: 'n\n' })).output, /Nothing was changed/)
    assert.deepEqual(await readdir(home), ['tmp'])
    assert.equal((await connect(home, [], { interactive: true, environment: { CI: 'true' } })).code, 0)
    assert.equal((await stat(join(home, '.npmrc'))).mode & 0o777, 0o600)
  })

  it('a client with only a local repository or with a malformed file is left alone and named', async () => {
    const home = await newHome(fleet.dir)
    await writeFiles(home, { '.m2/settings.xml': '<settings>' })
    assert.match((await connect(home, ['--client', 'mvn'])).output, /mvn is left alone.*--repository maven-local/)
    const { code, output } = await connect(home, ['--client', 'mvn', '--repository', 'maven-local'])
    assert.match(output, /settings.xml cannot be changed: it is not valid XML/)
    assert.equal(code, 1)
  })

  it('the check says unknown for a client that cannot be asked', async () => {
    const { code, output } = await connect(await newHome(fleet.dir), ['--check'])
    assert.match(output, /unknown: npm is not on the PATH/)
    assert.equal(code, 9)
  })

  it('the files that npm and pip really read are changed, with the sections of commands', async () => {
    const home = await newHome(fleet.dir)
    await fleet.api('POST', '/api/v1/repositories', { key: 'wheels', format: 'pypi', is_public: true })
    await writeFiles(home, { '.pip/pip.conf': '[install]\nindex_url = https://old.test/\n' })
    const environment = { NPM_CONFIG_USERCONFIG: '~/own' }
    await connect(home, ['--anonymous', '--client', 'pip', '--repository', 'wheels'], { environment })
    assert.match(await readFile(join(home, 'own'), 'utf8'), /npm-all/)
    assert.match(await readFile(join(home, '.pip/pip.conf'), 'utf8'), /^\[install\]\nindex-url = \S+wheels/)
  })

  it('a deleted repository and a scope with a password fail the check, and connecting again takes no other repository', async () => {
    const home = await newHome(fleet.dir)
    const environment = { PATH: process.env.PATH, HOME: home, CAIRN_TOKEN: token }
    await fleet.api('POST', '/api/v1/repositories', { key: 'brief', format: 'npm' })
    await writeFiles(home, { '.npmrc': '@own:registry=https://me:earlier@old.test/\n' })
    await connect(home, ['--repository', 'brief', '--node', 'primary'])
    assert.doesNotMatch((await connectAt(home, ['--node', 'primary'], { environment })).output, /left alone/)
    await fleet.api('DELETE', '/api/v1/repositories/brief')
    assert.match((await connectAt(home, ['--check'], { environment })).output, /unusable.*@own.*elsewhere/s)
    assert.match((await connect(home, [])).output, /can no longer see the repository of npm/)
  })

  it('connecting under another address of the same fleet keeps the repository', async () => {
    const home = await newHome(fleet.dir)
    await connect(home, ['--anonymous', '--repository', 'npm-local'])
    await connect(home, ['--anonymous', '--url', fleet.nodeUrls[0] ?? ''])
    assert.equal(await npmrc(home), `registry=${fleet.nodeUrls[0]}/repository/npm-local/\n`)
    assert.match((await connect(home, ['--anonymous', '--node', 'node-2'])).output, /address of node-2 into --url/)
  })

  it('a token that cannot read fails the command, and one that is refused fails the check', async () => {
    const home = await newHome(fleet.dir)
    await fleet.api('POST', '/api/v1/repositories', { key: 'closed', format: 'npm' })
    const { id, value } = (await fleet.api('POST', '/api/v1/auth/tokens', {
      name: 'writer',
      scopes: ['write'],
    })) as Record<string, string>
    const environment = { PATH: process.env.PATH, HOME: home, CAIRN_TOKEN: value }
    const { code, output } = await connect(home, ['--repository', 'closed', '--node', 'primary'], { environment })
    assert.match(output, /lacks the scope read for closed/)
    await fleet.api('DELETE', `/api/v1/auth/tokens/${id}`)
    assert.deepEqual([code, (await connectAt(home, ['--check'], { environment })).code], [1, 8])
  })

  it('anonymous people learn of no other machine', async () => {
    for (const url of [fleet.primaryUrl, fleet.nodeUrls[1]]) {
      assert.equal((await fetch(`${url}/api/v1/addresses`)).status, 401)
      assert.doesNotMatch(await (await fetch(`${url}/browse/npm-all/connect?node=near`)).text(), /node-1/)
    }
    const home = await newHome(fleet.dir)
    await connect(home, ['--anonymous'])
    assert.equal(await npmrc(home), `registry=${fleet.primaryUrl}/repository/npm-all/\n`)
  })

  it("the Connect tab offers the node in the visitor's network, and writes its lines for it", async () => {
    const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    await until(async () => (await listedAt(fleet.primaryUrl))[0]?.is_near === true)
    assert.match((await session.get('/browse/npm-all/connect')).text, /node-1.*seems to be in your network/)
    assert.ok(
      (await session.get('/browse/npm-all/connect?node=near')).text
        .replace(/<\/?span>/g, '')
        .includes(`${fleet.nodeUrls[0]}/repository/npm-all/`),
    )
  })

  it('a probe reports a node that is draining or still loading', async (t) => {
    const node = await scripted()
    t.after(() => node.close())
    for (const [records, status, problem] of [
      ['complete', 503, /about to stop/],
      ['borrowed', 200, /still loading/],
    ] as const) {
      node.intercept = ({ url }, reply) =>
        Boolean(
          reply
            .writeHead(url === '/ready' ? status : 200)
            .end(JSON.stringify({ fleet: 'f', records, detail: 'about to stop' })),
        )
      assert.match((await probe(node.url)).problem ?? '', problem)
    }
  })

  it('a node without public URLs links to the host name that it advertises', () => {
    const options = { publicUrls: [], scheme: 'http', host: '0.0.0.0', port: 8081 } as const
    assert.deepEqual([origins(options)(`${hostname()}:8081`)], clientUrls(options))
  })

  it('a node that may not hold a member is refused, and a removed one is not listed', async () => {
    const home = await newHome(fleet.dir)
    const path = `/api/v1/edge-nodes/${(await listedAt(fleet.primaryUrl))[2]?.id}`
    await fleet.api('PATCH', path, { repositories: ['npm-all'] })
    assert.match((await connect(home, ['--node', 'node-3'])).output, /node-3.*does not hold npm-all/)
    await until(async () =>
      (await (await fetch(`${fleet.nodeUrls[2]}/api/v1/repositories/npm-local`)).text()).includes('is_held'),
    )
    const anonymous = await connect(home, ['--anonymous', '--url', fleet.nodeUrls[2] ?? ''])
    assert.match(anonymous.output, /not hold/)
    await fleet.api('DELETE', path)
    assert.match((await connect(home, ['--node', 'node-3'])).output, /has no node node-3/)
  })

  it('connecting works without the primary, through a restarted node and the earlier log-in', async () => {
    const home = await newHome(fleet.dir)
    const [first = '', second = ''] = fleet.nodeUrls
    const login = await connect(home, ['--node', 'node-1', '--username', 'admin', '--password-stdin'], {
      typed: ADMIN_PASSWORD,
    })
    assert.equal(login.code, 0, login.output)
    await caughtUp(fleet.primaryUrl, [first, second])
    await Promise.all([first, second].map(listedAt))
    await fleet.stopPrimary()
    await fleet.stopNode(1)
    await fleet.startNode(1)
    await until(async () => {
      const [one, other] = [await probe(first), await probe(second)]
      return other.problem === undefined && one.health?.number === other.health?.number
    })
    assert.match((await connectAt(home, ['--node', 'node-2'])).output, /Connected npm to node-2/)
    assert.match((await connectAt(home, ['--url', second, '--node', 'node-1'])).output, /Connected npm to node-1/)
    await fleet.stopNode(0)
    assert.match((await connectAt(home, ['--url', second])).output, /Connected npm to node-2/)
  })
})
