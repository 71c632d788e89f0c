/**
 * The real ansible-galaxy, an old and a new one, at a node with private repositories. It publishes, installs, downloads and verifies own and
 * mirrored collections. A scripted server stands in for Galaxy. Every run has a home of its own and names its server.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { environmentOf } from '../../deploy/client-variables.js'
import { ansible } from '../../formats/ansible.js'
import { TOKEN } from '../../protocol/format/client-guide.js'
import { guidesOf } from '../../protocol/format/client-lines.js'
import {
  collectionEntries,
  collectionTgz,
  type GalaxyUpstream,
  galaxyUpstream,
  publishRequest,
} from '../support/ansible-package.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { built, type Client, fails, missing, newHome, program, type RunOptions, run, succeeds } from './client.js'
import { checkLockFile } from './lock-files.js'
import { cutOff } from './nodes.js'

const [OLD, NEW, GPG] = [built('ansible-galaxy-old'), built('ansible-galaxy'), program('gpg')]
const NAME = 'your_namespace.your_collection'
const REQUIREMENTS = `collections:\n  - name: ${NAME}\n    version: 1.0.0\n  - name: far.lib\n    version: 2.0.0\n`

describe('ansible-galaxy', { skip: missing(OLD).skip || missing(NEW).skip }, () => {
  let fleet: TestFleet
  let upstream: GalaxyUpstream
  let token: string
  const base = (key: string) => `${fleet.nodeUrls[0]}/repository/${key}`
  const guide = (key: string) =>
    guidesOf(ansible, { base: base(key), key, user: 'admin', isPublic: false })[0] ?? assert.fail()
  const installedIn = ({ home }: RunOptions, name: string, file: string) =>
    join(home, '.ansible/collections/ansible_collections', name.replace('.', '/'), file)
  const versionOf = async (at: RunOptions, name: string): Promise<string> =>
    JSON.parse(await readFile(installedIn(at, name, 'MANIFEST.json'), 'utf8')).collection_info.version
  const install = (...args: string[]) => ['collection', 'install', ...args]
  const change = async (key: string, fields: object) => {
    await fleet.api('PATCH', `/api/v1/repositories/${key}`, fields)
    await fleet.settled()
  }

  /** `key`: the repository that `cairn run` would set. Without one, the default server is the stand-in, which has none of the own collections. */
  async function project(key?: string, files: Record<string, string | Buffer> = {}): Promise<RunOptions> {
    const home = await newHome(fleet.dir)
    const cwd = join(home, 'project')
    await mkdir(cwd)
    for (const [path, content] of Object.entries(files)) {
      await mkdir(dirname(join(cwd, path)), { recursive: true })
      await writeFile(join(cwd, path), content)
    }
    const { variables = {} } = key
      ? (environmentOf(ansible, { base: base(key), key, token, folder: home }) ?? assert.fail())
      : {}
    return { cwd, home, variables: { ...variables, ANSIBLE_GALAXY_SERVER: upstream.url }, deadlineMs: 120_000 }
  }

  async function follow(
    { command }: Client,
    at: RunOptions,
    key: string,
    step: 'publish' | 'install',
  ): Promise<string> {
    const { configure, logIn, [step]: lines } = guide(key)
    await writeFile(join(at.cwd, configure?.file ?? assert.fail()), configure?.code ?? '')
    const script = [logIn?.code, lines?.code].join('\n').replaceAll('ansible-galaxy', `'${command?.[0]}'`)
    return succeeds(program('sh'), ['-ec', script.replaceAll(TOKEN, token)], at)
  }

  async function source(version: string): Promise<RunOptions> {
    const [namespace, name] = NAME.split('.')
    const dependencies = { 'far.lib': '>=1.0.0,<3.0.0' }
    const at = await project(undefined, {
      'galaxy.yml': JSON.stringify({ namespace, name, version, readme: 'README.md', authors: ['Ann'], dependencies }),
      'README.md': 'Yours',
      'meta/runtime.yml': 'requires_ansible: ">=2.14"\n',
      'roles/web/files/large.bin': randomBytes(3_000_000),
    })
    await symlink('../../README.md', join(at.cwd, 'roles/web/README.md'))
    return at
  }

  before(async () => {
    upstream = await galaxyUpstream()
    const dependencies = { 'far.base': '*' }
    upstream.offer(
      'far.lib',
      ['3.0.0', '2.1.0', '2.0.0', '1.0.0'].map((version) => ({ version, dependencies })),
    )
    upstream.offer('far.base', [{ version: '1.0.0' }])
    upstream.offer('Far.Tools', [{ version: '1.0.0' }])
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    token = fleet.admin.replace('Bearer ', '')
    const upstream_auth = { header: 'Authorization', value: 'Token of-the-hub' }
    for (const more of [
      { key: 'own' },
      { key: 'far', repo_type: 'remote', upstream_url: upstream.url, upstream_auth },
      { key: 'all', repo_type: 'virtual', members: ['own', 'far'], publish_to: 'own' },
      {
        key: 'chained',
        repo_type: 'remote',
        upstream_url: `${fleet.primaryUrl}/repository/all`,
        upstream_auth: { token },
      },
    ])
      await fleet.api('POST', '/api/v1/repositories', { format: 'ansible', is_public: false, ...more })
    await fleet.settled()
  })
  after(async () => {
    await fleet.close()
    await upstream.close()
  })

  for (const [client, version] of [
    [OLD, '1.0.0'],
    [NEW, '1.1.0'],
  ] as const) {
    it(`${client.name}: the guide publishes a collection, and installs it with its mirrored dependencies`, async () => {
      assert.match(await follow(client, await source(version), 'own', 'publish'), /successfully published/)
      const at = await project()
      await follow(client, at, 'all', 'install')
      const versions = await Promise.all([NAME, 'far.lib', 'far.base'].map((name) => versionOf(at, name)))
      assert.deepEqual(versions, [version, '2.1.0', '1.0.0'])
      assert.equal(await readFile(installedIn(at, NAME, 'roles/web/README.md'), 'utf8'), 'Yours')
      assert.ok(upstream.asked.every(({ path }) => !path.includes('your_')))
      assert.equal(upstream.asked.at(-1)?.headers.authorization, 'Token of-the-hub')
    })

    it(`${client.name}: requirements.yml is installed and downloaded, and verify finds a changed file`, async () => {
      const at = await project('all', { 'requirements.yml': REQUIREMENTS })
      await succeeds(client, install('-r', 'requirements.yml'), at)
      assert.deepEqual([await versionOf(at, NAME), await versionOf(at, 'far.lib')], ['1.0.0', '2.0.0'])
      await succeeds(client, ['collection', 'download', '-r', 'requirements.yml', '-p', 'saved'], at)
      assert.deepEqual((await readdir(join(at.cwd, 'saved'))).sort(), [
        'far-base-1.0.0.tar.gz',
        'far-lib-2.0.0.tar.gz',
        'requirements.yml',
        'your_namespace-your_collection-1.0.0.tar.gz',
      ])
      await succeeds(client, ['collection', 'verify', NAME, 'far.lib'], at)
      await writeFile(installedIn(at, 'far.lib', 'code.txt'), 'changed')
      assert.match(await fails(client, ['collection', 'verify', 'far.lib'], at), /code\.txt/)
    })
  }

  it('requirements.yml is checked as a lock file', async () => {
    const { cwd } = await project(undefined, { 'requirements.yml': REQUIREMENTS })
    await checkLockFile(cwd, 'requirements.yml', fleet.nodeUrls[0] ?? '', 'all', token)
  })

  it("the repository's own address works without api/, also for a mirror of another Cairn repository", async () => {
    for (const address of [base('chained'), `${base('chained')}/`]) {
      const at = await project()
      await succeeds(NEW, install('--server', address, '--token', token, NAME), at)
      assert.deepEqual([await versionOf(at, NAME), await versionOf(at, 'far.lib')], ['1.1.0', '2.1.0'])
    }
  })

  it("an upstream's collection with capital letters is installed under that name", async () => {
    const at = await project('all')
    await succeeds(NEW, install('Far.Tools'), at)
    assert.equal(await versionOf(at, 'Far.Tools'), '1.0.0')
  })

  it('a virtual repository takes a publish into its local member', async () => {
    const at = await project('all', { 'new.tar.gz': collectionTgz('acme.through', '1.0.0+build.1') })
    await succeeds(NEW, ['collection', 'publish', '--import-timeout', '20', 'new.tar.gz'], at)
    await succeeds(NEW, install('acme.through'), await project('own'))
  })

  it('a user name and a password work in place of the token', async () => {
    const server = `[galaxy_server.cairn]\nurl = ${base('own')}/api/\nusername = admin\npassword = ${token}\n`
    const at = await project(undefined, { 'ansible.cfg': `[galaxy]\nserver_list = cairn\n${server}` })
    await succeeds(NEW, install('--no-deps', NAME), at)
  })

  it('a missing token and a taken version are refused in words', async () => {
    assert.match(await fails(NEW, install('--server', `${base('own')}/api/`, NAME), await project()), /HTTP Code: 401/)
    const at = await project('own', { 'other.tar.gz': collectionTgz(NAME, '1.0.0') })
    assert.match(
      await fails(NEW, ['collection', 'publish', 'other.tar.gz'], at),
      /is here already,\s+with other\s+bytes/,
    )
  })

  it('the client follows the pages of a long list, and notices a removal despite its cache', async () => {
    const authorization = fleet.admin
    // The highest version is published first, so it is on the second page.
    for (let patch = 101; patch >= 0; patch--) {
      const { path, headers, ...request } = publishRequest(collectionTgz('acme.long', `1.0.${patch}`))
      await (await fetch(base('own') + path, { ...request, headers: { ...headers, authorization } })).text()
    }
    const at = await project('own')
    await succeeds(NEW, install('acme.long'), at)
    assert.equal(await versionOf(at, 'acme.long'), '1.0.101')
    await fetch(`${base('own')}/api/v3/collections/acme/long/versions/1.0.101/`, {
      method: 'DELETE',
      headers: { authorization },
    })
    await succeeds(NEW, install('--force', 'acme.long'), at)
    assert.equal(await versionOf(at, 'acme.long'), '1.0.100')
  })

  it('a blocked version is avoided despite the cache, and a blocked collection is refused with the reason', async () => {
    const at = await project('all')
    await succeeds(NEW, install('far.lib'), at)
    await change('far', { blocked: [{ name: 'far.lib', versions: '>=3', reason: 'It leaks' }] })
    await succeeds(NEW, install('--force', 'far.lib'), at)
    assert.equal(await versionOf(at, 'far.lib'), '2.1.0')
    await change('far', { blocked: [{ name: 'far.lib', reason: 'Leaking' }] })
    assert.match(await fails(NEW, install('--force', 'far.lib'), at), /Leaking/)
    await change('far', { blocked: [] })
  })

  it('a publish that is quarantined ends with the reason, also when it is repeated', async () => {
    await fleet.api('POST', '/api/v1/repositories', {
      key: 'reviewed',
      format: 'ansible',
      quarantine_new_versions: true,
    })
    await fleet.settled()
    const at = await project('reviewed', { 'new.tar.gz': collectionTgz('acme.fresh', '1.0.0') })
    for (const attempt of ['first', 'second']) {
      const { code, output } = await run(NEW, ['collection', 'publish', '--import-timeout', '20', 'new.tar.gz'], at)
      assert.equal(code, 0, output)
      assert.match(output, /import warning message: .*acme\.fresh/s, attempt)
    }
  })

  for (const client of [OLD, NEW])
    it(`${client.name} follows the pages of a collection with more than 100 versions`, async () => {
      upstream.offer(
        'far.many',
        Array.from({ length: 101 }, (_, minor) => ({ version: `1.${100 - minor}.0` })),
      )
      const at = await project('far')
      await succeeds(client, install('far.many:<1.1.0'), at)
      assert.equal(await versionOf(at, 'far.many'), '1.0.0')
    })

  it("an upstream's signature is checked through the mirror", missing(GPG), async () => {
    const manifest = collectionEntries('far.signed', '1.0.0')[0].content ?? ''
    const at = await project('far', { 'MANIFEST.json': Buffer.from(manifest) })
    const gpg = (...args: string[]) => succeeds(GPG, ['--batch', '--passphrase', '', ...args], at)
    try {
      await gpg('--quick-generate-key', 'hub@example.test', 'ed25519')
      const signature = await gpg('--armor', '--detach-sign', '--output', '-', 'MANIFEST.json')
      const document = { signatures: [{ signature }] }
      upstream.offer('far.signed', [
        { version: '2.0.0', document },
        { version: '1.0.0', document },
      ])
      const strict = ['--keyring', join(at.home, '.gnupg/pubring.kbx'), '--required-valid-signature-count', '+1']
      assert.match(await fails(NEW, install(...strict, 'far.signed:2.0.0'), at), /Signature\s+verification\s+failed/)
      await succeeds(NEW, install(...strict, 'far.signed:1.0.0'), at)
    } finally {
      await run(program('gpgconf'), ['--kill', 'gpg-agent'], at)
    }
  })

  it('a node that is cut off installs what it has served before', async () => {
    await succeeds(NEW, install(NAME), await project('all'))
    await cutOff(fleet)
    const at = await project('all')
    await succeeds(NEW, install(NAME), at)
    assert.deepEqual([await versionOf(at, NAME), await versionOf(at, 'far.base')], ['1.1.0', '1.0.0'])
  })
})
