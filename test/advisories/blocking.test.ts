/** Advisories from the import to the refusal, at a primary and at a node, with local, remote and virtual repositories. */
import assert from 'node:assert/strict'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { type TestFleet, testFleet, until, untilDespiteErrors } from '../support/fleet.js'
import { openReceiver } from '../support/receiver.js'
import { affected, archiveOf, downloadNpm, imported, osv, publishNpm, rated } from './osv.js'

const WORM = osv('MAL-0000-1', affected('npm', 'worm-food', '', { versions: ['1.1.0'] }), { aliases: ['TEST-worm'] })
const HOLE = osv('TEST-hole', affected('npm', 'sieve', 'introduced:0 fixed:2.0.0'), {
  aliases: ['CVE-0000-1'],
  ...rated('HIGH'),
})

describe('advisories in a fleet', () => {
  let fleet: TestFleet
  let node: string
  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    node = fleet.nodeUrls[0] ?? ''
    const create = (key: string, more: object) =>
      api('POST', 'repositories', { key, format: 'npm', is_public: true, ...more })
    await create('own', { repo_type: 'local' })
    await create('secret', { repo_type: 'local', is_public: false })
    await create('cache', { repo_type: 'remote', upstream_url: `${fleet.primaryUrl}/repository/own/` })
    await create('all', { repo_type: 'virtual' })
    await api('POST', 'repositories/all/members', { member_key: 'cache' })
    await publishNpm(fleet, 'own', 'worm-food', '1.0.0', '1.1.0')
    await publishNpm(fleet, 'own', 'sieve', '1.0.0', '2.0.0')
    await publishNpm(fleet, 'secret', 'sieve', '1.5.0')
    await until(async () => (await downloadNpm(node, 'all', 'worm-food', '1.1.0')) === '200')
    await until(async () => (await downloadNpm(node, 'own', 'sieve', '1.0.0')) === '200')
    await downloadNpm(node, 'own', 'worm-food', '1.0.0')
  })
  after(() => fleet?.close())

  // biome-ignore lint/suspicious/noExplicitAny: the assertions check the replies
  const api = (method: string, path: string, body?: object): Promise<any> => fleet.api(method, `/api/v1/${path}`, body)
  const anonymous = async (path: string, url = fleet.primaryUrl) => (await fetch(`${url}/api/v1/${path}`)).json()
  const becomes = (expected: RegExp, key: string, name: string, version: string) =>
    until(async () => expected.test(await downloadNpm(node, key, name, version)))

  it('blocks malware at the primary and at the node, hides it from indexes, and tells webhooks', async (t) => {
    const receiver = await openReceiver()
    t.after(() => receiver.close())
    await api('POST', 'webhooks', { name: 'watcher', url: receiver.url, events: ['version.affected'] })
    const report = await imported(fleet, 'files', archiveOf([WORM, HOLE]))
    assert.deepEqual([report.added, report.affected, report.blocked], [2, 4, 2])
    assert.deepEqual(report.blocked_local, [{ repository: 'own', package: 'worm-food' }])
    const sentence = 'worm-food@1.1.0 is blocked as malware (MAL-0000-1): Trouble MAL-0000-1'
    await becomes(/^403/, 'all', 'worm-food', '1.1.0')
    for (const url of [fleet.primaryUrl, node])
      for (const key of ['own', 'cache', 'all']) {
        assert.ok((await downloadNpm(url, key, 'worm-food', '1.1.0')).includes(sentence), `${url} ${key}`)
        const index = (await (await fetch(`${url}/repository/${key}/worm-food`)).json()) as Record<string, object>
        assert.deepEqual([Object.keys(index.versions ?? {}), index['dist-tags']], [['1.0.0'], { latest: '1.0.0' }])
      }
    const explained = await api('GET', 'repositories/own/explain?package=worm-food&version=1.1.0')
    assert.deepEqual([explained.rule, explained.reason], ['malware', sentence])
    await until(async () => receiver.received.length === 4)
    const told = receiver.received.map(
      ({ event: { data } }) => `${data.repository} ${data.package}@${data.version} ${data.blocked}`,
    )
    assert.deepEqual(told.sort(), [
      'cache worm-food@1.1.0 true',
      'own sieve@1.0.0 false',
      'own worm-food@1.1.0 true',
      'secret sieve@1.5.0 false',
    ])
    const again = await imported(fleet, 'files', archiveOf([WORM, HOLE]))
    assert.deepEqual([again.added, again.changed, again.affected], [0, 0, 0])
    await publishNpm(fleet, 'own', 'sieve', '1.2.0')
    await until(async () => receiver.received.at(-1)?.event.data.version === '1.2.0')
    assert.equal(receiver.received.length, 5)
    await api('DELETE', 'webhooks/watcher')
  })

  it('counts and lists only the versions that the visitor may see', async () => {
    const counts = ({ items }: { items: { id: string; versions: number }[] }) =>
      items.map(({ id, versions }) => `${id} ${versions}`)
    assert.deepEqual(counts(await api('GET', 'advisories')), ['MAL-0000-1 2', 'TEST-hole 3'])
    assert.deepEqual(counts((await anonymous('advisories')) as never), ['MAL-0000-1 2', 'TEST-hole 2'])
    assert.deepEqual(counts(await api('GET', 'advisories?repository=all')), ['MAL-0000-1 1'])
    assert.doesNotMatch(JSON.stringify(await anonymous('advisories/cve-0000-1/versions')), /secret/)
    assert.equal((await fetch(`${fleet.primaryUrl}/api/v1/advisories?repository=secret`)).status, 404)
    assert.deepEqual((await api('GET', 'advisories/CVE-0000-1')).affected[0].ranges, ['<2.0.0'])
    await imported(fleet, 'files', osv('TEST-private', affected('PyPI', 'payroll', 'introduced:0')))
    assert.equal((await fetch(`${fleet.primaryUrl}/api/v1/advisories/TEST-private`)).status, 404)
  })

  it('blocks from the chosen severity, except while an exception lasts', async () => {
    await api('PATCH', 'advisory-policy', { block_from: 'critical' })
    assert.equal(await downloadNpm(fleet.primaryUrl, 'own', 'sieve', '1.0.0'), '200')
    await api('PATCH', 'advisory-policy', { block_from: 'high' })
    await becomes(/^403 .*high severity \(TEST-hole\).*fixed in 2\.0\.0/, 'own', 'sieve', '1.0.0')
    const draft = {
      advisory: 'CVE-0000-1',
      reason: 'not reachable',
      until: new Date(Date.now() + 86_400_000).toISOString(),
    }
    await api('POST', 'advisory-exceptions', { ...draft, repository: 'secret' })
    await api('POST', 'advisory-exceptions', { ...draft, package: 'other' })
    assert.match(await downloadNpm(fleet.primaryUrl, 'own', 'sieve', '1.0.0'), /^403/)
    const { id, owner } = await api('POST', 'advisory-exceptions', { ...draft, package: 'sie*' })
    assert.equal(owner, 'admin')
    await becomes(/^200/, 'own', 'sieve', '1.0.0')
    const shown = await anonymous('repositories/own/version/advisories?package=sieve&version=1.0.0', node)
    assert.match(JSON.stringify(shown), /"state":"excepted".*"fixed_in":\["2.0.0"\]/)
    await api('DELETE', `advisory-exceptions/${id}`)
    await becomes(/^403/, 'own', 'sieve', '1.0.0')
    for (const wrong of [
      { until: '2001-01-01' },
      { until: '2999-01-01' },
      { owner: 'nobody' },
      { advisory: 'TEST-no' },
      { reason: ' ' },
      { repository: 'all' },
    ])
      await assert.rejects(api('POST', 'advisory-exceptions', { ...draft, ...wrong }), / 400 /)
    await api('PATCH', 'advisory-policy', { block_from: 'malware' })
    assert.match(
      JSON.stringify(await api('GET', 'admin/audit?limit=100')),
      /advisory_exceptions\.create.*not reachable/,
    )
  })

  it("says when one's own package has the name of malware, and serves it once the name is declared", async () => {
    await publishNpm(fleet, 'own', 'acme-billing', '1.0.0')
    assert.equal(await downloadNpm(fleet.primaryUrl, 'cache', 'acme-billing', '1.0.0'), '200')
    // This request makes the primary note the first version, so that the import meets a known version and a new one.
    await api('GET', 'advisories')
    await publishNpm(fleet, 'own', 'acme-billing', '99.0.0')
    const report = await imported(fleet, 'files', [
      osv('MAL-0000-2', affected('npm', 'acme-billing', 'introduced:0')),
      osv('MAL-0000-3', affected('npm', 'acme-billing', '', { versions: ['99.0.0'] })),
    ])
    assert.deepEqual(report.blocked_local, [{ repository: 'own', package: 'acme-billing' }])
    const download = (key: string, version: string) => downloadNpm(fleet.primaryUrl, key, 'acme-billing', version)
    assert.match(await download('own', '1.0.0'), /^403 .*If your own package only has the same name/)
    await api('PATCH', 'advisory-policy', { own_names: ['acme-*'] })
    assert.equal(await download('own', '1.0.0'), '200')
    assert.match(await download('own', '99.0.0'), /^403 .*MAL-0000-3/)
    assert.match(await download('cache', '1.0.0'), /^403 .*MAL-0000-2/)
  })

  it('follows the copy that was modified last, also when another source withdraws an advisory', async () => {
    const withdrawal = { id: 'MAL-0000-1', modified: '2026-02-01T00:00:00Z', withdrawn: '2026-02-01T00:00:00Z' }
    /** Each question is asked often enough for its reply to be repeated from memory. */
    const assertOffered = async (isOffered: boolean): Promise<void> => {
      for (const url of [fleet.primaryUrl, node])
        for (const key of ['own', 'cache', 'all'].flatMap((one) => Array<string>(4).fill(one))) {
          const index = await (await fetch(`${url}/repository/${key}/worm-food`)).text()
          const isServed = (await downloadNpm(url, key, 'worm-food', '1.1.0')) === '200'
          assert.deepEqual([index.includes('worm-food-1.1.0.tgz'), isServed], [isOffered, isOffered], `${url} ${key}`)
        }
    }
    await assertOffered(false)
    await imported(fleet, 'corrections', withdrawal)
    await becomes(/^200/, 'all', 'worm-food', '1.1.0')
    await assertOffered(true)
    assert.equal((await imported(fleet, 'corrections', WORM)).changed, 0)
    assert.deepEqual((await api('GET', 'advisories/MAL-0000-1/versions')).items, [])
    await api('DELETE', 'advisory-sources/corrections')
    await becomes(/^403/, 'all', 'worm-food', '1.1.0')
    await assertOffered(false)
  })

  it('a node without copies of the lists refuses malware as soon as it is ready', async () => {
    await fleet.stopNode(0)
    for (const folder of ['advisories', 'cache']) await rm(join(fleet.dir, 'node-1', folder), { recursive: true })
    await fleet.startNode(0)
    await untilDespiteErrors(async () =>
      (await (await fetch(`${node}/health`)).text()).includes('"primary":"reachable"'),
    )
    await untilDespiteErrors(async () => (await fetch(`${node}/ready`)).ok)
    assert.match(await downloadNpm(node, 'own', 'worm-food', '1.1.0'), /^403 .*MAL-0000-1/)
    assert.equal(await downloadNpm(node, 'own', 'worm-food', '1.0.0'), '200')
  })

  it('a node that restarts while it is cut off still refuses malware, also without its cache', async () => {
    await fleet.stopPrimary()
    await fleet.stopNode(0)
    await fleet.startNode(0)
    assert.match(await downloadNpm(node, 'own', 'worm-food', '1.1.0'), /^403 .*MAL-0000-1/)
    assert.equal(await downloadNpm(node, 'own', 'worm-food', '1.0.0'), '200')
    await fleet.stopNode(0)
    await rm(join(fleet.dir, 'node-1/cache'), { recursive: true })
    await fleet.startNode(0)
    assert.match(await downloadNpm(node, 'own', 'worm-food', '1.1.0'), /^403 .*MAL-0000-1/)
  })

  it('a node whose copy of a list is damaged says so, and fetches the list again', async () => {
    await fleet.stopNode(0)
    const path = join(fleet.dir, 'node-1/advisories/files')
    await writeFile(path, (await readFile(path)).subarray(0, -1))
    await rm(join(fleet.dir, 'node-1/cache'), { recursive: true })
    await fleet.startNode(0)
    assert.match(await (await fetch(`${node}/metrics`)).text(), /^cairn_advisory_lists_behind\S* 1$/m)
    await fleet.startPrimary()
    assert.match(await downloadNpm(fleet.primaryUrl, 'own', 'worm-food', '1.1.0'), /^403 .*MAL-0000-1/)
    await becomes(/^403 .*MAL-0000-1/, 'own', 'worm-food', '1.1.0')
    const metrics = async () => (await fetch(`${fleet.primaryUrl}/metrics`)).text()
    await until(async () => /^cairn_versions_malicious\S* 4$/m.test(await metrics()))
  })
})
