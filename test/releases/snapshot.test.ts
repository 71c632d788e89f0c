/** What changes a snapshot and what does not: rights, rules, upstreams, garbage collection and restores, at a primary and at a node. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { DECLARED } from '../../primary/features.js'
import { openStorage } from '../../primary/storage/open.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import { logger } from '../../protocol/process/observe/log.js'
import { Lifetime } from '../../protocol/runtime/lifetime.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { plant } from '../access/flowers.js'
import { affected, archiveOf, downloadNpm, imported, osv, publishNpm } from '../advisories/osv.js'
import { cairn } from '../deploy/scripted.js'
import { chart } from '../support/chart.js'
import { debOf } from '../support/debian-package.js'
import { primaryAt, type TestFleet, testFleet, until, untilDespiteErrors } from '../support/fleet.js'
import { collectGarbage } from '../support/garbage.js'
import { newDatabase } from '../support/shared-postgres.js'
import { damageBlob, isStored, storedBytes } from '../support/stored-blobs.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, status } from '../support/upstream.js'

const DAY_MS = 86_400_000
const PASSWORD = 'a password for readers, 2026'

describe('snapshots in a fleet', () => {
  let fleet: TestFleet
  let upstream: ScriptedUpstream
  let databaseUrl: string
  let node: string
  before(async () => {
    databaseUrl = (await newDatabase()) ?? assert.fail('the run has no shared database server')
    upstream = await scriptedUpstream()
    // With room for one byte, the cache evicts every file that nothing else keeps.
    fleet = await testFleet({
      nodes: 1,
      primary: { databaseUrl, upstreamAllow: ['127.0.0.1'], remoteCacheBytes: 1, scrubRate: 1e9 },
    })
    node = fleet.nodeUrls[0] ?? ''
  })
  after(() => Promise.allSettled([fleet?.close(), upstream?.close()]))

  // biome-ignore lint/suspicious/noExplicitAny: the assertions check the replies
  const api = (method: string, path: string, body?: object): Promise<any> => fleet.api(method, `/api/v1/${path}`, body)
  const create = (key: string, format: string, more: object = {}) =>
    api('POST', 'repositories', { key, format, is_public: true, ...more })
  const remote = (key: string, format: string, more: object = {}) =>
    create(key, format, { repo_type: 'remote', upstream_url: `${upstream.url}${key}/`, ...more })
  const take = (key: string, name: string) => api('POST', `repositories/${key}/snapshots`, { name })
  const ask = async (path: string, init: RequestInit = {}, site = node) => {
    await fleet.settled()
    const reply = await fetch(`${site}/repository/${path}`, init)
    return `${reply.status} ${await reply.text()}`
  }
  const put = (path: string, body: string) =>
    ask(path, { method: 'PUT', body, headers: { authorization: fleet.admin } }, fleet.primaryUrl)
  const indexOf = async (path: string) => {
    const { versions = {}, 'dist-tags': tags } = JSON.parse((await ask(path)).slice(4))
    return [Object.keys(versions).join(' '), tags?.latest]
  }
  const run = (...args: string[]) =>
    cairn(args, {
      folder: fleet.dir,
      environment: {
        CAIRN_URL: fleet.primaryUrl,
        CAIRN_TOKEN: fleet.admin.slice('Bearer '.length),
        CAIRN_BACKUP: join(fleet.dir, 'place'),
        CAIRN_DATA: join(fleet.dir, 'primary'),
        CAIRN_DATABASE_URL: databaseUrl,
      },
    })
  /** Lets an npm upstream list versions by their age in days. Their files lie where only the listing tells. */
  const offer = (key: string, name: string, ages: Record<string, number>) => {
    const versions = Object.keys(ages).map((version) => {
      const integrity = `sha512-${createHash('sha512').update(version).digest('base64')}`
      upstream.answer(`/files/${name}/${version}`, bytes(Buffer.from(version)))
      return [version, { name, version, dist: { integrity, tarball: `${upstream.url}files/${name}/${version}` } }]
    })
    const time = Object.entries(ages).map(([version, days]) => [version, new Date(Date.now() - days * DAY_MS)])
    const listing = { name, versions: Object.fromEntries(versions), time: Object.fromEntries(time) }
    const tags = { 'dist-tags': { latest: Object.keys(ages).at(-1) } }
    upstream.answer(`/${key}/${name}`, bytes(Buffer.from(JSON.stringify({ ...listing, ...tags }))))
  }

  it('later publishes, removals and moved tags change nothing, and writes are refused with a sentence', async () => {
    await create('libs', 'npm')
    await publishNpm(fleet, 'libs', 'fern', '1.0.0', '1.1.0')
    const { out } = await run('repo', 'snapshot', 'libs', 'spring')
    assert.equal(out.trim(), `Took the snapshot spring of libs: ${fleet.primaryUrl}/repository/spring`)
    await publishNpm(fleet, 'libs', 'fern', '2.0.0')
    await publishNpm(fleet, 'libs', 'moss', '1.0.0')
    await api('DELETE', 'repositories/libs/artifacts/fern/-/fern-1.0.0.tgz')
    assert.deepEqual(await indexOf('libs/fern'), ['1.1.0 2.0.0', '2.0.0'])
    assert.deepEqual(await indexOf('spring/fern'), ['1.0.0 1.1.0', '1.1.0'])
    assert.equal(await downloadNpm(node, 'spring', 'fern', '1.0.0'), '200')
    assert.match(await ask('spring/moss'), /^404/)

    const sentence = /spring is a snapshot, and nothing in it can be changed/
    await assert.rejects(publishNpm({ ...fleet, primaryUrl: node }, 'spring', 'fern', '3.0.0'), sentence)
    await assert.rejects(api('DELETE', 'repositories/spring/artifacts/fern/-/fern-1.0.0.tgz'), sentence)
    await assert.rejects(api('PATCH', 'repositories/spring', { allow_redeploy: true }), sentence)
    await assert.rejects(take('libs', 'spring'), /409/)
    await assert.rejects(take('libs', 'No Key'), /A key is 1 to 63/)
    await assert.rejects(take('spring', 'again'), /spring is a snapshot already/)
  })

  for (const [format, document, upload, body] of [
    ['debian', 'dists/stable/Release', 'PUT pool/stable/main/upload', debOf({ package: 'fern' })],
    ['helm', 'index.yaml', 'POST api/charts', chart({ name: 'fern', version: '1.0.0' })],
  ] as const)
    it(`a virtual ${format} repository whose index leaves out a member has no snapshot`, async () => {
      const [own, away, both] = [`${format}-own`, `${format}-away`, `${format}-both`]
      for (const path of [document, 'dists/stable/InRelease']) upstream.answer(`/${away}/${path}`, status(503))
      await create(own, format)
      await remote(away, format)
      await create(both, format, { repo_type: 'virtual', members: [own, away] })
      const [method = '', path] = upload.split(' ')
      const headers = { authorization: fleet.admin }
      assert.match(await ask(`${own}/${path}`, { method, body, headers }, fleet.primaryUrl), /^201/)
      await until(async () => {
        const reply = await fetch(`${fleet.primaryUrl}/repository/${both}/${document}`)
        await reply.arrayBuffer()
        return reply.headers.get('warning')?.includes(`lacks the packages of ${away}`) === true
      })
      await assert.rejects(take(both, `${both}-1`), new RegExp(`503.*would lack the packages of ${away},`))
      await api('DELETE', `repositories/${both}/members/${away}`)
      await take(both, `${both}-1`)
      assert.match(await ask(`${both}-1/${document}`), /^200/)
    })

  for (const [format, document, listed] of [
    ['debian', 'dists/stable/Release', /main\/binary-amd64\/Packages/],
    ['rpm', 'repodata/repomd.xml', /primary\.xml/],
    ['rubygems', 'versions', /^moss .*^fern /ms],
  ] as const)
    it(`the snapshot of a virtual ${format} repository that nobody has read has its index, or is refused`, async () => {
      const [own, near, away] = [`${format}-new`, `${format}-near`, `${format}-down`]
      for (const path of [document, 'dists/stable/InRelease']) upstream.answer(`/${away}/${path}`, status(503))
      upstream.answer(`/${near}/versions`, bytes(Buffer.from(`---\nmoss 1.0.0 ${'0'.repeat(32)}\n`)))
      await create(own, format)
      const headers = { authorization: fleet.admin }
      await plant(
        (url, init) => fetch(url, { ...init, headers }),
        `${fleet.primaryUrl}/repository/${own}`,
        format,
        'fern',
      )
      for (const member of [near, away]) {
        await remote(member, format)
        await create(`${member}-all`, format, { repo_type: 'virtual', members: [own, member] })
      }
      await assert.rejects(take(`${away}-all`, `${away}-1`), new RegExp(`503.*would lack the packages of ${away},`))
      await take(`${near}-all`, `${near}-1`)
      assert.match(await ask(`${near}-1/${document}`), listed)
    })

  it('the snapshot of an unread virtual repository without a local member has its index, or is refused', async () => {
    for (const member of ['rpm-near', 'rpm-down'])
      await create(`${member}-only`, 'rpm', { repo_type: 'virtual', members: [member] })
    await assert.rejects(take('rpm-down-only', 'rpm-down-2'), /503.*would lack the packages of rpm-down,/)
    await take('rpm-near-only', 'rpm-near-2')
    assert.match(await ask('rpm-near-2/repodata/repomd.xml'), /primary\.xml/)
  })

  it('a snapshot is refused while the upstream of a member gives its document but not its list', async () => {
    const data = `<checksum type="sha256">${'0'.repeat(64)}</checksum><location href="repodata/primary.xml.gz"/>`
    const document = Buffer.from(`<repomd><data type="primary">${data}</data></repomd>`)
    upstream.answer('/rpm-half/repodata/repomd.xml', bytes(document))
    upstream.answer('/rpm-half/repodata/primary.xml.gz', status(503))
    await remote('rpm-half', 'rpm')
    await create('half-new', 'rpm', { repo_type: 'virtual', members: ['rpm-new', 'rpm-half'] })
    await create('half-grown', 'rpm', { repo_type: 'virtual', members: ['rpm-new'] })
    assert.match(await ask('half-grown/repodata/repomd.xml'), /^200/)
    await api('POST', 'repositories/half-grown/members', { member_key: 'rpm-half' })
    for (const key of ['half-new', 'half-grown'])
      await assert.rejects(take(key, `${key}-1`), /503.*would lack the packages of rpm-half,/)
  })

  it('a snapshot is refused directly after a member was added whose upstream is down, and taken after its removal', async () => {
    upstream.answer('/debian-down/InRelease', status(503))
    await create('grown', 'debian', { repo_type: 'virtual', members: ['debian-new'] })
    assert.match(await ask('grown/dists/stable/Release'), /^200/)
    await api('POST', 'repositories/grown/members', { member_key: 'debian-down' })
    await assert.rejects(take('grown', 'grown-1'), /503.*would lack the packages of debian-down,/)
    await api('DELETE', 'repositories/grown/members/debian-down')
    await take('grown', 'grown-1')
    const reply = await fetch(`${fleet.primaryUrl}/repository/grown-1/dists/stable/Release`)
    assert.deepEqual([reply.status, reply.headers.get('warning')], [200, null])
    await reply.arrayBuffer()
  })

  it('the snapshot of a virtual Debian repository has the suites that its mirror has, and says that it has no others', async () => {
    const release = Buffer.from('Suite: moss\nComponents: main\nArchitectures: amd64\nSHA256:\n')
    const list = ` ${sha256('')} 0 main/binary-amd64/Packages\n`
    upstream.answer('/suites/dists/moss/Release', bytes(Buffer.concat([release, Buffer.from(list)])))
    upstream.answer('/suites/dists/moss/main/binary-amd64/Packages', bytes(Buffer.of()))
    await remote('suites', 'debian')
    await create('suites-all', 'debian', { repo_type: 'virtual', members: ['debian-new', 'suites'] })
    for (const path of ['suites-all/dists/stable', 'suites/dists/moss'])
      assert.match(await ask(`${path}/Release`), /^200/)
    const { out, err } = await run('repo', 'snapshot', 'suites-all', 'suites-1')
    assert.match(await ask('suites-1/dists/moss/Release'), /^200/, err)
    assert.match(
      out,
      /It has only the indexes in dists\/(moss|stable)\/, dists\/(moss|stable)\/\. If clients need another/,
    )
  })

  it('a snapshot is listed, searched by name, found by its time, and can be a member of a virtual repository', async () => {
    const { repo_type, snapshot_of, max_staleness_seconds } = await api('GET', 'repositories/spring')
    assert.deepEqual([repo_type, snapshot_of, max_staleness_seconds], ['local', 'libs', null])
    await until(async () => (await api('GET', 'search/packages?q=fern&repository=spring')).items.length === 1)
    assert.doesNotMatch(JSON.stringify(await api('GET', 'search/packages?q=fern')), /spring/)
    const [{ time }] = (await api('GET', 'repositories/libs/snapshots')).items
    assert.deepEqual(await indexOf(`libs@${time}/fern`), ['1.0.0 1.1.0', '1.1.0'])
    await take('libs', 'summer')
    assert.deepEqual(await indexOf('libs@29990101T000000Z/fern'), ['1.1.0 2.0.0', '2.0.0'])
    assert.match(await ask('libs@20200101T000000Z/fern'), /^401/)
    await create('pinned', 'npm', { repo_type: 'virtual', members: ['spring'] })
    assert.deepEqual(await indexOf('pinned/fern'), ['1.0.0 1.1.0', '1.1.0'])
  })

  it('versions that were held or blocked stay out, and later blocks and advisories apply', async () => {
    await create('ruled', 'npm', { blocked: [{ name: 'ivy', versions: '1.0.0', reason: 'early' }] })
    await publishNpm(fleet, 'ruled', 'ivy', '2.0.0', '3.0.0', '4.0.0', '5.0.0', '1.0.0')
    const malware = (version: string) =>
      imported(
        fleet,
        'files',
        archiveOf([
          osv('MAL-0000-1', affected('npm', 'ivy', '', { versions: [version] }), {
            modified: new Date().toISOString(),
          }),
        ]),
      )
    await malware('2.0.0')
    await api('PATCH', 'repositories/ruled', { hold_new_versions: true })
    await publishNpm(fleet, 'ruled', 'ivy', '6.0.0')
    await take('ruled', 'ruled-then')
    assert.equal((await run('held', 'release', 'ruled', 'ivy@6.0.0')).code, 0)
    await api('PATCH', 'repositories/ruled', { blocked: [{ name: 'ivy', versions: '3.0.0', reason: 'late' }] })
    await malware('4.0.0')
    await untilDespiteErrors(async () => (await indexOf('ruled/ivy'))[0] === '2.0.0 5.0.0 1.0.0 6.0.0')
    assert.deepEqual(await indexOf('ruled-then/ivy'), ['5.0.0', '5.0.0'])
    await api('DELETE', 'repositories/ruled')
    assert.match(await ask('ruled-then/ivy/-/ivy-3.0.0.tgz'), /^403 .*blocked in ruled-then: late/)
  })

  it('only readers of the source read a snapshot, also after the source was deleted and made again', async () => {
    await create('open', 'generic')
    await create('closed', 'generic', { is_public: false })
    await create('both', 'generic', { repo_type: 'virtual', members: ['open', 'closed'] })
    for (const path of ['open/a', 'closed/docs/b', 'closed/keys/c']) await put(path, path)
    await take('both', 'both-then')
    await take('closed', 'closed-then')
    const grant = (user: string, repository: string, path = '') =>
      api('POST', 'grants', { user, repository, path, actions: ['read'] })
    for (const username of ['ann', 'bob']) await api('POST', 'users', { username, password: PASSWORD })
    await grant('ann', 'closed', 'docs/')
    await grant('bob', '*-then')
    const readable = async (user: string) => {
      const headers = { authorization: `Basic ${btoa(`${user}:${PASSWORD}`)}` }
      const found: string[] = []
      for (const path of ['both-then/a', 'both-then/keys/c', 'closed-then/docs/b', 'closed-then/keys/c'])
        if ((await ask(path, { headers })).startsWith('200')) found.push(path)
      return found
    }
    const expected = [['both-then/a', 'closed-then/docs/b'], ['both-then/a']]
    assert.deepEqual([await readable('ann'), await readable('bob')], expected)
    await assert.rejects(api('PATCH', 'repositories/closed-then', { is_public: true }), /has the rights of closed/)
    await assert.rejects(grant('bob', 'closed-then'), /has the rights of closed/)
    for (const key of ['both', 'closed']) await api('DELETE', `repositories/${key}`)
    await create('closed', 'generic')
    await grant('bob', 'closed')
    assert.deepEqual([await readable('ann'), await readable('bob')], expected)
    await api('PATCH', 'repositories/open', { is_public: false })
    assert.deepEqual(await readable('bob'), [])
    await assert.rejects(api('DELETE', 'repositories/both-then.open'), /deleted with that snapshot/)
    await api('DELETE', 'repositories/both-then')
    await assert.rejects(api('GET', 'repositories/both-then.open'), /404/)
  })

  it('the snapshot of a remote repository fetches listed files once, checks them, and knows no other names', async () => {
    await remote('far', 'npm', { metadata_ttl_seconds: 0, cooldown_days: 7, upstream_auth: { token: 'for-upstream' } })
    offer('far', 'reed', { '1.0.0': 30, '1.1.0': 20, '1.2.0': 10, '1.3.0': 1 })
    offer('far', 'rush', { '1.0.0': 30 })
    await ask('far/reed')
    assert.match((await run('repo', 'snapshot', 'far', 'far-then')).out, /never requested are unknown/)
    offer('far', 'reed', { '2.0.0': 9 })
    await untilDespiteErrors(async () => (await indexOf('far/reed'))[1] === '2.0.0')
    await api('DELETE', 'repositories/far')
    const listings = upstream.count('/far/reed')
    assert.deepEqual(await indexOf('far-then/reed'), ['1.0.0 1.1.0 1.2.0', '1.2.0'])
    assert.equal(await ask('far-then/reed/-/reed-1.0.0.tgz'), '200 1.0.0')
    // The repositories of earlier tests keep asking the same server in the background.
    const download = upstream.asked.findLast(({ path }) => path === '/files/reed/1.0.0')
    assert.equal(download?.headers.authorization, 'Bearer for-upstream')
    upstream.answer('/files/reed/1.0.0', status(404))
    upstream.answer('/files/reed/1.1.0', bytes(Buffer.from('other')))
    assert.match(await ask('far-then/reed/-/reed-1.1.0.tgz', {}, fleet.primaryUrl), /^502/)
    assert.match(await ask('far-then/reed/-/reed-1.3.0.tgz'), /^403 .*not in the snapshot far-then: it was too new/)
    for (const path of ['reed/-/reed-2.0.0.tgz', 'rush', 'rush/-/rush-1.0.0.tgz'])
      assert.match(await ask(`far-then/${path}`), /^404/)
    assert.deepEqual([upstream.count('/far/reed'), upstream.count('/far/rush')], [listings, 0])
  })

  it('a file that arrives after the snapshot is quarantined where its source would have held it', async () => {
    await remote('wary', 'npm', { hold_new_versions: true })
    offer('wary', 'sedge', { '1.0.0': 30 })
    await ask('wary/sedge')
    await take('wary', 'wary-then')
    assert.match(await ask('wary-then/sedge/-/sedge-1.0.0.tgz'), /^403 .*quarantined in wary-then/)
    assert.equal((await run('held', 'release', 'wary-then', 'sedge@1.0.0')).code, 0)
    assert.equal(await ask('wary-then/sedge/-/sedge-1.0.0.tgz'), '200 1.0.0')
  })

  it('the snapshot of a Debian mirror fetches only the lists and packages that its Release file leads to', async () => {
    const [listed, unlisted] = [debOf({ package: 'moss' }), debOf({ package: 'fern' })]
    const list = Buffer.from(
      `Package: moss\nVersion: 1.0\nFilename: pool/moss_1.0_amd64.deb\nSHA256: ${sha256(listed)}\n\n`,
    )
    const release = `Suite: stable\nSHA256:\n ${sha256(list)} ${list.length} main/binary-amd64/Packages\n`
    upstream.answer('/mirror/dists/stable/Release', bytes(Buffer.from(release)))
    upstream.answer('/mirror/dists/stable/main/binary-amd64/Packages', bytes(list))
    upstream.answer('/mirror/pool/moss_1.0_amd64.deb', bytes(unlisted))
    upstream.answer('/mirror/pool/fern_1.0_amd64.deb', bytes(unlisted))
    await remote('mirror', 'debian')
    await ask('mirror/dists/stable/Release')
    await take('mirror', 'mirror-then')
    upstream.answer('/mirror/dists/stable/Release', status(404))
    assert.equal(await ask('mirror-then/dists/stable/Release'), `200 ${release}`)
    assert.equal(await ask('mirror-then/dists/stable/main/binary-amd64/Packages'), `200 ${list}`)
    assert.match(await ask('mirror-then/pool/moss_1.0_amd64.deb', {}, fleet.primaryUrl), /^502/)
    upstream.answer('/mirror/pool/moss_1.0_amd64.deb', bytes(listed))
    assert.equal(await ask('mirror-then/pool/moss_1.0_amd64.deb'), `200 ${listed}`)
    assert.match(await ask('mirror-then/pool/fern_1.0_amd64.deb'), /^404/)
  })

  it('the snapshot of a Debian mirror fetches and checks the source packages that it lists', async () => {
    const [path, dsc] = ['pool/m/moss_1.0.dsc', Buffer.from('Source: moss\nVersion: 1.0\n')]
    const sums = `Checksums-Sha256:\n ${sha256(dsc)} ${dsc.length} moss_1.0.dsc`
    const list = Buffer.from(`Package: moss\nVersion: 1.0\nDirectory: pool/m\n${sums}\n\n`)
    const release = `Suite: stable\nSHA256:\n ${sha256(list)} ${list.length} main/source/Sources\n`
    upstream.answer('/sources/dists/stable/Release', bytes(Buffer.from(release)))
    upstream.answer('/sources/dists/stable/main/source/Sources', bytes(list))
    for (const one of [path, 'pool/m/moss_2.0.dsc']) upstream.answer(`/sources/${one}`, bytes(Buffer.from('other')))
    await remote('sources', 'debian')
    await ask('sources/dists/stable/main/source/Sources')
    await take('sources', 'sources-then')
    assert.match(await ask(`sources-then/${path}`, {}, fleet.primaryUrl), /^502/)
    upstream.answer(`/sources/${path}`, bytes(dsc))
    assert.equal(await ask(`sources-then/${path}`), `200 ${dsc}`)
    assert.match(await ask('sources-then/pool/m/moss_2.0.dsc'), /^404/)
  })

  it('the snapshot of an image mirror fetches only what its manifests name', async () => {
    const stored = (folder: string, text: string, type = '') => {
      const digest = `sha256:${sha256(text)}`
      upstream.answer(`/hub/v2/app/${folder}/${digest}`, bytes(Buffer.from(text), { 'content-type': type }))
      return { mediaType: type, digest, size: text.length }
    }
    const [IMAGE, INDEX] = ['manifest', 'index'].map((kind) => `application/vnd.oci.image.${kind}.v1+json`)
    const imageOf = (config: object) =>
      stored('manifests', JSON.stringify({ schemaVersion: 2, mediaType: IMAGE, config, layers: [] }), IMAGE)
    const [config, later] = ['{"a":1}', '{"a":2}'].map((text) => stored('blobs', text, 'application/json'))
    const [image, other] = [imageOf({ ...config }), imageOf({ ...later })]
    const index = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: INDEX, manifests: [image] }))
    for (const tag of ['v1', 'v2', `sha256:${sha256(index)}`])
      upstream.answer(`/hub/v2/app/manifests/${tag}`, bytes(index, { 'content-type': `${INDEX}` }))
    await remote('hub', 'oci')
    await ask('hub/v2/app/manifests/v1')
    await take('hub', 'hub-then')
    const found: string[] = []
    for (const path of [
      'manifests/v1',
      `manifests/${image.digest}`,
      `blobs/${config?.digest}`,
      'manifests/v2',
      `manifests/${other.digest}`,
      `blobs/${later?.digest}`,
    ])
      found.push((await ask(`hub-then/v2/app/${path}`)).slice(0, 3))
    assert.deepEqual(found, ['200', '200', '200', '404', '404', '404'])
  })

  it('a sync policy fetches the files of a snapshot, and the scrub repairs them from the node', async () => {
    await create('fragile', 'generic')
    await put('fragile/a', 'only in a snapshot')
    await take('fragile', 'ahead')
    await api('DELETE', 'repositories/fragile/artifacts/a')
    const [{ id }] = (await api('GET', 'edge-nodes')).items
    await api('PATCH', `edge-nodes/${id}`, { sync_policies: [{ repository: 'ahead', mode: 'eager' }] })
    const [store, digest] = [join(fleet.dir, 'primary', 'store'), sha256('only in a snapshot')]
    await untilDespiteErrors(() => isStored(join(fleet.dir, 'node-1', 'cache'), digest))
    await damageBlob(store, digest)
    const job = await api('POST', 'jobs', { kind: 'scrub' })
    await until(async () => !['waiting', 'running'].includes((await api('GET', `jobs/${job.id}`)).state))
    assert.equal(String(await storedBytes(store, digest)), 'only in a snapshot')
  })

  it('files stay through garbage collection and a restore while a snapshot keeps them, and go with it', async () => {
    await create('files', 'generic', { allow_redeploy: true })
    await put('files/a', 'first')
    await take('files', 'first')
    await put('files/a', 'second')
    await take('files', 'second')
    for (const key of ['files', 'second']) await api('DELETE', `repositories/${key}`)
    await run('recovery', 'create', '--out', 'key')
    await fleet.stopPrimary()

    const life = new Lifetime(() => undefined)
    const parts = {
      declared: DECLARED,
      log: logger('primary', 'silent'),
      life,
      now: () => new Date().toISOString(),
      role: undefined,
    }
    const settings = await primaryAt(fleet.dir, { databaseUrl })
    const { pool, blobs, state } = await life.begin(() => openStorage(settings, packageRoot(), parts))
    try {
      const times = { graceMs: DAY_MS, restoreMs: DAY_MS, nowMs: () => Date.now() + 400 * DAY_MS }
      await collectGarbage({
        declared: DECLARED,
        pool,
        blobs,
        metadata: state,
        keeps: () => false,
        perSecond: 1e6,
        ...times,
      })
      const has = (text: string) => blobs.has(sha256(text) as Digest)
      assert.deepEqual([await has('first'), await has('second')], [true, false])
    } finally {
      await life.close()
    }

    await writeFile(join(fleet.dir, 'primary', 'version'), 'cairn primary 1\n')
    const backup = await run('backup', 'create')
    assert.equal(backup.code, 0, backup.err)
    await rm(join(fleet.dir, 'primary', 'store'), { recursive: true })
    const restore = await run('backup', 'restore', '--recovery-key-file', 'key', '--in-place')
    assert.equal(restore.code, 0, restore.err)
    await fleet.stopNode(0)
    await fleet.startPrimary()
    const text = async (path: string) => (await fetch(`${fleet.primaryUrl}/repository/${path}`)).text()
    assert.deepEqual([await text('first/a'), await text('far-then/reed/-/reed-1.0.0.tgz')], ['first', '1.0.0'])
  })
})
