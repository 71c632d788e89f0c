/** Real clients install from private repositories with nothing but the settings of `cairn connect`, and tell its check what they use. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { chmod, readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { basicAuthorization } from '../../protocol/format/client-setup.js'
import { connectAt, writeFiles } from '../deploy/connect/laptop.js'
import { publishBody } from '../support/crate.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { moduleZip } from '../support/go-module.js'
import { publishDocument } from '../support/npm-package.js'
import { freePort } from '../support/ports.js'
import { FORM_TYPE, uploadForm, wheel } from '../support/python-package.js'
import {
  type Client,
  environment,
  installed,
  JAVA_OPTIONS,
  missing,
  newHome,
  ofPython,
  program,
  run,
  succeeds,
} from './client.js'

interface ConnectedClient {
  name: string
  client: Client
  project?: Record<string, string>
  install?: string
  /** A file that names the repository at another address of the fleet, and what the check says of it. */
  locked?: [file: string, text: (repository: string) => string, state: RegExp]
  /** Files of the project, or variables, that lead the client elsewhere. */
  override?: { files?: Record<string, string>; variables?: Record<string, string> }
}

const FORMATS = ['npm', 'pypi', 'go', 'cargo', 'maven', 'oci']
const OTHER = 'https://other.invalid/'
const ARTIFACT = '<groupId>test</groupId><artifactId>hello</artifactId><version>1</version>'
const pom = (content: string) =>
  `<project><modelVersion>4.0.0</modelVersion>${content}<packaging>pom</packaging></project>`
const NPM = { project: { 'package.json': '{"dependencies":{"hello":"1.0.0"}}', 'yarn.lock': '' }, install: 'install' }
const NPMRC = { files: { '.npmrc': `registry=${OTHER}` } }

const CLIENTS: ConnectedClient[] = [
  { name: 'npm', client: program('npm'), ...NPM, override: { files: { '.npmrc': `@team:registry=${OTHER}` } } },
  { name: 'pnpm', client: installed('pnpm', 'pnpm/bin/pnpm.cjs'), ...NPM, override: NPMRC },
  {
    name: 'yarn',
    client: installed('Yarn 1', 'yarn/bin/yarn.js'),
    ...NPM,
    locked: ['yarn.lock', (at) => `a@1:\n  resolved "${at}/npm-all/a/-/a-1.tgz"`, /unusable: Yarn 1 .* port/],
    override: NPMRC,
  },
  { name: 'yarn', client: installed('Yarn 4', '@yarnpkg/cli-dist/bin/yarn.js'), ...NPM },
  {
    name: 'bun',
    client: installed('Bun', '@oven/bun-linux-x64/bin/bun'),
    ...NPM,
    locked: ['bun.lock', (at) => `"${at}/npm-all/a/-/a-1.tgz"`, /unusable: Bun sends no token/],
  },
  {
    name: 'pip',
    client: ofPython('pip'),
    install: 'download hello',
    locked: ['requirements.txt', (at) => `--index-url ${at}/pypi-all/simple/`, /unusable: pip has no token/],
    override: { variables: { PIP_INDEX_URL: OTHER } },
  },
  {
    name: 'uv',
    client: ofPython('uv'),
    install: 'pip install --target here hello',
    locked: ['uv.lock', (at) => `source = { registry = "${at}/pypi-all/simple/" }`, /primary .* ok/],
    override: { files: { 'pyproject.toml': `[[tool.uv.index]]\nurl = "${OTHER}"\ndefault = true` } },
  },
  {
    name: 'go',
    client: program('go'),
    install: 'mod download hello.test/m@v1.0.0',
    override: { variables: { GOPROXY: OTHER } },
  },
  {
    name: 'cargo',
    client: program('cargo'),
    project: {
      'Cargo.toml': '[package]\nname = "app"\nversion = "1.0.0"\n[dependencies]\nhello = "1"',
      'src/lib.rs': '',
    },
    install: 'fetch',
    locked: ['Cargo.lock', (at) => `source = "sparse+${at}/cargo-all/"`, /unusable: `--locked` fails/],
    override: { variables: { CARGO_REGISTRIES_CARGO_ALL_INDEX: `sparse+${OTHER}` } },
  },
  {
    name: 'mvn',
    client: program('mvn'),
    project: { 'pom.xml': pom(`<parent>${ARTIFACT}</parent><artifactId>app</artifactId>`) },
    install: '-B validate',
  },
  // Without a build, the check makes one up. connect-trials.test.ts has a project's own.
  { name: 'gradle', client: program('gradle') },
  { name: 'skopeo', client: program('skopeo') },
]

describe('clients after cairn connect', () => {
  let fleet: TestFleet
  let closedPort: number

  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    closedPort = await freePort()
    for (const format of FORMATS) {
      const fields = { format, is_public: format === 'go' }
      await fleet.api('POST', '/api/v1/repositories', { ...fields, key: `${format}-local`, repo_type: 'local' })
      await fleet.api('POST', '/api/v1/repositories', {
        ...fields,
        key: `${format}-all`,
        repo_type: 'virtual',
        members: [`${format}-local`],
      })
    }
    const send = async (path: string, body: string | Buffer, type = 'application/octet-stream', method = 'PUT') => {
      const reply = await fetch(`${fleet.primaryUrl}/repository/${path}`, {
        method,
        body,
        headers: { authorization: fleet.admin, 'content-type': type },
      })
      assert.ok(reply.ok, await reply.text())
    }
    const hello = { name: 'hello', version: '1.0.0' }
    await send('npm-local/hello', JSON.stringify(publishDocument(hello)), 'application/json')
    await send('pypi-local/legacy/', uploadForm(wheel(hello)), FORM_TYPE, 'POST')
    await send('go-local/hello.test/m/@v/v1.0.0.zip', moduleZip({ module: 'hello.test/m', version: 'v1.0.0' }))
    await send('cargo-local/api/v1/crates/new', publishBody({ name: 'hello', vers: '1.0.0' }))
    await send('maven-local/test/hello/1/hello-1.pom', pom(ARTIFACT))
    await fleet.settled()
  })
  after(() => fleet.close())

  async function newToken(): Promise<{ id: string; value: string }> {
    const made = await fleet.api('POST', '/api/v1/auth/tokens', { name: 'laptop', scopes: ['read'] })
    await fleet.settled()
    return made as { id: string; value: string }
  }

  /** A machine with only this client, and a way to run `cairn connect` in a project there. */
  async function laptop({ name, client, project }: ConnectedClient, token: string | undefined) {
    const home = await newHome(fleet.dir)
    const cwd = await newHome(fleet.dir)
    await writeFiles(cwd, project ?? {})
    await writeFiles(home, { [`bin/${name}`]: `#!/bin/sh\nexec '${client.command?.join("' '")}' "$@"\n` })
    await chmod(join(home, 'bin', name), 0o755)
    const java = [...JAVA_OPTIONS, `-Duser.home=${home}`].join(' ')
    const variables = {
      // Podman would be asked in the place of skopeo.
      PATH: name === 'skopeo' ? `${home}/bin` : `${home}/bin:${process.env.PATH}`,
      // A client that falls back to its public registry fails at once.
      HTTPS_PROXY: `http://127.0.0.1:${closedPort}`,
      NO_PROXY: '127.0.0.1',
      MAVEN_OPTS: java,
      GRADLE_OPTS: java,
      GOSUMDB: 'off',
      UV_PYTHON_DOWNLOADS: 'never',
      GOFLAGS: '-modcacherw',
      YARN_NPM_MINIMAL_AGE_GATE: '0',
      YARN_ENABLE_TELEMETRY: '0',
    }
    const cairn = (args: string[], more: object = {}, folder = cwd) =>
      connectAt(home, args, {
        folder,
        environment: { ...environment(home), ...variables, ...(token && { CAIRN_TOKEN: token }), ...more },
      })
    return { home, cwd, variables, cairn }
  }

  for (const one of CLIENTS) {
    const { name, client, install, locked, override } = one
    it(`${client.name} uses the node, and the check reports what it says`, missing(client), async () => {
      const { id, value: token } = await newToken()
      const { home, cwd, variables, cairn } = await laptop(one, token)
      const connected = await cairn(['--url', fleet.primaryUrl, '--node', 'node-1', '--client', name])
      assert.equal(connected.code, 0, connected.output)
      const checked = await cairn(['--check'])
      assert.match(checked.output, /node-1 .* ok/)
      assert.equal(checked.code, 0, checked.output)
      assert.ok(!(connected.output + checked.output).includes(token))
      if (install) await succeeds(client, install.split(' '), { cwd, home, variables })
      if (locked) {
        const [file, text, state] = locked
        await writeFiles(cwd, { [file]: text(`${fleet.primaryUrl}/repository`), 'src/notes': '' })
        // Clients find their lock file from a folder below it, but a requirements file must be named.
        const folder = name === 'pip' ? cwd : join(cwd, 'src')
        const rows = (await cairn(['--check'], {}, folder)).output.split('\n')
        assert.match(rows.find((row) => row.includes(`(${file})`)) ?? '', state)
      }
      await fleet.api('DELETE', `/api/v1/auth/tokens/${id}`)
      await fleet.settled()
      // The command's own token is valid, and must not count.
      const revoked = await cairn(['--check'], { CAIRN_TOKEN: (await newToken()).value })
      // go gets no token without https.
      if (name !== 'go') assert.deepEqual([revoked.code, / ok\b/.test(revoked.output)], [8, false], revoked.output)
      if (!override) return
      await writeFiles(cwd, override.files ?? {})
      const { code, output } = await cairn(['--check'], override.variables)
      assert.match(output, /other\.invalid\S* +elsewhere/)
      assert.equal(code, 8)
    })
  }

  const skopeo = program('skopeo')
  it("skopeo is logged in at the node with Podman's files", missing(skopeo), async () => {
    const home = await newHome(fleet.dir)
    await connectAt(home, ['--url', fleet.primaryUrl, '--node', 'node-1', '--client', 'skopeo'], {
      environment: { CAIRN_TOKEN: (await newToken()).value },
    })
    const options = { cwd: home, home, variables: { XDG_RUNTIME_DIR: join(home, 'tmp') } }
    assert.equal(
      await succeeds(skopeo, ['login', '--get-login', new URL(fleet.nodeUrls[0] ?? '').host], options),
      'token\n',
    )
  })

  it('skopeo fails the check when its repository is gone, although there are others', missing(skopeo), async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'images', format: 'oci' })
    const { cairn } = await laptop({ name: 'skopeo', client: skopeo }, (await newToken()).value)
    await cairn(['--url', fleet.primaryUrl, '--node', 'node-1', '--client', 'skopeo', '--repository', 'images'])
    assert.equal((await cairn(['--check'])).code, 0)
    await fleet.api('DELETE', '/api/v1/repositories/images')
    await fleet.settled()
    const { code, output } = await cairn(['--check'])
    assert.match(`${code} ${output}`, /^8 .*\n.* unusable: The oci repository that it was connected to is gone/)
  })

  const uv = ofPython('uv')
  const pyproject = (name: string, rest: string) =>
    `[project]\nname = "${name}"\nversion = "1"\nrequires-python = ">=3.9"\n${rest}\n`
  const NEEDS = 'dependencies = ["hello"]'
  const workspace = {
    'pyproject.toml': pyproject('app', '[tool.uv.workspace]\nmembers = ["part"]'),
    'part/pyproject.toml': pyproject('part', NEEDS),
  }
  for (const [place, project, folder] of [
    ['a project', { 'pyproject.toml': pyproject('app', NEEDS) }, ''],
    ['a member of a workspace', workspace, 'part'],
  ] as const)
    it(
      `in ${place}, uv fails the check exactly when it refuses a lock file that names another index`,
      missing(uv),
      async () => {
        const { cairn, ...options } = await laptop({ name: 'uv', client: uv, project }, (await newToken()).value)
        await cairn(['--url', fleet.primaryUrl, '--node', 'node-1', '--client', 'uv'])
        const cwd = join(options.cwd, folder)
        const check = () => cairn(['--check'], {}, cwd)
        const codes = async () => [
          (await run(uv, ['lock', '--check'], { ...options, cwd })).code === 0,
          (await check()).code,
        ]
        await succeeds(uv, ['lock'], options)
        assert.deepEqual(await codes(), [true, 0])
        const lock = await readFile(join(options.cwd, 'uv.lock'), 'utf8')
        await writeFiles(options.cwd, { 'uv.lock': lock.replace(/registry = "[^"]+"/, `registry = "${OTHER}simple"`) })
        assert.deepEqual(await codes(), [false, 8])
        assert.match((await check()).output, /uv\.lock.*other\.invalid.* unusable: .*run `uv lock`/)
      },
    )

  describe('for a user who may read only one package', () => {
    let token: string
    before(async () => {
      const [username, password] = ['guest', 'the password of a guest, 2027']
      await fleet.api('POST', '/api/v1/users', { username, password, email: 'guest@example.test' })
      for (const format of FORMATS) {
        const path = { go: 'hello.test/m', maven: 'test/hello' }[format] ?? 'hello'
        await fleet.api('POST', '/api/v1/grants', {
          user: username,
          repository: `${format}-*`,
          actions: ['read'],
          path,
        })
      }
      const made = await fetch(`${fleet.primaryUrl}/api/v1/auth/tokens`, {
        method: 'POST',
        body: JSON.stringify({ name: 'laptop', scopes: ['read'] }),
        headers: { authorization: basicAuthorization(username, password), 'content-type': 'application/json' },
      })
      token = ((await made.json()) as { value: string }).value
      await fleet.settled()
    })

    for (const one of CLIENTS)
      it(`${one.client.name} installs that package, and passes the check`, missing(one.client), async () => {
        const { cairn, ...options } = await laptop(one, token)
        const connected = await cairn(['--url', fleet.primaryUrl, '--node', 'node-1', '--client', one.name])
        assert.equal(connected.code, 0, connected.output)
        if (one.install) await succeeds(one.client, one.install.split(' '), options)
        const checked = await cairn(['--check'])
        assert.equal(checked.code, 0, checked.output)
      })
  })

  describe('with mirrors whose upstream fails', () => {
    const asked: string[] = []
    const upstream = createServer(({ url = '' }, reply) => {
      asked.push(url)
      reply.writeHead(400).end()
    })
    let node: string

    before(async () => {
      await once(upstream.listen(0, '127.0.0.1'), 'listening')
      const upstream_url = `http://127.0.0.1:${(upstream.address() as AddressInfo).port}/`
      for (const format of FORMATS) {
        await fleet.api('DELETE', `/api/v1/repositories/${format}-all`)
        const mirror = { key: `${format}-up`, format, repo_type: 'remote', is_public: true, upstream_url }
        // A mirror for Docker has the root of the host, so it gets all names of images.
        await fleet.api('POST', '/api/v1/repositories', { ...mirror, ...(format === 'oci' && { hosts: ['*'] }) })
      }
      await fleet.settled()
      node = fleet.nodeUrls[0] ?? ''
    })
    after(() => upstream.close().closeAllConnections())

    async function passesCheck(one: ConnectedClient, token: string | undefined): Promise<void> {
      const { cairn } = await laptop({ ...one, project: {} }, token)
      const connected = await cairn([
        '--url',
        node,
        '--client',
        one.name,
        ...(token ? ['--node', 'node-1'] : ['--anonymous']),
      ])
      assert.equal(connected.code, 0, connected.output)
      asked.length = 0
      const { code, output } = await cairn(['--check'])
      assert.deepEqual({ code, asked }, { code: 0, asked: [] }, output)
    }

    for (const one of CLIENTS)
      it(`${one.client.name} passes the check, which asks no upstream`, missing(one.client), async () =>
        passesCheck(one, (await newToken()).value),
      )

    describe('at a node that is cut off', () => {
      before(() => fleet.stopPrimary())
      for (const one of CLIENTS)
        it(`${one.client.name} passes the check without a log-in`, missing(one.client), () =>
          passesCheck(one, undefined),
        )
    })
  })
})
