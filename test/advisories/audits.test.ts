/** The audits of package clients, answered from the registry's advisories: with upstreams, without them, and at a node that is cut off. */
import assert from 'node:assert/strict'
import { mkdtemp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { fails, missing, newHome, ofPython, succeeds } from '../clients/client.js'
import { INSTALLERS } from '../clients/installers.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { PUSH_TYPE, packageOf, pushForm } from '../support/nuget-package.js'
import { FORM_TYPE, uploadForm, wheel } from '../support/python-package.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, status } from '../support/upstream.js'
import { affected, archiveOf, imported, osv, publishNpm, rated, wholeEcosystems } from './osv.js'

const BULK = '/-/npm/v1/security/advisories/bulk'
const UV = ofPython('uv')
/**
 * Yarn 1 sends its audits to a public registry, whatever its settings say. To find deprecations, Yarn 4 asks for each package, and ends with
 * the reason if all versions of one are blocked.
 */
const AUDITS = { npm: ['audit'], pnpm: ['audit'], 'yarn-berry': ['npm', 'audit', '--no-deprecations'] }
const ARCHIVE = archiveOf([
  ...wholeEcosystems('npm', 'PyPI', 'NuGet'),
  osv('TEST-sieve', affected('npm', 'sieve', 'introduced:0 fixed:2.0.0'), { aliases: ['GHSA-0000'], ...rated('HIGH') }),
  osv('MAL-0000-1', affected('npm', 'worm-food', '', { versions: ['1.1.0'] })),
  osv('TEST-snake', affected('PyPI', 'Grass_Snake', 'introduced:2 fixed:2.5 introduced:0 fixed:1.4'), {
    aliases: ['CVE-0000-2'],
  }),
  osv(
    'TEST-moss',
    affected('NuGet', 'Moss.Leaf', 'introduced:1.0 last_affected:1.2', { versions: ['3.0'] }),
    rated('LOW'),
  ),
])

describe('audits', () => {
  let fleet: TestFleet
  let upstream: ScriptedUpstream
  let node: string
  const projects = new Map<string, { cwd: string; home: string }>()
  before(async () => {
    upstream = await scriptedUpstream()
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    node = fleet.nodeUrls[0] ?? ''
    for (const format of ['npm', 'pypi', 'nuget']) {
      const create = (key: string, more: object) =>
        fleet.api('POST', '/api/v1/repositories', { key, format, is_public: true, ...more })
      await create(`${format}-own`, { repo_type: 'local' })
      await create(`${format}-far`, { repo_type: 'remote', upstream_url: upstream.url })
      await create(`${format}-all`, { repo_type: 'virtual' })
      for (const member_key of [`${format}-own`, `${format}-far`])
        await fleet.api('POST', `/api/v1/repositories/${format}-all/members`, { member_key })
    }
    await publishNpm(fleet, 'npm-own', 'sieve', '1.0.0', '2.0.0')
    await publishNpm(fleet, 'npm-own', 'worm-food', '1.1.0')
    const project = { name: 'grass-snake', version: '1.0' }
    const headers = { authorization: fleet.admin, 'content-type': FORM_TYPE }
    const body = new Uint8Array(uploadForm(wheel(project)))
    assert.ok((await fetch(`${fleet.primaryUrl}/repository/pypi-own/`, { method: 'POST', headers, body })).ok)
    await until(async () => (await fetch(`${node}/repository/pypi-all/simple/grass-snake/`)).ok)
    // The node needs the metadata while it is cut off.
    await fetch(`${node}/repository/pypi-all/grass-snake/1.0/${wheel(project).file}.metadata`)
    for (const installer of INSTALLERS.filter(({ label, client }) => label in AUDITS && client.command)) {
      const at = await folder(
        'package.json',
        JSON.stringify({ name: 'app', dependencies: { sieve: '1.0.0', 'worm-food': '1.1.0' } }),
      )
      await installer.configure(at.cwd, { url: `${node}/repository/npm-all/` })
      await succeeds(installer.client, installer.install, at)
      projects.set(installer.label, at)
    }
  })
  after(async () => {
    await fleet?.close()
    await upstream?.close()
  })

  async function folder(file: string, content: string) {
    const home = await newHome(fleet.dir)
    const cwd = await mkdtemp(join(home, 'project-'))
    await writeFile(join(cwd, file), content)
    return { cwd, home }
  }
  const ask = async (path: string, body?: object, url = fleet.primaryUrl) => {
    const reply = await fetch(`${url}/repository/${path}`, body && { method: 'POST', body: JSON.stringify(body) })
    const text = await reply.text()
    return reply.ok ? JSON.parse(text) : reply.status
  }
  const warningOfNuget = async () =>
    (await fetch(`${fleet.primaryUrl}/repository/nuget-own/v3/vulnerabilities/index.json`)).headers.get(
      'x-nuget-warning',
    )
  const query = (version: string) => ({ package: { name: 'grass.snake', ecosystem: 'PyPI' }, version })

  it('gives no all-clear for an ecosystem that advisories only mention beside another one', async () => {
    const shared = ['npm', 'PyPI', 'NuGet'].map((ecosystem) => affected(ecosystem, 'shared', 'introduced:0'))
    await imported(
      fleet,
      'rust',
      archiveOf([osv('TEST-shared', shared), osv('TEST-crab', affected('crates.example', 'crab', 'introduced:0'))]),
    )
    assert.equal(await ask(`npm-own${BULK}`, { sieve: ['1.0.0'] }), 404)
    assert.equal(await ask('pypi-own/v1/query', query('1.0')), 404)
    assert.match((await warningOfNuget()) ?? '', /^No source of advisories covers nuget, so this audit is incomplete/)
    assert.equal((await ask('pypi-own/pypi/grass-snake/1.0/json')).vulnerabilities, undefined)
    await fleet.api('DELETE', '/api/v1/advisory-sources/rust')
    assert.equal(await ask('nuget-own/v3/vulnerabilities/index.json'), 404)
    assert.doesNotMatch(JSON.stringify(await ask('nuget-own/v3/index.json')), /Vulnerability/)
  })

  const ECOSYSTEMS = ['npm', 'PyPI', 'NuGet']
  const notices = (count: number, prefix: string) =>
    ECOSYSTEMS.flatMap((ecosystem) =>
      Array.from({ length: count }, (_, at) =>
        osv(`${prefix}-${ecosystem}-${at}`, affected(ecosystem, `noted-${at}`, 'introduced:0')),
      ),
    )
  for (const [what, file] of Object.entries({
    'single documents': notices(1, 'MAL'),
    'a small zip file': archiveOf(notices(3, 'TEST')),
    'an archive of malware alone': archiveOf(notices(120, 'MAL')),
  }))
    it(`reports the findings of ${what}, but never an empty report`, async () => {
      await imported(fleet, 'notes', file)
      upstream.answer(BULK, status(404))
      const tree = (name: string) => ({ name: 'app', dependencies: { [name]: { version: '1.0.0' } } })
      const noted = { package: { name: 'noted-0', ecosystem: 'PyPI' }, version: '1.0' }
      for (const kind of ['own', 'far', 'all']) {
        assert.equal(await ask(`npm-${kind}${BULK}`, { sieve: ['1.0.0'] }), 404)
        assert.equal(await ask(`npm-${kind}/-/npm/v1/security/audits`, tree('sieve')), 404)
        assert.equal((await ask(`npm-${kind}/-/npm/v1/security/audits`, tree('noted-0'))).actions.length, 1)
        const body = JSON.stringify({ sieve: ['1.0.0'], 'noted-0': ['1.0.0'] })
        const found = await fetch(`${fleet.primaryUrl}/repository/npm-${kind}${BULK}`, { method: 'POST', body })
        assert.match(found.headers.get('npm-notice') ?? '', /this audit is incomplete/)
        assert.match(await found.text(), /^{"noted-0":/)
        assert.equal(await ask(`pypi-${kind}/v1/query`, query('1.0')), 404)
        const asPipAudit = { headers: { 'user-agent': 'python-requests/2.32.3' }, body: JSON.stringify(query('1.0')) }
        const entry = await fetch(`${fleet.primaryUrl}/repository/pypi-${kind}/v1/query`, {
          method: 'POST',
          ...asPipAudit,
        })
        assert.match(await entry.text(), /^{"vulns":\[{.*"id":"NOT-AUDITED".*nothing was audited/)
        assert.equal(await ask(`pypi-${kind}/v1/querybatch`, { queries: [query('1.0')] }), 404)
        assert.equal((await ask(`pypi-${kind}/v1/query`, noted)).vulns.length, 1)
        const { results } = await ask(`pypi-${kind}/v1/querybatch`, { queries: [query('1.0'), noted] })
        assert.equal(results[1].vulns.length, 1)
      }
      assert.equal((await ask('pypi-own/pypi/grass-snake/1.0/json')).vulnerabilities, undefined)
      assert.match((await warningOfNuget()) ?? '', /this audit is incomplete/)
      assert.ok((await ask('nuget-own/v3/vulnerabilities/all.json'))['noted-0'])
      await fleet.api('DELETE', '/api/v1/advisory-sources/notes')
    })

  it("an upstream's error with the status 200 is no empty report in the older form of an audit", async () => {
    upstream.answer('/-/npm/v1/security/audits/quick', bytes(Buffer.from('{"error":"not found"}')))
    const tree = { dependencies: { harmless: { version: '1.0.0' } } }
    assert.equal(await ask('npm-far/-/npm/v1/security/audits/quick', tree), 502)
  })

  it('single documents do not stand in for an upstream that fails', async () => {
    await imported(fleet, 'notes', osv('TEST-note', affected('npm', 'noted', 'introduced:0')))
    upstream.answer(BULK, bytes(Buffer.from('no report')))
    assert.equal(await ask(`npm-all${BULK}`, { other: ['1.0.0'] }), 502)
    assert.equal((await ask(`npm-all${BULK}`, { noted: ['1.0.0'] })).noted.length, 1)
  })

  it("adds the registry's advisories to those of an upstream, and repeats none", async () => {
    await imported(fleet, 'osv', ARCHIVE)
    assert.deepEqual(await ask(`npm-all${BULK}`, { sieve: ['2.0.0'] }), {}, 'an archive stands in for the upstream')
    const told = { sieve: [{ id: 7, url: 'https://advisories.example/GHSA-0000' }], other: [{ id: 8 }] }
    upstream.answer(BULK, bytes(Buffer.from(JSON.stringify(told))))
    const { 'worm-food': malware, ...rest } = await ask(`npm-all${BULK}`, { sieve: ['1.0.0'], 'worm-food': ['1.1.0'] })
    assert.deepEqual(rest, told)
    assert.deepEqual([malware[0].severity, malware[0].vulnerable_versions], ['critical', '1.1.0'])
    assert.equal((await fetch(malware[0].url)).status, 200)
    assert.equal(await ask(`npm-own${BULK}`, { sieve: '1.0.0' }), 400)
    upstream.answer(BULK, status(404))
  })

  it('reports an advisory that cannot be evaluated for a version, and says so', async () => {
    const entries = ['npm', 'PyPI'].map((ecosystem) => affected(ecosystem, 'odd', 'introduced:0 fixed:next_week'))
    await imported(fleet, 'odd', osv('TEST-odd', entries))
    const { odd } = await ask(`npm-own${BULK}`, { odd: ['1.0.0'] })
    assert.match(`${odd[0].title} ${odd[0].vulnerable_versions}`, /May apply, since it cannot be evaluated.* 1\.0\.0$/)
    const { vulns } = await ask('pypi-own/v1/query', { package: { name: 'odd', ecosystem: 'PyPI' }, version: '1.0' })
    assert.match(vulns[0].summary, /^May apply/)
  })

  it('names the way to a hoisted package in the older form of an audit', async () => {
    const dependencies = {
      tool: { version: '1.0.0', requires: { sieve: '^1' } },
      sieve: { version: '1.0.0', dev: true },
    }
    const report = await ask('npm-own/-/npm/v1/security/audits', { name: 'app', requires: { tool: '*' }, dependencies })
    assert.deepEqual(report.actions[0].resolves[0].path, 'tool>sieve')
    assert.deepEqual(report.metadata.vulnerabilities, { info: 0, low: 0, moderate: 0, high: 1, critical: 0 })
    assert.equal(report.advisories[report.actions[0].resolves[0].id].patched_versions, '>=2.0.0')
  })

  it("has the vulnerabilities in PyPI's JSON, and refuses OSV queries that it cannot answer", async () => {
    const [{ id, fixed_in }] = (await ask('pypi-all/pypi/grass-snake/1.0/json')).vulnerabilities
    assert.deepEqual([id, fixed_in], ['TEST-snake', ['1.4']])
    assert.equal((await ask('pypi-own/v1/query', { package: { purl: 'pkg:pypi/grass-snake@2.1' } })).vulns.length, 1)
    assert.equal(await ask('pypi-own/v1/query', query('no version')), 400)
    assert.equal(
      await ask('pypi-own/v1/query', { package: { name: 'sieve', ecosystem: 'npm' }, version: '1.0.0' }),
      400,
    )
    assert.equal(await ask('pypi-own/v1/vulns/TEST-sieve'), 404)
  })

  it('names vulnerabilities in the registration of a NuGet package', async () => {
    const body = new Uint8Array(pushForm(packageOf({ id: 'Moss.Leaf', version: '1.1.0' })))
    const put = { method: 'PUT', headers: { authorization: fleet.admin, 'content-type': PUSH_TYPE }, body }
    assert.ok((await fetch(`${fleet.primaryUrl}/repository/nuget-own/v3/publish`, put)).ok)
    const { items } = await ask('nuget-own/v3/registration-semver1/moss.leaf/index.json')
    const advisoryUrl = `${fleet.primaryUrl}/advisories/TEST-moss`
    assert.deepEqual(items[0].items[0].catalogEntry.vulnerabilities, [{ advisoryUrl, severity: '0' }])
  })

  describe('at a node that is cut off', () => {
    before(async () => {
      await until(async () => (await fetch(`${node}/api/v1/advisories/TEST-snake`)).ok)
      await fleet.stopPrimary()
    })

    for (const [label, args] of Object.entries(AUDITS)) {
      const { client } = INSTALLERS.find((one) => one.label === label) ?? assert.fail(label)
      it(`${client.name} reports a vulnerability, and malware that was installed before`, missing(client), async () => {
        const output = await fails(client, args, projects.get(label) ?? assert.fail())
        for (const said of [/Trouble TEST-sieve/, /high/, /Malware: Trouble MAL-0000-1/, /critical/])
          assert.match(output, said)
      })
    }

    it('uv audit reports an advisory with its fixes', missing(UV), async () => {
      const at = await folder(
        'pyproject.toml',
        '[project]\nname = "app"\nversion = "1"\nrequires-python = ">=3.8"\ndependencies = ["grass-snake"]\n',
      )
      const base = `${node}/repository/pypi-all/`
      const variables = { UV_DEFAULT_INDEX: `${base}simple/`, UV_PYTHON_DOWNLOADS: 'never', UV_MALWARE_CHECK_URL: base }
      const output = await fails(UV, ['audit', '--service-url', base], { ...at, variables })
      assert.match(output, /TEST-snake.*Fixed in: 1\.4, 2\.5/s)
    })

    it('answers OSV queries as pip-audit sends them', async () => {
      assert.deepEqual(await ask('pypi-far/v1/query', query('1.4'), node), {})
      const [
        {
          aliases,
          affected: [entry],
        },
      ] = (await ask('pypi-far/v1/query', query('2.0'), node)).vulns
      assert.deepEqual(aliases, ['CVE-0000-2'])
      assert.deepEqual(entry.ranges[0].events, [
        { introduced: '0' },
        { fixed: '1.4' },
        { introduced: '2' },
        { fixed: '2.5' },
      ])
    })

    it('offers VulnerabilityInfo to NuGet', async () => {
      assert.match(JSON.stringify(await ask('nuget-all/v3/index.json', undefined, node)), /VulnerabilityInfo\/6\.7\.0/)
      const [page] = await ask('nuget-all/v3/vulnerabilities/index.json', undefined, node)
      const url = `${node}/advisories/TEST-moss`
      assert.deepEqual(
        (await ask(page['@id'].split('/repository/')[1], undefined, node))['moss.leaf'],
        ['[1.0.0, 1.2.0]', '[3.0.0, 3.0.0]'].map((versions) => ({ severity: 0, url, versions })),
      )
      assert.match(await (await fetch(url)).text(), /Trouble TEST-moss/)
    })
  })
})
