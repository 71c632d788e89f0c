/**
 * The real apt and dput: a source as pasted from the snippet, installation into a root of the test's own, private, flat, virtual and remote
 * repositories, and source packages. With the primary stopped, a new machine installs from a node.
 */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { debian } from '../../formats/debian.js'
import { snippetText } from '../../protocol/format/guide-text.js'
import { aptRoot } from '../support/apt-root.js'
import { debOf, uploadOf } from '../support/debian-package.js'
import { type TestFleet, testFleet, until, untilDespiteErrors } from '../support/fleet.js'
import { type MovingUpstream, movingApt } from '../support/moving-upstream.js'
import { built, fails, missing, newHome, program, type RunOptions, succeeds } from './client.js'
import { cutOff } from './nodes.js'

const APT = program('apt-get')
const DPKG = program('dpkg-query')
const DPUT = program('dput')
const DPUT_NG = built('dput-ng')
const skip = [APT, DPKG].map((client) => missing(client).skip).find((reason) => reason !== false)
/** dpkg changes a root folder for its owner only. */
const root = { skip: process.getuid?.() === 0 ? false : 'only root can install packages' }
const SOURCES = 'etc/apt/sources.list.d/moving.sources'
const MAIN = ['dists/stable/main/binary-amd64', 'dists/stable/main/binary-all']

type Key = 'open' | 'closed' | 'all' | 'far' | 'both'
interface SourceDraft {
  /** The repository whose key is trusted. */
  keyOf?: Key
  token?: string
  isFlat?: boolean
}

describe('apt', { skip: skip ?? false }, () => {
  let fleet: TestFleet
  let token: string
  const url = (at: 'primary' | 0, key: Key) =>
    `${at === 'primary' ? fleet.primaryUrl : fleet.nodeUrls[at]}/repository/${key}`
  const get = (path: string) => fetch(path, { headers: { authorization: fleet.admin } })

  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    token = fleet.admin.replace('Bearer ', '')
    const make = (key: Key, is_public: boolean, more: object) =>
      fleet.api('POST', '/api/v1/repositories', { key, format: 'debian', is_public, ...more })
    await make('open', true, { repo_type: 'local' })
    await make('closed', false, { repo_type: 'local' })
    await make('far', true, { repo_type: 'remote', upstream_url: url('primary', 'open') })
    await make('all', false, { repo_type: 'virtual', members: ['closed', 'open'] })
    await make('both', false, { repo_type: 'virtual', members: ['closed', 'far'] })
    for (const key of ['open', 'all'] as const) await until(async () => (await get(`${url(0, key)}/key.asc`)).ok)
  })
  after(() => fleet.close())

  it('updates from an empty repository, and installs the newest version that is published later', root, async () => {
    const at = await machine('primary', 'open')
    await apt(at, 'update')
    for (const version of ['1.0~rc1', '1.0+b1', '1.0']) await publish('open', { package: 'moss', version })
    await listed('open', MAIN, 'moss_1.0~rc1_', 'moss_1.0+b1_', 'moss_1.0_')
    await apt(at, 'update')
    await apt(at, 'install', 'moss')
    assert.equal(await installed(at), 'moss 1.0+b1\n')
  })

  it('installs from all members of a virtual repository through a node, with credentials', root, async () => {
    await publish('closed', { package: 'leaf', version: '2:1.0', architecture: 'all', more: 'Depends: moss\n' })
    await listed('all', MAIN, 'leaf_1.0_all', 'moss_1.0_')
    assert.match(await fails(APT, ['update'], await machine(0, 'all')), /401/)
    const at = await machine(0, 'all', { token })
    await apt(at, 'update')
    await apt(at, 'install', 'leaf')
    assert.equal(await installed(at), 'leaf 2:1.0\nmoss 1.0+b1\n')
  })

  it('refuses indexes that another key signed', async () => {
    const at = await machine('primary', 'open', { keyOf: 'closed' })
    assert.match(await fails(APT, ['update'], at), /is not signed/)
  })

  it('goes on with the old key while a new one replaces it, and refuses that key afterwards', async () => {
    const rotate = (overlap_days: number) =>
      fleet.api('POST', '/api/v1/repositories/closed/rotate-key', { overlap_days })
    const old = await machine('primary', 'closed', { token })
    await rotate(30)
    await apt(old, 'update')
    const both = await machine('primary', 'closed', { token })
    await apt(both, 'update')
    await rotate(0)
    assert.match(await fails(APT, ['update'], both), /signature/)
    await apt(await machine('primary', 'closed', { token }), 'update')
  })

  it('reads a flat repository', async () => {
    await put(`${url('primary', 'open')}/stone_1.0_amd64.deb`, debOf({ package: 'stone' }))
    await listed('open', ['.'], 'stone_1.0_')
    const at = await machine(0, 'open', { isFlat: true })
    await apt(at, 'update')
    await apt(at, 'download', 'stone')
    assert.ok((await readFile(join(at.cwd, 'stone_1.0_amd64.deb'))).equals(debOf({ package: 'stone' })))
  })

  it('gets sources that dput uploaded', missing(DPUT), async () => {
    const at = await machine('primary', 'open')
    const files = uploadOf('fern')
    for (const [name, bytes] of files) await writeFile(join(at.cwd, name), bytes)
    const settings = ['[cairn]', `fqdn = ${new URL(fleet.primaryUrl).host}`, 'incoming = /repository/open/incoming']
    const more = ['method = http', 'login = admin', 'allow_unsigned_uploads = 1']
    await writeFile(join(at.cwd, 'dput.cf'), [...settings, ...more, ''].join('\n'))
    const changes = [...files.keys()].at(-1) ?? ''
    await succeeds(DPUT, ['-u', '-c', 'dput.cf', 'cairn', changes], { ...at, answers: [['Password', token]] })
    await listed('open', ['dists/stable/contrib/source'], 'fern_1.0-1.dsc')
    const other = await machine('primary', 'open')
    await apt(other, 'update')
    await apt(other, 'source', '--download-only', 'fern')
    const sources = 'fern_1.0-1.debian.tar.gz'
    assert.ok((await readFile(join(other.cwd, sources))).equals(files.get(sources) ?? Buffer.alloc(0)))
  })

  it('dput-ng uploads with credentials in its fqdn', missing(DPUT_NG), async () => {
    const at = await machine('primary', 'open')
    const files = uploadOf('brook')
    for (const [name, bytes] of files) await writeFile(join(at.cwd, name), bytes)
    const profile = {
      method: 'http',
      fqdn: fleet.primaryUrl.replace('//', `//admin:${token}@`),
      incoming: '/repository/open/incoming',
      allow_unsigned_uploads: true,
      // What Debian's package has in /etc.
      full_upload_log: false,
      hash: 'sha',
      hooks: [],
    }
    await mkdir(join(at.home, '.dput.d/profiles'), { recursive: true })
    await writeFile(join(at.home, '.dput.d/profiles/cairn.json'), JSON.stringify(profile))
    await succeeds(DPUT_NG, ['cairn', [...files.keys()].at(-1) ?? ''], at)
    await listed('open', ['dists/stable/contrib/source'], 'brook_1.0-1.dsc')
  })

  for (const isLasting of [true, false])
    it(`updates from an upstream that replaces its indexes, ${isLasting ? 'and keeps' : 'without keeping'} lists by digest`, async (t) => {
      let requests = 0
      const upstream = await movingApt({ isLasting, isReplaced: () => ++requests % 2 === 0 })
      t.after(() => upstream.close())
      const key = `moving-${isLasting}`
      const draft = { repo_type: 'remote', upstream_url: upstream.url, is_public: true, metadata_ttl_seconds: 0 }
      await fleet.api('POST', '/api/v1/repositories', { key, format: 'debian', ...draft })
      const through = `${fleet.primaryUrl}/repository/${key}/`
      const [direct, at] = await Promise.all([movingMachine(upstream, upstream.url), movingMachine(upstream, through)])
      await apt(at, 'update')
      upstream.start()
      if (!isLasting) assert.match(await fails(APT, ['update'], direct), /Hash Sum mismatch|unexpected size/)
      for (let i = 0; i < 5; i++) await apt(at, 'update')
    })

  it('installs through a remote repository, and from a node without the primary', root, async () => {
    for (const at of ['primary', 0, 'without the primary'] as const) {
      const here = await machine(at === 'primary' ? at : 0, 'far', { keyOf: 'open' })
      // Packages of an upstream and those that were published here, from one source with one signature.
      const other = await machine(at === 'primary' ? at : 0, 'both', { token })
      if (at === 'without the primary') await cutOff(fleet)
      await apt(here, 'update')
      await apt(here, 'install', 'moss')
      assert.equal(await installed(here), 'moss 1.0+b1\n')
      await apt(other, 'update')
      await apt(other, 'install', 'leaf')
      assert.equal(await installed(other), 'leaf 2:1.0\nmoss 1.0+b1\n')
    }
  })

  async function movingMachine({ publicKey }: MovingUpstream, from: string): Promise<RunOptions> {
    const home = await newHome(fleet.dir)
    const source = `Types: deb\nURIs: ${from}\nSuites: stable\nComponents: main\nSigned-By: ${home}/moving.asc\n`
    return { cwd: home, home, variables: await aptRoot(home, { [SOURCES]: source, 'moving.asc': publicKey }) }
  }

  function publish(key: Key, draft: Parameters<typeof debOf>[0]): Promise<void> {
    return put(`${url('primary', key)}/pool/stable/main/upload`, debOf(draft))
  }

  async function put(address: string, deb: Buffer): Promise<void> {
    const headers = { authorization: fleet.admin }
    const reply = await fetch(address, { method: 'PUT', headers, body: new Uint8Array(deb) })
    assert.equal(reply.status, 201, await reply.text())
  }

  /** Waits until the node's lists in these folders have all these files. */
  async function listed(key: Key, folders: string[], ...files: string[]): Promise<void> {
    await untilDespiteErrors(async () => {
      const texts = folders.map(async (folder) => {
        const list = folder.endsWith('source') ? 'Sources.gz' : 'Packages.gz'
        return gunzipSync(Buffer.from(await (await get(`${url(0, key)}/${folder}/${list}`)).arrayBuffer())).toString()
      })
      const text = (await Promise.all(texts)).join('')
      return files.every((file) => text.includes(file))
    })
  }

  /** A machine of the test's own with the source that the snippet describes. */
  async function machine(at: 'primary' | 0, key: Key, { keyOf = key, token, isFlat }: SourceDraft = {}) {
    const home = await newHome(fleet.dir)
    const cwd = await mkdtemp(join(fleet.dir, 'work-'))
    const folder = join(home, 'root')
    const [, pasted = ''] = /<<END\n(.*?\n)END/s.exec(snippetText(debian, { base: url(at, key), key })) ?? []
    const source = isFlat ? pasted.replace(/Suites: .*\nComponents: .*/, 'Suites: ./') : pasted
    const withSources = source.replace('Types: deb', isFlat ? 'Types: deb' : 'Types: deb deb-src')
    const components = withSources.replace('Components: main', 'Components: main contrib')
    const variables = await aptRoot(folder, {
      [`etc/apt/sources.list.d/${key}.sources`]: components.replace(' /etc/', ` ${folder}/etc/`),
      [`etc/apt/keyrings/${key}.asc`]: await (await get(`${url('primary', keyOf)}/key.asc`)).text(),
      ...(token === undefined
        ? {}
        : { 'etc/apt/auth.conf.d/a.conf': `machine ${url(at, key)} login admin password ${token}\n` }),
    })
    return { cwd, home, variables }
  }
})

function apt(at: RunOptions, ...args: string[]): Promise<string> {
  return succeeds(APT, ['-y', ...args], at)
}

function installed({ home, ...at }: RunOptions): Promise<string> {
  const format = '-f=${' + 'Package} ${' + 'Version}\n'
  return succeeds(DPKG, ['--admindir', join(home, 'root/var/lib/dpkg'), '-W', format], { home, ...at })
}
