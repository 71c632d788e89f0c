/** Sources of advisories as administrators use them: by command and at the console, and at URLs that fail. */

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { cairn } from '../deploy/scripted.js'
import { consoleSession } from '../support/console-session.js'
import { debOf } from '../support/debian-package.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until } from '../support/fleet.js'
import {
  bytes,
  forbiddenUpstream,
  type ScriptedUpstream,
  scriptedUpstream,
  status,
  tagged,
} from '../support/upstream.js'
import { zip } from '../support/zip-writer.js'
import { affected, archiveOf, downloadNpm, imported, osv, publishNpm, rated, upload } from './osv.js'

const malware = (number: number) => osv(`MAL-0000-${number}`, affected('npm', `worm-${number}`, 'introduced:0'))
const THREE = archiveOf([1, 2, 3].map(malware))

describe('sources of advisories', () => {
  let fleet: TestFleet
  let upstream: ScriptedUpstream
  before(async () => {
    upstream = await scriptedUpstream()
    fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
    await fleet.api('POST', '/api/v1/repositories', { key: 'own', format: 'npm', is_public: true })
    await publishNpm(fleet, 'own', 'worm-3', '1.0.0')
    await publishNpm(fleet, 'own', 'sieve', '1.0.0')
  })
  after(async () => {
    await fleet?.close()
    await upstream?.close()
  })

  const program = (...args: string[]) =>
    cairn(['advisory', ...args], {
      folder: fleet.dir,
      environment: { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') },
    })
  const run = async (...args: string[]) => {
    const { code, out, err } = await program(...args)
    assert.equal(code, 0, err)
    return out
  }
  /** Runs the job without the command, which looks only once a second. */
  const update = async () => {
    const { id } = (await fleet.api('POST', '/api/v1/jobs', { kind: 'advisories' })) as { id: string }
    const stateOf = async () => ((await fleet.api('GET', `/api/v1/jobs/${id}`)) as { state: string }).state
    await until(async () => ['done', 'failed'].includes(await stateOf()))
    const [{ advisories, problem }] = JSON.parse(await run('sources', '--json'))
    return `${await stateOf()} ${advisories} ${problem}`
  }
  const worm = () => downloadNpm(fleet.primaryUrl, 'own', 'worm-3', '1.0.0')

  it('a new registry has no source and no schedule at first, and says that nothing is checked', async () => {
    assert.doesNotMatch(JSON.stringify(await fleet.api('GET', '/api/v1/job-schedules')), /advisories/)
    assert.match(await (await fetch(`${fleet.primaryUrl}/browse/own/package/sieve`)).text(), /not checked/)
    assert.match(await (await fetch(`${fleet.primaryUrl}/advisories`)).text(), /Nothing is checked/)
  })

  it('follows a URL every hour, and downloads an archive only when it has changed', async () => {
    upstream.answer('/all.zip?key=hush', tagged(THREE))
    assert.match(
      await run('add', 'osv', `${upstream.url}all.zip?key=hush`),
      /added: 3.*blocked: 1\n.*worm-3 is blocked in the local/,
    )
    assert.match(await run('update'), /It has not changed/)
    assert.match(JSON.stringify(await fleet.api('GET', '/api/v1/job-schedules')), /"advisories".*?"every_seconds":3600/)
    for (const path of ['advisory-sources', 'admin/audit'])
      assert.doesNotMatch(JSON.stringify(await fleet.api('GET', `/api/v1/${path}`)), /hush/)
  })

  it('keeps what it knows when an update is damaged, empty or incomplete', async () => {
    const flipped = Buffer.from(THREE)
    flipped.writeUInt8(flipped.readUInt8(60) ^ 1, 60)
    const partly = zip(
      [1, 2]
        .map((number) => ({ name: `${number}.json`, content: JSON.stringify(malware(number)) }))
        .concat({ name: '3.json', content: '{' }),
    )
    for (const [answer, expected] of [
      [status(404), /^failed 3 .*status 404/],
      [bytes(THREE.subarray(0, -30)), /^failed 3 .*was cut/],
      [bytes(flipped), /^failed 3 The archive/],
      [bytes(zip([])), /^failed 3 .*no advisory/],
      [bytes(Buffer.alloc(0)), /^failed 3 .*neither a zip archive nor JSON/],
      [bytes(Buffer.from('<html>Log in</html>')), /^failed 3 .*neither a zip archive nor JSON/],
      [bytes(archiveOf([malware(1)])), /^done 3 .*seems incomplete/],
      [bytes(partly), /^done 3 Documents that could not be read: 1/],
    ] as const) {
      upstream.answer('/all.zip?key=hush', answer)
      assert.match(await update(), expected)
      assert.match(await worm(), /^403/)
    }
    assert.match(await (await fetch(`${fleet.primaryUrl}/metrics`)).text(), /^cairn_advisory_sources_failing\S* 1$/m)
  })

  it('drops an advisory that a sound archive no longer has', async () => {
    upstream.answer('/all.zip?key=hush', bytes(archiveOf([1, 2].map(malware))))
    assert.deepEqual([await update(), await worm()], ['done 2 null', '200'])
  })

  it('asks no address that the egress policy forbids, also after a redirect', async (t) => {
    const forbidden = await forbiddenUpstream()
    t.after(() => forbidden.close())
    upstream.answer('/all.zip?key=hush', status(302, { location: forbidden.url }))
    assert.match(await update(), /^failed 2 .*not allowed here/)
    assert.deepEqual(forbidden.asked, [])
    for (const url of ['file:///etc/passwd', upstream.url.replace('//', '//user:secret@')])
      await assert.rejects(fleet.api('PUT', '/api/v1/advisory-sources/other', { url }), / 400 /)
    assert.equal((await upload(fleet, 'osv', malware(4))).status, 409)
    assert.equal((await upload(fleet, 'No.Name', malware(4))).status, 400)
    await run('remove', 'osv')
  })

  it('imports a file, shows what it affects, and changes the policy and its exceptions by command', async () => {
    const hole = osv('TEST-hole', affected('npm', 'sieve', 'introduced:0 fixed:2.0.0'), {
      summary: '<b>Holes</b>',
      ...rated('HIGH'),
    })
    await writeFile(
      join(fleet.dir, 'some.json'),
      JSON.stringify([hole, osv('TEST-far', affected('Hex', 'far', 'introduced:0')), {}]),
    )
    assert.match(
      await run('import', 'some.json'),
      /added: 1.*affected: 1, blocked: 0\n.*left out: 1\n.*could not be read: 1/,
    )
    assert.match((await program('import', 'absent.zip')).err, /absent.zip cannot be read/)
    assert.match(
      await run('policy', '--block-from', 'high', '--own-name', '@acme/*'),
      /from: high\nOwn names: @acme\/\*/,
    )
    assert.match(await run('list'), /TEST-hole +high +1 +1 +0 +sieve/)
    assert.match(await run('show', 'TEST-hole'), /sieve \(npm\): <2\.0\.0/)
    const end = new Date(Date.now() + 86_400_000).toISOString()
    const { id } = JSON.parse(await run('allow', 'TEST-hole', '--reason', 'unused', '--until', end, '--json'))
    assert.match(await run('versions', 'TEST-hole'), /own +sieve +1\.0\.0 +excepted +2\.0\.0/)
    assert.match(await run('exceptions'), /TEST-hole.*admin.*unused/)
    await run('disallow', id)
  })

  it('shows advisories as text at the console, where administrators change everything', async () => {
    const admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const post = async (path: string, fields: Record<string, string>) => {
      const { status: code, text, location } = await admin.post(path, fields)
      assert.equal(code, 303, text)
      return (await admin.get(location)).text
    }
    for (const path of ['/advisories?id=TEST-hole', '/advisories/TEST-hole', '/browse/own/why/sieve?version=1.0.0'])
      assert.match((await admin.get(path)).text, /TEST-hole.*(?:&lt;|&#60;)b(?:&gt;|&#62;)Holes/s, path)
    const day = new Date(Date.now() + 2 * 86_400_000).toISOString().slice(0, 10)
    assert.match(await post('/advisories/TEST-hole', { do: 'create', reason: 'unused', until: day }), /Allowed until/)
    assert.match((await admin.get('/browse/own/package/sieve')).text, /class="glance".*1 high.*Allowed until/s)
    const [{ id }] = JSON.parse(await run('exceptions', '--json'))
    assert.match(await post('/admin/advisories', { do: 'end', of: id }), /There are no exceptions/)
    assert.match(
      await post('/admin/advisories', { do: 'policy', block_from: 'low', releases: 'own = Debian:12' }),
      /all rated.*own = Debian:12/s,
    )
    const body = new FormData()
    for (const [name, value] of Object.entries({ csrf: admin.csrf, do: 'upload', name: 'files' })) body.set(name, value)
    body.set('file', new Blob([new Uint8Array(THREE)]), 'all.zip')
    const headers = { cookie: admin.cookie, origin: fleet.primaryUrl }
    const page = await fetch(`${fleet.primaryUrl}/admin/advisories`, { method: 'POST', headers, body })
    assert.match(await page.text(), /Imported 3 new.*Blocked in local repositories.*worm-3/)
  })

  it("blocks Debian packages by their source in the repository's release, also in its index and in a cache of it", async () => {
    const create = (key: string, more: object) =>
      fleet.api('POST', '/api/v1/repositories', { key, format: 'debian', is_public: true, ...more })
    const at = (key: string, path: string) => fetch(`${fleet.primaryUrl}/repository/${key}/${path}`)
    const file = 'pool/libfern1/1.5-1/libfern1_1.5-1_amd64.deb'
    const isListed = async () => {
      const list = await at('debs', 'dists/stable/main/binary-amd64/Packages.gz')
      return list.status !== 404 && gunzipSync(await list.arrayBuffer()).includes('libfern1')
    }
    await create('debs', { repo_type: 'local' })
    await create('debs-far', { repo_type: 'remote', upstream_url: upstream.url })
    const deb = debOf({ package: 'libfern1', version: '1.5-1', more: 'Source: fern\n' })
    upstream.answer(`/${file}`, bytes(deb))
    const put = { method: 'PUT', headers: { authorization: fleet.admin }, body: new Uint8Array(deb) }
    await fetch(`${fleet.primaryUrl}/repository/debs/pool/stable/main/upload`, put)
    await until(isListed)
    const entries = [
      affected('Debian:12', 'fern', 'introduced:0 fixed:1.0-2'),
      affected('Debian:13', 'fern', 'introduced:0 fixed:2.0-1'),
    ]
    await imported(fleet, 'debian', osv('TEST-fern', entries, rated('HIGH')))
    assert.equal((await at('debs-far', file)).status, 200)
    assert.equal((await run('versions', 'TEST-fern')).match(/libfern1 +1\.5-1 +undecided/g)?.length, 2)
    await run('policy', '--release', 'debs=Debian:13', '--release', 'debs-far=Debian:13')
    assert.deepEqual([(await at('debs', file)).status, (await at('debs-far', file)).status], [403, 403])
    await until(async () => !(await isListed()))
    await run('remove', 'debian')
    await until(isListed)
  })
})
