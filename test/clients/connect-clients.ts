/** What the tests of `cairn connect` with real clients share: the clients, a fleet with a package for each, and a machine to connect. */
import assert from 'node:assert/strict'
import { chmod } from 'node:fs/promises'
import { join } from 'node:path'
import { connectAt, writeFiles } from '../deploy/connect/laptop.js'
import { publishBody } from '../support/crate.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { moduleZip } from '../support/go-module.js'
import { publishDocument } from '../support/npm-package.js'
import { freePort } from '../support/ports.js'
import { FORM_TYPE, uploadForm, wheel } from '../support/python-package.js'
import { type Client, environment, installed, JAVA_OPTIONS, newHome, ofPython, program } from './client.js'

export interface ConnectedClient {
  name: string
  client: Client
  project?: Record<string, string>
  install?: string
  /** A file that names the repository at another address of the fleet, and what the check says of it. */
  locked?: [file: string, text: (repository: string) => string, state: RegExp]
  /** Files of the project, or variables, that lead the client elsewhere. */
  override?: { files?: Record<string, string>; variables?: Record<string, string> }
}

export const FORMATS = ['npm', 'pypi', 'go', 'cargo', 'maven', 'oci']
export const OTHER = 'https://other.invalid/'
const ARTIFACT = '<groupId>test</groupId><artifactId>hello</artifactId><version>1</version>'
const pom = (content: string) =>
  `<project><modelVersion>4.0.0</modelVersion>${content}<packaging>pom</packaging></project>`
const NPM = { project: { 'package.json': '{"dependencies":{"hello":"1.0.0"}}', 'yarn.lock': '' }, install: 'install' }
const NPMRC = { files: { '.npmrc': `registry=${OTHER}` } }

export const CLIENTS: ConnectedClient[] = [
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

/** A primary and a node. Each format has a local repository with the package hello, and a virtual one around it. */
export async function fleetWithPackages(): Promise<TestFleet> {
  const fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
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
  return fleet
}

export async function newToken(fleet: TestFleet): Promise<{ id: string; value: string }> {
  const made = await fleet.api('POST', '/api/v1/auth/tokens', { name: 'laptop', scopes: ['read'] })
  await fleet.settled()
  return made as { id: string; value: string }
}

/** A machine with only this client, and a way to run `cairn connect` in a project there. */
export async function laptop(fleet: TestFleet, { name, client, project }: ConnectedClient, token: string | undefined) {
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
    HTTPS_PROXY: `http://127.0.0.1:${await freePort()}`,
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
