/** The bad day in a fleet: who holds, needs, contains and downloaded a version; blocking it; and the safeguards of the registry. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, afterEach, before, describe, it } from 'node:test'
import { blockedShape, whoUsesShape } from '../../protocol/rest/shapes/who-uses.js'
import { cairn } from '../deploy/scripted.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until, untilDespiteErrors } from '../support/fleet.js'
import { openMailServer, type TestMailServer } from '../support/mail-server.js'
import { publishDocument } from '../support/npm-package.js'
import { digestOf, IMAGE, INDEX } from '../support/oci-registry.js'
import { openReceiver } from '../support/receiver.js'
import { type Entry, tgz } from '../support/tar-writer.js'
import { zip } from '../support/zip-writer.js'
import { currentAnswer, untilCurrent } from './current.js'
import { affected, downloadNpm, imported, osv, publishNpm, rated } from './osv.js'

const PASSWORD = 'a password of the developer, 2026'
const STATUS = `Package: libhole3
Status: install ok installed
Source: hole (3.0-1)
Version: 3.0-1+b1

Package: purged
Status: deinstall ok config-files
Version: 1
`
const npmFolder = (version: string): Entry => ({
  name: 'app/node_modules/worm-food/package.json',
  content: JSON.stringify({ name: 'worm-food', version }),
})
const LIBRARY = zip([
  { name: 'META-INF/maven/org.acme/logs/pom.properties', content: '#Made by Maven\nversion=2.14.1\n' },
])
const DEPS = { libraries: { 'Acme.Json/13.0.1': { type: 'package' }, 'purged/1.0.0': { type: 'project' } } }
const BASE: Entry[] = [
  {
    name: 'app.jar',
    content: Buffer.concat([Buffer.from('#!/bin/sh\n'), zip([{ name: 'BOOT-INF/lib/logs.jar', content: LIBRARY }])]),
  },
  { name: 'broken.jar', content: LIBRARY.subarray(0, 40) },
  { name: 'app.deps.json', content: JSON.stringify(DEPS) },
  { name: 'var/lib/dpkg/status', content: STATUS },
  { name: 'usr/lib/os-release', content: 'ID=debian\nVERSION_ID="12"\n' },
  { name: 'site-packages/Some_Tool-2.0.dist-info/METADATA', content: 'Name: Some_Tool\nVersion: 2.0\n\nName: other' },
  { name: 'gems/specifications/shine-1.0.gemspec', content: '# -*- encoding: utf-8 -*-\n# stub: shine 1.0 ruby lib\n' },
]

describe('who uses a version', () => {
  let fleet: TestFleet
  let mails: TestMailServer
  let node: string
  const developer = `Basic ${Buffer.from(`dora:${PASSWORD}`).toString('base64')}`

  const api = (method: string, path: string, body?: object) => fleet.api(method, `/api/v1/${path}`, body)
  const command = async (...words: string[]) => {
    const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.slice('Bearer '.length) }
    const { code, out, err } = await cairn(words, { folder: fleet.dir, environment })
    assert.equal(code, 0, err)
    return out
  }
  const ask = (q: string, authorization = fleet.admin, more = '') =>
    fetch(`${fleet.primaryUrl}/api/v1/who-uses?q=${encodeURIComponent(q)}${more}`, { headers: { authorization } })
  const uses = (...asked: Parameters<typeof ask>) =>
    currentAnswer(async () => whoUsesShape.parse(await (await ask(...asked)).json()))
  const labels = (found: { repository: string; package: string; version: string; is_certain: boolean }[]) =>
    found.map((one) => `${one.repository} ${one.package}@${one.version}${one.is_certain ? '' : '?'}`).sort()
  const imagesWith = async (q: string) => (await uses(q)).images.flatMap(({ tags }) => tags).sort()
  const becomes = (expected: RegExp, key: string, name: string, version: string) =>
    until(async () => expected.test(await downloadNpm(node, key, name, version)))
  const send = async (method: string, path: string, body: Uint8Array | string, type = 'application/json') => {
    const headers = { authorization: fleet.admin, 'content-type': type }
    const reply = await fetch(fleet.primaryUrl + path, { method, headers, body: Buffer.from(body) })
    assert.equal(reply.status, 201, await reply.text())
  }
  const dependent = (key: string, name: string, version: string, range: string) =>
    send(
      'PUT',
      `/repository/${key}/${name}`,
      JSON.stringify(publishDocument({ name, version, dependencies: { 'worm-food': range } })),
    )

  async function push(tag: string, ...layers: Entry[][]): Promise<void> {
    const store = async (bytes: Buffer, mediaType: string) => {
      await send('POST', `/v2/images/shop/blobs/uploads/?digest=${digestOf(bytes)}`, bytes, 'application/octet-stream')
      return { mediaType, digest: digestOf(bytes), size: bytes.length }
    }
    const manifest = {
      schemaVersion: 2,
      mediaType: IMAGE,
      config: await store(Buffer.from('{}'), 'application/vnd.oci.image.config.v1+json'),
      layers: await Promise.all(layers.map((one) => store(tgz(one), 'application/vnd.oci.image.layer.v1.tar+gzip'))),
    }
    await send('PUT', `/v2/images/shop/manifests/${tag}`, JSON.stringify(manifest), IMAGE)
  }

  before(async () => {
    mails = await openMailServer()
    fleet = await testFleet({
      nodes: 1,
      primary: { upstreamAllow: ['127.0.0.1'], readImages: true, smtpUrl: `smtp://127.0.0.1:${mails.port}` },
    })
    node = fleet.nodeUrls[0] ?? ''
    const create = (key: string, more: object = {}) =>
      api('POST', 'repositories', { key, format: 'npm', is_public: true, ...more })
    await api('POST', 'projects', { key: 'shop', name: 'Shop' })
    await api('POST', 'users', { username: 'dora', password: PASSWORD, email: 'dora@acme.example' })
    await create('outside')
    await create('own', { project: 'shop' })
    await create('secret', { is_public: false })
    await create('images', { format: 'oci' })
    await create('cache', { repo_type: 'remote', upstream_url: `${fleet.primaryUrl}/repository/outside/` })
    await create('all', { repo_type: 'virtual' })
    await api('POST', 'repositories/all/members', { member_key: 'cache' })
    await publishNpm(fleet, 'outside', 'worm-food', '1.0.0', '1.1.0')
    await dependent('outside', 'middle', '1.0.0', '~1.1')
    await dependent('own', 'web', '1.0.0', '^1.0.0')
    await dependent('own', 'web', '2.0.0', '1.0.0')
    await dependent('own', 'odd', '1.0.0', 'latest')
    await dependent('secret', 'payroll', '1.0.0', '1.1.0')
    await push('bad', BASE, [npmFolder('1.1.0')])
    await push('replaced', BASE, [npmFolder('1.1.0')], [npmFolder('1.0.0')])
    await push('deleted', BASE, [npmFolder('1.1.0')], [{ name: 'app/.wh.node_modules', content: '' }])
    await command('safeguards', 'set', '--record-downloaders', '30')
    await until(
      async () => (await uses('worm-food')).images.length === 2 && (await uses('libhole3')).images.length === 3,
    )
  })
  after(async () => {
    await fleet?.close()
    await mails?.close()
  })

  it('counts downloads through a virtual repository at a node, and says who made them and where the file is cached', async () => {
    const { number } = (await (await fetch(`${fleet.primaryUrl}/health`)).json()) as { number: number }
    await until(async () => ((await (await fetch(`${node}/health`)).json()) as { number: number }).number >= number)
    const download = async (key: string, headers: Record<string, string>) =>
      (await fetch(`${node}/repository/${key}/worm-food/-/worm-food-1.1.0.tgz`, { headers })).arrayBuffer()
    await download('all', { authorization: developer })
    // The second reply is a repeated one.
    for (const headers of [{ authorization: developer }, {}]) await download('cache', headers)
    await downloadNpm(node, 'cache', 'middle', '1.0.0')
    const cached = async () => (await uses('worm-food@1.1.0')).held.find(({ repository }) => repository === 'cache')
    await untilDespiteErrors(
      async () => (await cached())?.downloads === 3 && (await cached())?.nodes?.join() === 'node-1',
    )
    const { downloaders } = await uses('worm-food@1.1.0')
    assert.equal(downloaders?.find(({ user }) => user === 'dora')?.count, 2)
    assert.ok(downloaders?.some(({ user, address }) => user === null && address === '127.0.0.1'))
  })

  it('finds every version whose requirement lets it in, in local and remote repositories', async () => {
    await until(async () => (await uses('worm-food@1.1.0')).dependents.some(({ repository }) => repository === 'cache'))
    const { dependents, projects } = await uses('worm-food@1.1.0')
    const expected = [
      'cache middle@1.0.0',
      'outside middle@1.0.0',
      'own odd@1.0.0?',
      'own web@1.0.0',
      'secret payroll@1.0.0',
    ]
    assert.deepEqual([labels(dependents), projects], [expected, ['shop']])
    assert.deepEqual(labels((await uses('worm-food >=1.0.1')).dependents), expected)
    const cut = await uses('worm-food', fleet.admin, '&limit=1')
    assert.deepEqual([cut.dependents.length, cut.has_more], [1, true])
  })

  it('finds packages of six formats in images, and not what an upper layer has replaced or deleted', async () => {
    assert.deepEqual(await imagesWith('worm-food@1.1.0'), ['bad'])
    assert.deepEqual(await imagesWith('worm-food@1.0.0'), ['replaced'])
    for (const q of [
      'some-tool==2.0',
      'shine',
      'org.acme:logs@2.14.1',
      'acme.json@13.0.1',
      'libhole3@3.0-1+b1',
      'hole',
    ])
      assert.deepEqual(await imagesWith(q), ['bad', 'deleted', 'replaced'], q)
    assert.deepEqual(await imagesWith('purged'), [])
  })

  it('finds a saved lock file, and its successor replaces it', async () => {
    const save = async (version: string) => {
      const packages = { 'node_modules/worm-food': { version } }
      await writeFile(join(fleet.dir, 'package-lock.json'), JSON.stringify({ lockfileVersion: 3, packages }))
      return command('lock-file', 'save', 'package-lock.json', '--repository', 'all', '--name', 'shop/web')
    }
    await save('1.0.0')
    assert.match(await save('1.1.0'), /with 1 version\./)
    assert.deepEqual((await uses('worm-food@1.0.0')).lock_files, [])
    assert.match(await command('who-uses', 'worm-food@1.1.0'), /^shop\/web +worm-food@1\.1\.0 +admin/m)
  })

  it('shows a developer nothing of private repositories, lock files of others, or downloaders', async () => {
    const seen = await uses('worm-food@1.1.0', developer)
    assert.doesNotMatch(JSON.stringify(seen), /secret|payroll|shop\/web|dora/)
    assert.deepEqual([seen.dependents.length, seen.downloaders], [4, null])
    const removal = await fetch(`${fleet.primaryUrl}/api/v1/lock-files/1`, {
      method: 'DELETE',
      headers: { authorization: developer },
    })
    assert.equal(removal.status, 404)
  })

  it('gives no all-clear for an advisory that it does not know, or for a question that it does not understand', async () => {
    assert.equal((await ask('MAL-0000-9')).status, 404)
    for (const q of ['worm-*', 'a\0b', 'worm-food@>']) assert.equal((await ask(q)).status, 400, q)
  })

  it('blocks a version everywhere with one button, and undoes that with another', async () => {
    const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const page = '/admin/who-uses?q=worm-food%401.1.0'
    assert.match((await session.get(page)).text, /Images that contain it[\s\S]*Lock files that name it/)
    await session.post(page, { do: 'block', of: 'npm', q: 'worm-food@1.1.0', reason: 'It steals tokens' })
    await becomes(/^403.*It steals tokens/, 'all', 'worm-food', '1.1.0')
    assert.equal(await downloadNpm(node, 'all', 'worm-food', '1.0.0'), '200')
    const { blocked_in, held } = await uses('worm-food@1.1.0')
    assert.deepEqual([blocked_in, held[0]?.refusal?.rule], [['cache', 'outside', 'own', 'secret'], 'blocked'])
    await session.post(page, { do: 'unblock', of: 'npm', q: 'worm-food@1.1.0' })
    await becomes(/^200$/, 'all', 'worm-food', '1.1.0')
  })

  it('finds and blocks an image by its tag, and refuses a rule with a tag, which would block nothing', async () => {
    const pull = async (tag: string) =>
      (await fetch(`${fleet.primaryUrl}/v2/images/shop/manifests/${tag}`, { headers: { authorization: fleet.admin } }))
        .status
    const question = { q: 'shop:bad', format: 'oci' }
    assert.match(labels((await uses('shop@bad')).held).join(), /^images shop@sha256:\w+$/)
    const reply = blockedShape.parse(await api('POST', 'who-uses/block', { ...question, reason: 'Bad' }))
    assert.deepEqual(reply.repositories, ['images'])
    assert.deepEqual([await pull('bad'), await pull('replaced')], [403, 200])
    assert.deepEqual((await uses('shop@bad', fleet.admin, '&format=oci')).blocked_in, ['images'])
    const unblocked = blockedShape.parse(await api('POST', 'who-uses/unblock', question))
    assert.match(String(unblocked.unblocked_images), /^sha256:\w+$/)
    assert.deepEqual(unblocked.released_images, unblocked.unblocked_images)
    assert.equal(await pull('bad'), 200)
    await assert.rejects(
      api('POST', 'who-uses/block', { ...question, q: 'shop@other', reason: 'Bad' }),
      /nothing was blocked/,
    )
    const blocked = [{ name: 'shop', versions: 'bad', reason: 'Bad' }]
    await assert.rejects(api('PATCH', 'repositories/images', { blocked }), /400 .*names an image by its digest/)
  })

  it('blocks all platforms of a tagged index, and lifts the block by the same words after the tag has moved', async () => {
    const manifests = `${fleet.primaryUrl}/v2/images/shop/manifests`
    const pull = (reference: string) => fetch(`${manifests}/${reference}`, { headers: { authorization: fleet.admin } })
    const tagIndexOf = async (tag: string): Promise<string> => {
      const bytes = Buffer.from(await (await pull(tag)).arrayBuffer())
      const part = { mediaType: IMAGE, digest: digestOf(bytes), size: bytes.length }
      await send(
        'PUT',
        '/v2/images/shop/manifests/both',
        JSON.stringify({ schemaVersion: 2, manifests: [part] }),
        INDEX,
      )
      return part.digest
    }
    const question = { q: 'shop:both', format: 'oci' }
    const platform = await tagIndexOf('bad')
    await api('POST', 'who-uses/block', { ...question, reason: 'Bad' })
    await tagIndexOf('replaced')
    await untilCurrent(fleet)
    assert.deepEqual([(await pull(platform)).status, (await pull('both')).status], [403, 200])
    assert.match(await command('who-uses', 'shop:both'), /The tag has moved\. Its block still refuses sha256:/)
    await api('POST', 'who-uses/unblock', question)
    assert.equal((await pull(platform)).status, 200)
  })

  describe('two indexes that share a platform', () => {
    const digests = { shared: '', first: '', second: '', v1: '', v2: '', nested: '' }
    const change = (q: string, ...flags: string[]) => command('who-uses', q, '--format', 'oci', ...flags)
    const refused = async () => {
      const names: string[] = []
      for (const [name, digest] of Object.entries(digests)) {
        const url = `${fleet.primaryUrl}/v2/images/multi/manifests/${digest}`
        if ((await fetch(url, { method: 'HEAD' })).status === 403) names.push(name)
      }
      return names.join(' ')
    }

    before(async () => {
      const put = async (name: keyof typeof digests, mediaType: string, fields: object) => {
        const bytes = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, ...fields }))
        digests[name] = digestOf(bytes)
        await send('PUT', `/v2/images/multi/manifests/${name}`, bytes, mediaType)
        return { mediaType, digest: digests[name], size: bytes.length }
      }
      const image = async (name: keyof typeof digests) => {
        const bytes = Buffer.from(JSON.stringify({ name }))
        const config = {
          mediaType: 'application/vnd.oci.image.config.v1+json',
          digest: digestOf(bytes),
          size: bytes.length,
        }
        await send('POST', `/v2/images/multi/blobs/uploads/?digest=${config.digest}`, bytes, 'application/octet-stream')
        return put(name, IMAGE, { config, layers: [] })
      }
      const shared = await image('shared')
      await put('v1', INDEX, { manifests: [shared, await image('first')] })
      const v2 = await put('v2', INDEX, { manifests: [shared, await image('second')] })
      await put('nested', INDEX, { manifests: [v2] })
      await untilCurrent(fleet)
    })
    afterEach(async () => {
      for (const q of [
        'multi',
        ...[...Object.values(digests), `sha256:${'7'.repeat(64)}`].map((one) => `multi@${one}`),
      ])
        await api('POST', 'who-uses/unblock', { q, format: 'oci' })
    })

    it('an index with one blocked platform is partly blocked, and unblocking the index keeps that earlier block', async () => {
      await change(`multi@${digests.first}`, '--block', 'Bad')
      const { blocked_in, partly_blocked_in } = await uses('multi:v1')
      assert.deepEqual([blocked_in, partly_blocked_in], [[], ['images']])
      const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
      const page = async () => (await session.get('/admin/who-uses?format=oci&q=multi:v1')).text
      assert.match(await page(), /only partly blocked in images.*another index or platform.*Block everywhere/s)
      assert.doesNotMatch(await page(), /Unblock everywhere/)
      assert.match(await change('multi:v1', '--block', 'Bad'), new RegExp(`The block covers ${digests.v1}`))
      assert.doesNotMatch(await page(), /partly|Block everywhere/)
      assert.match(await page(), /Unblock everywhere/)
      await change('multi:v1', '--unblock')
      assert.equal(await refused(), 'first')
    })

    it('the block of an index covers the platforms of an index within it', async () => {
      await change('multi:nested', '--block', 'Bad')
      assert.equal(await refused(), 'shared second v2 nested')
    })

    it('the block of a digest that no repository holds says that platforms stay available', async () => {
      const unseen = `sha256:${'7'.repeat(64)}`
      assert.match(await change(`multi@${unseen}`, '--block', 'Bad'), new RegExp(`No repository stores ${unseen}`))
      assert.doesNotMatch(await change(`multi@${digests.v1}`, '--block', 'Bad'), /No repository stores/)
    })

    it('the page and the command for a tag mention a block of the whole name', async () => {
      await change('multi', '--block', 'Bad')
      const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
      const page = async (q: string) => (await session.get(`/admin/who-uses?format=oci&q=${q}`)).text
      assert.match(await page('multi:v1'), /All its versions are blocked in images.*Block everywhere/s)
      assert.doesNotMatch(await page('multi:v1'), /Unblock everywhere/)
      assert.match(await change('multi:v1'), /All its versions are blocked in images/)
      assert.doesNotMatch(await page('multi'), /All its versions/)
    })

    it('unblocking one index keeps the platform that another blocked index contains, and says what it released', async () => {
      await change('multi:v1', '--block', 'Bad')
      await change(`multi:v2@${digests.v2}`, '--block', 'Bad')
      assert.deepEqual((await change('multi:v2', '--unblock')).trim().split('\n').slice(1), [
        `Unblocked ${digests.v2}`,
        `Unblocked ${digests.second}`,
        `Another block still refuses ${digests.shared}`,
      ])
      await change(`multi@${digests.shared}`, '--unblock')
      assert.equal(await refused(), 'shared first v1')
      await change(`multi@${digests.v1}`, '--unblock')
      assert.equal(await refused(), '')
    })

    it("a repository's rules page and who-uses lift each other's block of an index with its platforms", async () => {
      const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
      await session.post('/browse/images/rules', { do: 'create', name: 'multi', versions: 'v1', reason: 'Bad' })
      await change(`multi@${digests.v2}`, '--block', 'Bad')
      const of = JSON.stringify(['multi', digests.v2, null, null, 'Bad'])
      await session.post('/browse/images/rules', { do: 'unblock', of })
      assert.equal(await refused(), 'shared first v1')
      await change('multi:v1', '--unblock')
      assert.equal(await refused(), '')
    })

    it('an image with many tags is shown with the tag that was asked for, and the others are counted', async () => {
      const [config, layers] = [Buffer.from('{"name":"many"}'), []]
      const digest = digestOf(config)
      await send('POST', `/v2/images/many/blobs/uploads/?digest=${digest}`, config, 'application/octet-stream')
      const described = { mediaType: 'application/vnd.oci.image.config.v1+json', digest, size: config.length }
      const manifest = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: IMAGE, config: described, layers }))
      for (let tag = 10; tag < 35; tag++) await send('PUT', `/v2/images/many/manifests/t${tag}`, manifest, IMAGE)
      const [held] = (await uses('many:t34')).held
      assert.deepEqual([held?.tags.slice(0, 2), held?.tags.length, held?.more_tags], [['t34', 't10'], 20, 5])
      assert.match(await change('many:t34'), /many:t34,t10,\S+,t28 and 5 more/)
    })

    it('a digest without a name, or a shortened one, is refused and gets no all-clear', async () => {
      for (const q of [digests.v1, digests.v1.slice('sha256:'.length), `multi@${digests.v1.slice(0, 19)}`]) {
        const reply = await ask(q, fleet.admin, '&format=oci')
        assert.match(`${reply.status} ${await reply.text()}`, /^400 .*(Name the image too|not a whole digest)/, q)
      }
    })
  })

  it('blocks the range of an advisory, and compares packages in images with their own release', async () => {
    const hole = (id: string, release: string) => osv(id, affected(release, 'hole', 'introduced:0 fixed:3.0-2'))
    const old = osv('TEST-old', affected('npm', 'worm-food', 'introduced:0 fixed:1.1.0'), rated('LOW'))
    for (const document of [old, hole('TEST-12', 'Debian:12'), hole('TEST-13', 'Debian:13')])
      await imported(fleet, 'files', document)
    const tags = ['bad', 'both', 'deleted', 'replaced']
    assert.deepEqual([await imagesWith('TEST-12'), await imagesWith('TEST-13')], [tags, []])
    assert.match(await command('who-uses', 'TEST-old', '--block', 'too old'), /^Blocked TEST-old in cache, /)
    await becomes(/^403.*TEST-old: too old/, 'all', 'worm-food', '1.0.0')
    assert.equal(await downloadNpm(node, 'all', 'worm-food', '1.1.0'), '200')
    await command('who-uses', 'TEST-old', '--unblock')
    await becomes(/^200$/, 'all', 'worm-food', '1.0.0')
  })

  it('warns webhooks of dependents and images, and mails a person who downloaded malware', async (t) => {
    const receiver = await openReceiver()
    t.after(() => receiver.close())
    await api('POST', 'webhooks', { name: 'watcher', url: receiver.url, events: ['version.affected'] })
    await imported(fleet, 'files', osv('MAL-0000-1', affected('npm', 'worm-food', '', { versions: ['1.1.0'] })))
    const warned = () =>
      receiver.received.flatMap(({ event: { data } }) => (data.through ? `${data.repository} ${data.package}` : []))
    await until(async () => warned().length >= 4 && mails.received.length > 0)
    assert.match(mails.received[0]?.text ?? '', /You downloaded worm-food.*1\.1\.0.*MAL-0000-1/)
    await dependent('own', 'late', '1.0.0', '^1')
    await until(async () => warned().includes('own late'))
    assert.deepEqual([...new Set(warned())].sort(), [
      'images shop',
      'outside middle',
      'own late',
      'own web',
      'secret payroll',
    ])
    assert.equal(mails.received.length, 1)
  })

  it('still counts the downloads through a virtual repository that has lost the member', async (t) => {
    const count = async () => (await uses('worm-food@1.1.0')).downloaders?.find(({ user }) => user === 'dora')?.count
    await command('repo', 'members', 'all', '--remove', 'cache')
    t.after(() => api('POST', 'repositories/all/members', { member_key: 'cache' }))
    assert.equal(await count(), 2)
  })

  it('deletes who downloaded when the record is switched off', async () => {
    await command('safeguards', 'set', '--record-downloaders', '0')
    assert.equal((await uses('worm-food')).downloaders, null)
    await command('safeguards', 'set', '--record-downloaders', '7')
    assert.ok(!(await uses('worm-food@1.1.0')).downloaders?.some(({ user }) => user === 'dora'))
  })

  it('holds young versions of all upstreams back, with exceptions of the registry and of a repository', async () => {
    await command('safeguards', 'set', '--minimum-age', '7', '--except', 'midd*', '--except', 'other@not-a-version')
    await becomes(/^403.*the registry has a minimum age of 7 days/, 'all', 'worm-food', '1.0.0')
    assert.equal(await downloadNpm(node, 'all', 'middle', '1.0.0'), '200')
    assert.equal(await downloadNpm(node, 'own', 'web', '1.0.0'), '200')
    await api('PATCH', 'repositories/cache', { cooldown_exceptions: ['*'] })
    await becomes(/^200$/, 'all', 'worm-food', '1.0.0')
    await assert.rejects(api('PATCH', 'safeguards', { exceptions: ['left@>1'] }), /compares versions/)
    await assert.rejects(api('PATCH', 'safeguards', { nothing_newer_than: '12/24' }), /takes a time/)
  })

  it('takes nothing newer than a date, whatever a repository excepts, also at a node that is cut off', async () => {
    await command('safeguards', 'set', '--nothing-newer-than', '2020-01-01')
    await becomes(/^403.*nothing newer than 2020-01-01T00:00Z/, 'all', 'worm-food', '1.0.0')
    await fleet.stopPrimary()
    await fleet.stopNode(0)
    await fleet.startNode(0)
    await becomes(/^403.*nothing newer/, 'all', 'worm-food', '1.0.0')
    await fleet.startPrimary()
    await command('safeguards', 'set', '--thaw', '--no-except')
    await becomes(/^200$/, 'all', 'worm-food', '1.0.0')
    assert.deepEqual(((await api('GET', 'safeguards')) as { exceptions: string[] }).exceptions, [])
  })
})
