/**
 * The real Composer, of Debian and the newest, set up by the lines of the guide. It installs own and mirrored packages at a node, audits
 * them, and is refused blocked ones. A scripted index and a scripted forge stand in for the public ones.
 */
import assert from 'node:assert/strict'
import { mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { environmentOf } from '../../deploy/client-variables.js'
import { composer } from '../../formats/composer.js'
import { TOKEN } from '../../protocol/format/client-guide.js'
import { guidesOf } from '../../protocol/format/client-lines.js'
import { affected, archiveOf, imported, osv, rated, wholeEcosystems } from '../advisories/osv.js'
import { cairn } from '../deploy/scripted.js'
import { type ComposerUpstream, composerUpstream, composerZip } from '../support/composer-package.js'
import { type TestFleet, testFleet, untilDespiteErrors } from '../support/fleet.js'
import { built, type Client, fails, missing, newHome, program, type RunOptions, run, succeeds } from './client.js'
import { checkLockFile } from './lock-files.js'
import { cutOff } from './nodes.js'

const [OLD, NEW] = [program('composer'), built('composer-new')]
const NAME = 'your-vendor/your-package'
const FORGE_TOKEN = 'a-token-for-the-forge'

describe('Composer', { skip: missing(OLD).skip || missing(NEW).skip }, () => {
  let fleet: TestFleet
  let upstream: ComposerUpstream
  let token: string
  const projects = new Map<Client, RunOptions>()
  const base = (key: string) => `${fleet.nodeUrls[0]}/repository/${key}`
  const guide = (key: string) =>
    guidesOf(composer, { base: base(key), key, user: 'admin', isPublic: false })[0] ?? assert.fail()
  const textOf = ({ cwd }: RunOptions, path: string) => readFile(join(cwd, path), 'utf8')
  const ask = async (path: string, init?: RequestInit) =>
    (await fetch(base(path), { ...init, headers: { authorization: fleet.admin } })).text()
  const paste = ({ command }: Client, at: RunOptions, ...lines: (string | undefined)[]) =>
    succeeds(
      program('sh'),
      ['-ec', [`composer() { '${command?.[0]}' "$@"; }`, ...lines].join('\n').replaceAll(TOKEN, token)],
      at,
    )

  /** A project without a cache. Requests for the public repository end at the stand-in. `key`: the repository that `cairn run` would set. */
  async function project(manifest?: object, key?: string): Promise<RunOptions> {
    const home = await newHome(fleet.dir)
    const cwd = join(home, 'project')
    await mkdir(cwd)
    if (manifest) await writeFile(join(cwd, 'composer.json'), JSON.stringify(manifest))
    const { files = {}, variables = {} } = key
      ? (environmentOf(composer, { base: base(key), key, token, folder: home }) ?? assert.fail())
      : {}
    for (const [name, text] of Object.entries(files)) await writeFile(join(home, name), text)
    const quiet = { COMPOSER_NO_INTERACTION: '1', COMPOSER_ALLOW_SUPERUSER: '1', COMPOSER_ROOT_VERSION: '1.0.0' }
    return {
      cwd,
      home,
      variables: {
        ...variables,
        ...quiet,
        COMPOSER_CACHE_DIR: '/dev/null',
        https_proxy: upstream.index.url,
        COLUMNS: '500',
      },
    }
  }

  before(async () => {
    upstream = await composerUpstream(`Bearer ${FORGE_TOKEN}`)
    const { serve, entry, index, forge } = upstream
    serve('/p2/far/lib.json', {
      packages: { 'far/lib': [entry('far/lib', 'v1.1.0', '2'), entry('far/lib', 'v1.0.0', '1')] },
    })
    serve('/p2/far/tool~dev.json', { packages: { 'far/tool': [entry('far/tool', 'dev-main', '3')] } })
    serve('/advisories/', { advisories: [] })
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'], remoteCacheBytes: 1 } })
    token = fleet.admin.replace('Bearer ', '')
    const upstream_other_auth = { forge: { url: `${forge.url}far/`, token: FORGE_TOKEN } }
    for (const more of [
      { key: 'own' },
      { key: 'far', repo_type: 'remote', upstream_url: index.url, upstream_other_auth },
      { key: 'all', repo_type: 'virtual', members: ['own', 'far'] },
    ])
      await fleet.api('POST', '/api/v1/repositories', { format: 'composer', is_public: false, ...more })
    await fleet.settled()
    const source = await project({ name: NAME, description: 'Yours', require: { 'far/lib': '^1.0' } })
    await paste(
      OLD,
      source,
      'git init -q; git add .; git -c user.name=ci -c user.email=ci@example.test commit -qm first',
      guide('own').publish?.code,
    )
  })
  after(async () => {
    await fleet.close()
    await upstream.close()
  })

  for (const client of [OLD, NEW]) {
    it(`${client.name}: the guide installs an own package and its mirrored dependency, and the lock file names only the registry`, async () => {
      const at = await project()
      projects.set(client, at)
      const { configure, logIn, install } = guide('all')
      await paste(client, at, configure?.code, logIn?.code, `${install?.code} far/tool:dev-main`)
      assert.deepEqual(
        [await textOf(at, 'vendor/far/lib/code.txt'), await textOf(at, 'vendor/far/tool/code.txt')],
        ['commit 2', 'commit 3'],
      )
      assert.deepEqual(new Set((await textOf(at, 'composer.lock')).match(/http:\/\/[^/]+/g)), new Set(fleet.nodeUrls))
      await checkLockFile(at.cwd, 'composer.lock', fleet.nodeUrls[0] ?? '', 'all', token)
      await untilDespiteErrors(async () => (await ask('all/search.json?q=yours')).includes(NAME))
      assert.match(await succeeds(client, ['search', 'yours'], at), /your-package +Yours/)
    })

    it(`${client.name}: an own branch is installed although nobody can audit it, and the audit fails in words`, async () => {
      const manifest = { name: 'acme/log', extra: { 'branch-alias': { 'dev-fix/dates': '2.x-dev' } } }
      await ask('own/?version=dev-fix/dates', { method: 'PUT', body: composerZip(manifest, client.name) })
      const at = await project({ require: { 'acme/log': '^2@dev' } }, 'own')
      await succeeds(client, ['update'], at)
      assert.equal(await textOf(at, 'vendor/acme/log/code.txt'), client.name)
      assert.match(await fails(client, ['audit'], at), /nothing was audited/)
    })

    it(`${client.name}: renewing a lock file keeps the build of an own branch`, async () => {
      const upload = (code: string) =>
        ask(`own/?version=dev-${client.name}`, { method: 'PUT', body: composerZip({ name: 'acme/kept' }, code) })
      await upload('locked')
      const at = await project({ require: { 'acme/kept': `dev-${client.name}` } }, 'own')
      await succeeds(client, ['update'], at)
      await upload('newer')
      await succeeds(client, ['update', '--lock'], at)
      assert.equal(await textOf(at, 'vendor/acme/kept/code.txt'), 'locked')
    })
  }

  it("the newest Composer avoids what the upstream flags as malware, and a forge's archives are never evicted", async () => {
    const versions = [upstream.entry('far/worm', '1.1.0', '5'), upstream.entry('far/worm', '1.0.0', '4')]
    upstream.serve('/p2/far/worm.json', {
      packages: { 'far/worm': versions },
      filter: { malware: [{ constraint: '1.1.0' }] },
    })
    const at = await project({ require: { 'far/worm': '^1' } }, 'far')
    await succeeds(NEW, ['update'], at)
    assert.equal(await textOf(at, 'vendor/far/worm/code.txt'), 'commit 4')
    const again = await fetch(`${fleet.primaryUrl}/repository/far/far/lib/1.1.0/${'2'.repeat(40)}.zip`, {
      headers: { authorization: fleet.admin },
    })
    assert.match(await again.text(), /^PK/)
    assert.equal(upstream.forge.count('/far/lib/zipball/2'), 1)
  })

  it("the newest Composer refuses a lock file with malware, and only the documents in the upstream's summary are read", async () => {
    const packages = ['far/bug', 'far/harmless'].map((name) => upstream.entry(name, '1.0.0', '8'))
    upstream.serve('/p2/far/bug.json', {
      packages: { 'far/bug': packages.slice(0, 1) },
      filter: { malware: [{ constraint: '1.0.0', reason: 'It steals' }] },
    })
    upstream.serve('/malware.json', { filter: { malware: { 'far/bug': '1.0.0' } } })
    const at = await project({ require: { 'far/bug': '*', 'far/harmless': '*' } }, 'all')
    await writeFile(join(at.cwd, 'composer.lock'), JSON.stringify({ packages, 'packages-dev': [] }))
    assert.match(await fails(NEW, ['install'], at), /far\/bug 1.0.0 .* flagged as malware reason: It steals/)
    assert.equal(upstream.index.count('/p2/far/harmless.json'), 0)
  })

  it('the newest Composer avoids a vulnerable version beside a package that nobody audits, also with a list of ignored CVEs', async () => {
    const partial = { advisoryId: 'PKSA-2', affectedVersions: '>=1.1.0' }
    const versions = [upstream.entry('far/weak', '1.1.0', '7'), upstream.entry('far/weak', '1.0.0', '6')]
    upstream.serve('/p2/far/weak.json', { packages: { 'far/weak': versions }, 'security-advisories': [partial] })
    const whole = { ...partial, title: 'Weak', sources: [], reportedAt: '2026-01-01 00:00:00' }
    upstream.serve('/advisories/', { advisories: { 'far/weak': [whole] } })
    // The mirror's upstream is not told this name, because a local repository has it.
    const repositories = [{ type: 'package', package: { name: NAME, version: '1.0.0', type: 'metapackage' } }]
    for (const ignore of [[], ['CVE-2000-1']]) {
      const require = { 'far/weak': '^1', [NAME]: '*' }
      const at = await project({ require, repositories, config: { audit: { ignore } } }, 'far')
      assert.match((await run(NEW, ['update'], at)).output, /may be incomplete/)
      assert.equal(await textOf(at, 'vendor/far/weak/code.txt'), 'commit 6')
      assert.match(await fails(NEW, ['audit', '--format=summary'], at), /nothing was audited/)
    }
  })

  it('an audit reports the advisories of the upstream and of the registry, each once', async () => {
    const told = {
      advisoryId: 'PKSA-1',
      affectedVersions: '<2',
      title: 'Told',
      sources: [{ name: 'A', remoteId: 'TEST-1' }],
      reportedAt: '2026-01-01 00:00:00',
    }
    upstream.serve('/advisories/', { advisories: { 'far/lib': [told] } })
    const ranges = ['introduced:0 fixed:1.1.0', 'introduced:0 fixed:2.0.0', 'introduced:1.1.0-rc1 fixed:v1.1.1']
    const known = ranges.map((events, i) =>
      osv(`TEST-${i}`, affected('Packagist', 'far/lib', events), rated('MODERATE')),
    )
    await imported(fleet, 'files', archiveOf([...known, ...wholeEcosystems('Packagist')]))
    await untilDespiteErrors(async () =>
      (await ask('own/security-advisories', { method: 'POST', body: 'packages[]=far/lib' })).includes('TEST-2'),
    )
    for (const [client, at] of projects) assert.deepEqual(await audited(client, at), ['PKSA-1', 'TEST-2'])
  })

  it('a blocked version in a lock file is refused with the reason, also when its source is preferred', async () => {
    await fleet.api('PATCH', '/api/v1/repositories/far', {
      blocked: [{ name: 'far/lib', versions: '>1.0', reason: 'It leaks' }],
    })
    await fleet.settled()
    for (const [client, at] of projects) {
      await rm(join(at.cwd, 'vendor'), { recursive: true })
      assert.match(await fails(client, ['install', '--prefer-source'], at), /It leaks/)
    }
    assert.ok(upstream.forge.asked.every(({ path }) => path.includes('/zipball/')))
    await fleet.api('PATCH', '/api/v1/repositories/far', { blocked: [] })
  })

  it('a lock file with the addresses of a forge moves to the registry, and keeps its versions', async () => {
    for (const client of [OLD, NEW]) {
      const at = await project({ require: { 'far/lib': '^1' } }, 'far')
      await writeFile(
        join(at.cwd, 'composer.lock'),
        JSON.stringify({ packages: [upstream.entry('far/lib', 'v1.0.0', '1')], 'packages-dev': [] }),
      )
      await succeeds(client, ['update', 'mirrors'], at)
      assert.equal(await textOf(at, 'vendor/far/lib/code.txt'), 'commit 1')
      assert.ok(!(await textOf(at, 'composer.lock')).includes(upstream.forge.url))
    }
  })

  it("a forge's branch in a lock file moves to the registry, too, and is installed from its archive when sources are preferred", async () => {
    for (const client of [OLD, NEW]) {
      const at = await project({ require: { 'far/tool': 'dev-main' } }, 'far')
      const packages = [upstream.entry('far/tool', 'dev-main', '3')]
      await writeFile(join(at.cwd, 'composer.lock'), JSON.stringify({ packages, 'packages-dev': [] }))
      await succeeds(client, ['update', 'mirrors', '--no-install'], at)
      assert.ok(!(await textOf(at, 'composer.lock')).includes(upstream.forge.url))
      // Without a cache, Composer would clone only after it has chosen between source and archive.
      const variables = { ...at.variables, COMPOSER_CACHE_DIR: join(at.home, 'cache') }
      await succeeds(client, ['install', '--prefer-source'], { ...at, variables })
      assert.equal(await textOf(at, 'vendor/far/tool/code.txt'), 'commit 3')
    }
  })

  it('Composer installs the newest build of a branch from an exported folder', async () => {
    const options = { folder: fleet.dir, environment: { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: token } }
    const { code, err } = await cairn(['export', 'exported', 'own'], options)
    assert.equal(code, 0, err)
    for (const client of [OLD, NEW]) {
      const repositories = [{ type: 'composer', url: `file://${fleet.dir}/exported/own` }, { packagist: false }]
      const at = await project({ repositories, require: { 'acme/log': '^2@dev' } })
      await symlink(join(fleet.dir, 'exported/own'), join(at.cwd, '../own'))
      await succeeds(client, ['update'], at)
      assert.equal(await textOf(at, 'vendor/acme/log/code.txt'), NEW.name)
    }
  })

  it('a node that is cut off installs and audits, with the line for CI', async () => {
    await cutOff(fleet)
    for (const [client, at] of projects) {
      await paste(
        client,
        { ...at, home: await newHome(fleet.dir) },
        `CAIRN_TOKEN=${TOKEN}`,
        guide('all').ci?.code,
        'composer install',
      )
      assert.equal(await textOf(at, 'vendor/far/lib/code.txt'), 'commit 2')
      assert.deepEqual(await audited(client, at), ['TEST-1', 'TEST-2'])
    }
  })
})

async function audited(client: Client, at: RunOptions): Promise<string[]> {
  const { stdout, output } = await run(client, ['audit', '--format=json'], at)
  return stdout.match(/(?<="advisoryId": ")[^"]+/g)?.sort() ?? assert.fail(output)
}
