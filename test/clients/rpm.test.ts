/**
 * The real dnf and createrepo_c over packages that rpmbuild made and curl published: signed indexes, installation into a root of the
 * test's own, updates, groups, advisories, mirrors, private and virtual repositories. With the primary stopped, a new machine installs from
 * a node.
 */
import assert from 'node:assert/strict'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { type TestFleet, testFleet, untilDespiteErrors } from '../support/fleet.js'
import { scriptedUpstream } from '../support/upstream.js'
import { fails, missing, newHome, program, type RunOptions, succeeds } from './client.js'
import { cutOff } from './nodes.js'

const DNF = program('dnf')
const RPMBUILD = program('rpmbuild')
const CURL = program('curl')
const [CREATEREPO, SQLITEREPO] = [program('createrepo_c'), program('sqliterepo_c')]

const skip = [DNF, RPMBUILD, CURL, CREATEREPO].map((client) => missing(client).skip).find((reason) => reason !== false)
/** dnf changes a root folder for its owner only. */
const root = { skip: process.getuid?.() === 0 ? false : 'only root can install packages' }
/** `dnf`: the options that keep dnf to this machine's folder. */
type Machine = RunOptions & { dnf: string[] }
interface MachineDraft {
  password?: string
  /** The repository whose key is trusted. */
  keyOf?: Key
  isSigned?: boolean
  /** A file with the trusted keys, instead of the repository's. */
  keyFile?: string
}
const REPOSITORIES = { packages: true, closed: false }
type Key = keyof typeof REPOSITORIES | 'all' | 'far' | 'both'

const COMPS = `<?xml version="1.0" encoding="UTF-8"?>
<comps><group><id>mosses</id><name>Mosses</name><description>All of them</description><uservisible>true</uservisible>
<packagelist><packagereq type="mandatory">moss</packagereq></packagelist></group></comps>`
const UPDATES = `<?xml version="1.0" encoding="UTF-8"?>
<updates><update from="cairn" status="stable" type="security" version="1"><id>MOSS-1</id><title>A better moss</title>
<issued date="2026-12-01 00:00:00"/><severity>Important</severity><description>Grows</description>
<pkglist><collection><package name="moss" version="1.1" release="1" epoch="0" arch="noarch">
<filename>moss-1.1-1.noarch.rpm</filename></package></collection></pkglist></update></updates>`

const MODULES = `---
document: modulemd
version: 2
data:
  name: meadow
  stream: "1"
  version: 1
  context: c0ffee42
  arch: noarch
  summary: A meadow
  description: With flowers
  license: {module: [MIT]}
  profiles: {default: {rpms: []}}
...
`

describe('dnf', { skip: skip ?? false }, () => {
  let fleet: TestFleet
  let made: Map<string, Buffer>
  const url = (at: 'primary' | number, key: Key) =>
    `${at === 'primary' ? fleet.primaryUrl : fleet.nodeUrls[at]}/repository/${key}`

  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    for (const [key, is_public] of Object.entries(REPOSITORIES))
      await fleet.api('POST', '/api/v1/repositories', { key, name: key, format: 'rpm', repo_type: 'local', is_public })
    const members = Object.keys(REPOSITORIES)
    await fleet.api('POST', '/api/v1/repositories', {
      key: 'all',
      name: 'all',
      format: 'rpm',
      repo_type: 'virtual',
      is_public: false,
      members,
    })
    for (const key of [...Object.keys(REPOSITORIES), 'all'] as Key[])
      await untilDespiteErrors(async () => (await repomd(0, key)).startsWith('<?xml'))
    made = await build(['moss', '1.0'], ['moss', '1.1'], ['leaf', '1.0', 'Requires: moss >= 1.1'], ['stone', '1.0'])
  })
  after(() => fleet.close())

  it('uses an empty repository', async () => {
    assert.equal(await dnf(['repoquery'], await machine('primary', 'packages')), '')
  })

  it('installs and upgrades what curl published, with the groups, modules and advisories beside it', root, async () => {
    await publish('packages', 'moss-1.0')
    await put('packages', 'repodata/comps.xml', Buffer.from(COMPS))
    const at = await machine('primary', 'packages')
    assert.match(await dnf(['install', 'moss'], at), /Installed:\s+moss-1\.0-1\.noarch/)
    assert.equal(await readFile(join(at.cwd, 'root/usr/share/moss'), 'utf8'), 'moss 1.0\n')
    await put('packages', 'repodata/updateinfo.xml', Buffer.from(UPDATES))
    await put('packages', 'repodata/modules.yaml', Buffer.from(MODULES))
    await publish('packages', 'moss-1.1')
    await publish('packages', 'leaf-1.0')
    await untilDespiteErrors(async () => {
      const types = [...(await repomd('primary', 'packages')).matchAll(/<data type="(\w+)"/g)].map(([, type]) => type)
      return ['group', 'modules', 'updateinfo'].every((type) => types.includes(type))
    })
    assert.match(await dnf(['updateinfo', 'list', '--refresh'], at), /MOSS-1\s+Important\/Sec\.\s+moss-1\.1-1/)
    assert.match(await dnf(['upgrade', '--security'], at), /Upgraded:\s+moss-1\.1-1\.noarch/)
    assert.match(await dnf(['install', 'leaf'], at), /Installed:\s+leaf-1\.0-1\.noarch/)
    assert.match(await dnf(['group', 'list'], at), /Mosses/)
    assert.match(await dnf(['module', 'list'], at), /meadow\s+1\s/)
  })

  it('refuses indexes that another key signed', async () => {
    const at = await machine('primary', 'packages', { keyOf: 'closed' })
    assert.match(await dnfFails(['repoquery'], at), /GPG|signature/i)
  })

  it('goes on with the old key while a new one replaces it', async () => {
    const old = await machine('primary', 'packages')
    await dnf(['makecache'], old)
    const before = await (await fetch(`${url('primary', 'packages')}/repodata/repomd.xml.key`)).arrayBuffer()
    await fleet.api('POST', '/api/v1/repositories/packages/rotate-key', {})
    await writeFile(join(old.cwd, 'old.asc'), Buffer.from(before))
    const onlyOld = await machine('primary', 'packages', { keyFile: join(old.cwd, 'old.asc') })
    for (const at of [old, onlyOld, await machine('primary', 'packages')]) await dnf(['makecache', '--refresh'], at)
    const keys = await fetch(`${url('primary', 'packages')}/repodata/repomd.xml.key`)
    await writeFile(join(old.cwd, 'both.asc'), Buffer.from(await keys.arrayBuffer()))
    await succeeds(program('rpm'), ['--root', old.cwd, '--import', join(old.cwd, 'both.asc')], old)
    assert.equal((await succeeds(program('rpm'), ['--root', old.cwd, '-qa', 'gpg-pubkey*'], old)).split('\n').length, 3)
  })

  it('mirrors a repository whose dependencies are complete and whose indexes createrepo_c reads', async () => {
    await fleet.settled()
    const at = await machine(0, 'packages')
    await dnf(['repoclosure'], at)
    await dnf(['reposync', '--download-metadata', '--norepopath', '-p', 'mirror'], at)
    const mirror = join(at.cwd, 'mirror')
    assert.deepEqual((await readdir(join(mirror, 'Packages'))).length, 3)
    assert.doesNotMatch(await succeeds(SQLITEREPO, [mirror], at), /warning|error/i)
  })

  it('needs credentials for a private repository, and sees everything in a virtual one', async () => {
    await publish('closed', 'stone-1.0')
    await untilDespiteErrors(async () => (await listAt('all')).includes('stone-1.0'))
    await fleet.settled()
    assert.match(await dnfFails(['repoquery'], await machine(0, 'closed')), /401/)
    const [, password = ''] = fleet.admin.split(' ')
    const own = await machine(0, 'closed', { password })
    assert.equal(await dnf(['repoquery'], own), 'stone-0:1.0-1.noarch\n')
    const names = (await dnf(['repoquery', '--qf', '%{name}-%{version}'], await machine(0, 'all', { password }))).trim()
    assert.deepEqual(names.split('\n').sort(), ['leaf-1.0', 'moss-1.0', 'moss-1.1', 'stone-1.0'])
  })

  it('reads the advisories, groups and module streams of all members of a virtual repository', root, async () => {
    await put('closed', 'repodata/updateinfo.xml', Buffer.from(UPDATES.replace('MOSS-1', 'MOSS-2')))
    await put(
      'closed',
      'repodata/comps.xml',
      Buffer.from(COMPS.replace('mosses', 'stones').replace('Mosses', 'Stones')),
    )
    await put('closed', 'repodata/modules.yaml', Buffer.from(MODULES.replace('meadow', 'quarry')))
    await fleet.settled()
    const at = await machine('primary', 'all', { password: fleet.admin.split(' ')[1] ?? '' })
    assert.match(await dnf(['module', 'list'], at), /meadow\s+1\s.*quarry\s+1\s/s)
    assert.deepEqual((await dnf(['group', 'list'], at)).match(/Mosses|Stones/g)?.sort(), ['Mosses', 'Stones'])
    await dnf(['install', 'moss-1.0'], at)
    assert.deepEqual((await dnf(['updateinfo', 'list'], at)).match(/MOSS-\d/g)?.sort(), ['MOSS-1', 'MOSS-2'])
  })

  it('installs through a node from an upstream that createrepo_c made', root, async () => {
    const { cwd, home } = await plain()
    for (const [name, bytes] of made) await writeFile(join(cwd, `${name}.rpm`), bytes)
    await succeeds(CREATEREPO, ['--simple-md-filenames', '.'], { cwd, home })
    const upstream = await scriptedUpstream(({ url = '' }, response) => {
      readFile(join(cwd, url)).then(
        (bytes) => response.end(bytes),
        () => response.writeHead(404).end(),
      )
    })
    try {
      const draft = { key: 'far', name: 'far', format: 'rpm', repo_type: 'remote', is_public: true }
      await fleet.api('POST', '/api/v1/repositories', { ...draft, upstream_url: upstream.url })
      await untilDespiteErrors(async () => (await repomd(0, 'far')).startsWith('<?xml'))
      const at = await machine(0, 'far', { isSigned: false })
      assert.match(await dnf(['install', 'leaf'], at), /Installed:\s+leaf-1\.0-1\.noarch\s+moss-1\.1-1\.noarch/)
      // Together with packages that were published here, with one signature.
      const members = ['closed', 'far']
      await fleet.api('POST', '/api/v1/repositories', { ...draft, key: 'both', repo_type: 'virtual', members })
      await untilDespiteErrors(async () => (await repomd(0, 'both')).startsWith('<?xml'))
      const [, password = ''] = fleet.admin.split(' ')
      const both = await machine(0, 'both', { password })
      const found = await dnf(['repoquery', '--qf', '%{name}-%{version} %{repoid}'], both)
      assert.deepEqual(
        found.trim().split('\n').sort(),
        ['leaf-1.0', 'moss-1.0', 'moss-1.1', 'stone-1.0'].map((name) => `${name} cairn`),
      )
      assert.match(await dnf(['install', 'leaf', 'stone'], both), /Installed:\s+leaf-1\.0-1\.noarch/)
      assert.match(await dnf(['provides', '/usr/share/moss'], both), /moss-1\.1-1\.noarch/)
    } finally {
      await upstream.close()
    }
  })

  it('no longer finds a removed package', async () => {
    await succeeds(
      CURL,
      ['-fsS', '-X', 'DELETE', ...login(), `${url('primary', 'packages')}/Packages/moss-1.0-1.noarch.rpm`],
      await plain(),
    )
    await untilDespiteErrors(async () => !(await listAt('packages')).includes('moss-1.0-1'))
    const at = await machine('primary', 'packages')
    assert.equal(await dnf(['repoquery', 'moss'], at), 'moss-0:1.1-1.noarch\n')
  })

  it('installs from a node while the primary is stopped', root, async () => {
    await untilDespiteErrors(async () => (await repomd(0, 'packages')) === (await repomd('primary', 'packages')))
    await dnf(['makecache'], await machine(0, 'packages'))
    await cutOff(fleet)
    const at = await machine(0, 'packages')
    assert.match(await dnf(['install', 'leaf'], at), /Installed:\s+leaf/)
    const [, password = ''] = fleet.admin.split(' ')
    assert.match(await dnf(['install', 'stone'], await machine(0, 'both', { password })), /Installed:\s+stone/)
  })

  /** Builds packages without payload of interest, and returns their bytes by `name-version`. */
  async function build(...drafts: [name: string, version: string, more?: string][]): Promise<Map<string, Buffer>> {
    const at = await plain()
    const specs = drafts.map(([name, version, more = '']) => ({ name, version, more }))
    for (const { name, version, more } of specs)
      await writeFile(
        join(at.cwd, `${name}-${version}.spec`),
        [
          `Name: ${name}\nVersion: ${version}\nRelease: 1\nSummary: A ${name}\nLicense: MIT\nBuildArch: noarch\n${more}`,
          `%description\nA ${name}\n%install\nmkdir -p %{buildroot}/usr/share`,
          `echo ${name} ${version} > %{buildroot}/usr/share/${name}\n%files\n/usr/share/${name}\n`,
        ].join('\n'),
      )
    const files = specs.map(({ name, version }) => `${name}-${version}.spec`)
    await succeeds(RPMBUILD, ['--define', `_topdir ${at.cwd}/top`, '-bb', ...files], at)
    const folder = join(at.cwd, 'top/RPMS/noarch')
    const read = specs.map(
      async ({ name, version }): Promise<[string, Buffer]> => [
        `${name}-${version}`,
        await readFile(join(folder, `${name}-${version}-1.noarch.rpm`)),
      ],
    )
    return new Map(await Promise.all(read))
  }

  /** Uploads a package, and waits until the indexes list it. */
  async function publish(key: Key, name: string): Promise<void> {
    await put(key, 'upload', made.get(name) ?? Buffer.alloc(0))
    await untilDespiteErrors(async () => (await listAt(key)).includes(`Packages/${name}-1.noarch.rpm`))
  }

  async function put(key: Key, path: string, bytes: Buffer): Promise<void> {
    const at = await plain()
    await writeFile(join(at.cwd, 'upload'), bytes)
    await succeeds(CURL, ['-fsS', ...login(), '-T', 'upload', `${url('primary', key)}/${path}`], at)
  }

  function login(): string[] {
    return ['-H', `Authorization: ${fleet.admin}`]
  }

  async function repomd(at: 'primary' | number, key: Key): Promise<string> {
    const reply = await fetch(`${url(at, key)}/repodata/repomd.xml`, { headers: { authorization: fleet.admin } })
    return reply.text()
  }

  async function listAt(key: Key): Promise<string> {
    const [, path] = /href="([^"]+-primary[^"]+)"/.exec(await repomd('primary', key)) ?? []
    const reply = await fetch(`${url('primary', key)}/${path}`, { headers: { authorization: fleet.admin } })
    return gunzipSync(await reply.arrayBuffer()).toString()
  }

  function dnf(args: string[], { dnf: options, ...at }: Machine): Promise<string> {
    return succeeds(DNF, [...options, ...args], at)
  }

  function dnfFails(args: string[], { dnf: options, ...at }: Machine): Promise<string> {
    return fails(DNF, [...options, ...args], at)
  }

  async function plain(): Promise<RunOptions> {
    const home = await newHome(fleet.dir)
    return { cwd: home, home }
  }

  /** A new machine that knows one repository. */
  async function machine(
    at: 'primary' | number,
    key: Key,
    { password, keyOf = key, isSigned = true, keyFile }: MachineDraft = {},
  ): Promise<Machine> {
    const { home } = await plain()
    const settings = [
      '[main]',
      ...['cachedir=cache', 'persistdir=state', 'logdir=log', 'reposdir=none', 'varsdir=none'].map((line) =>
        line.replace('=', `=${home}/`),
      ),
      'pluginconfpath=/none',
      '[cairn]',
      'name=cairn',
      `baseurl=${url(at, key)}`,
      'gpgcheck=0',
      `repo_gpgcheck=${isSigned ? 1 : 0}`,
      `gpgkey=${keyFile === undefined ? `${url(at, keyOf)}/repodata/repomd.xml.key` : `file://${keyFile}`}`,
      ...(password === undefined ? [] : ['username=admin', `password=${password}`]),
    ]
    await writeFile(join(home, 'dnf.conf'), `${settings.join('\n')}\n`)
    return {
      cwd: home,
      home,
      dnf: [
        '-c',
        `${home}/dnf.conf`,
        `--installroot=${home}/root`,
        '--releasever=9',
        '-y',
        '--disableplugin=versionlock',
      ],
    }
  }
})
