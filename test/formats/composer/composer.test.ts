/** Composer's traps: branches, spellings of versions, the addresses of other registries, and lock files. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { inventory } from '../../../formats/composer/inventory.js'
import { gitAddress } from '../../../formats/composer/upstream-addresses.js'
import { composer } from '../../../formats/composer.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { NO_RULES } from '../../../protocol/contract/records/repositories.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { composerZip } from '../../support/composer-package.js'
import { grant, type Send } from '../../support/memory-fleet.js'
import { zip } from '../../support/zip-writer.js'

import {
  ann,
  archive,
  entry,
  fleet,
  get,
  listed,
  NAME,
  offer,
  publish,
  text,
  upstream,
  withRepositories,
} from './repositories.js'

describe('Composer repositories', () => {
  withRepositories()

  it('a branch lists its newest build, keeps older ones for lock files, and is never "not modified" by date', async () => {
    await publish('dev-main&reference=aaaaaaa', 'first')
    const headers = {
      'if-modified-since': (await get('all/p2/acme/log~dev.json')).headers.get('last-modified') ?? assert.fail(),
    }
    await publish('dev-main&reference=bbbbbbb', 'second')
    assert.equal((await ann('/repository/all/p2/acme/log~dev.json', { headers })).status, 200)
    assert.deepEqual(await listed('acme/log~dev'), ['acme/log/dev-main/bbbbbbb.zip'])
    assert.equal((await get('all/acme/log/dev-main/aaaaaaa.zip')).status, 200)
    assert.equal((await get('all/acme/log/dev-main/ccccccc.zip')).status, 404)
    assert.match(await text('all/p2/acme/log.json'), /"acme\/log":\[\]/)
    await ann('/repository/own/acme/log/dev-main/bbbbbbb.zip', { method: 'DELETE' })
    assert.deepEqual(await listed('acme/log~dev'), ['acme/log/dev-main/aaaaaaa.zip'])
  })

  it('uploads and lock files that were written for Artifactory, Nexus and Gitea keep working', async () => {
    const body = composerZip({ name: 'acme/log' })
    assert.equal(
      (await ann('/artifactory/own/any/log.zip;composer.version=v1.2+build', { method: 'PUT', body })).status,
      201,
    )
    for (const path of [
      'acme/log/v1.2/acme-log-v1.2.zip',
      'files/acme%2Flog/v1.2/acme-log.v1.2.zip',
      'direct-dists/acme/log/1.2/log.zip',
    ])
      assert.deepEqual(Buffer.from(await (await get(`own/${path}`)).arrayBuffer()), body, path)
    offer('', entry('v1.0.0', '1'))
    assert.ok(
      (await get('all/far/lib/v1.0.0/far-lib-v1.0.0.zip')).headers.get('location')?.endsWith(archive('1.0.0', '1')),
    )
  })

  it('no entry leads past the registry, whatever a publisher or an upstream writes', async () => {
    const { url } = upstream.forge
    const ways = { source: { url }, 'notification-url': url, dist: { type: 'zip', url, mirrors: [{ url }] } }
    await publish('1.0.0', '', ways)
    offer(
      '',
      entry('3.0.0', '3', ways),
      entry('2.0.0', '2', { dist: '__unset' }),
      entry('1.0.0', '1', {
        dist: { type: 'path', url: '../lib' },
        source: { type: 'git', url: '../lib', reference: 'a' },
      }),
    )
    for (const path of ['packages', 'p2/acme/log', 'p2/far/lib'])
      assert.doesNotMatch(await text(`all/${path}.json`), /127\.0|source|notif/)
    assert.deepEqual((await text('all/p2/far/lib.json')).match(/"version":"[^"]*"/g), [
      '"version":"3.0.0"',
      '"version":"2.0.0"',
    ])
  })

  it('a lock file with the addresses of a forge is never called complete', () => {
    const { unchecked } = composer.lock?.files[0]?.read(JSON.stringify({ packages: [entry('1.0.0', '1')] })) ?? {}
    assert.match(unchecked?.[0]?.reason ?? '', /far\/lib, lead past the registry/)
  })

  it('an archive may have links only if they stay inside the package', async () => {
    for (const [wanted, links] of [
      [400, { up: '..' }],
      [400, { 'a/root': '..', up: 'a/root/..' }],
      [400, { 'a/root/up': '..', 'a/root': '..' }],
      [201, { 'docs/manifest': '../composer.json' }],
    ] as const) {
      const entries = Object.entries(links).map(([name, content]) => ({ name: `top/${name}`, content, mode: 0o120777 }))
      const body = zip([{ name: 'top/composer.json', content: '{"name":"acme/log"}' }, ...entries])
      assert.equal((await ann('/repository/own/?version=1', { method: 'PUT', body })).status, wanted)
    }
  })

  it('an uploaded package keeps the order of keys that are numbers', async () => {
    const extra = '"extra":{"patches":{"31":"b","2":"a"}}'
    const body = zip([{ name: 'composer.json', content: `{"name":"acme/log",${extra}}` }])
    await ann('/repository/own/?version=1', { method: 'PUT', body })
    assert.ok((await text('own/p2/acme/log.json')).includes(extra))
  })

  it('a leading zero does not replace a release', async () => {
    await publish('1.01.0')
    const body = composerZip({ name: 'acme/log' }, 'other')
    for (const version of ['1.1.0', '01.1.0'])
      assert.equal((await ann(`/repository/own/?version=${version}`, { method: 'PUT', body })).status, 409)
  })

  it('a leading zero does not bring back a release that was removed or is withheld', async () => {
    for (const version of ['1.0.0', '2.01.0', '3.0.0']) await publish(version)
    for (const version of ['1.0.0', '2.01.0'])
      assert.ok((await ann(`/repository/own/acme/log/${version}/acme-log-${version}.zip`, { method: 'DELETE' })).ok)
    const blocked = [{ digest: sha256(composerZip({ name: 'acme/log' }, '')) as Digest, reason: 'Bad' }]
    await fleet.repository('own', 'composer', { rules: { ...NO_RULES, blocked } })
    const body = composerZip({ name: 'acme/log' }, 'other')
    for (const version of ['1.00.0', '1.0.0.000', '2.1.0', '3.0.00'])
      assert.equal((await ann(`/repository/own/?version=${version}`, { method: 'PUT', body })).status, 409, version)
    await publish('4.01.0', 'other')
  })

  it('a composer.json that PHP could not decode is refused', async () => {
    for (const extra of [['\ud800'], { '\udc00': 1 }, JSON.parse('['.repeat(600) + ']'.repeat(600))]) {
      const body = composerZip({ name: 'acme/log', extra })
      assert.equal((await ann('/repository/own/?version=1', { method: 'PUT', body })).status, 400)
    }
    await publish('1', '', { description: '\u{1f418}' })
  })

  it('a lock file whose address names another commit or version is never called complete', () => {
    const gaps = [archive('1.0.0', '1'), archive('1.0.0', '9'), archive('2.0.0', '1')].map((path) => {
      const dist = { type: 'zip', reference: '1'.repeat(40), url: `https://cairn.example/repository/all/${path}` }
      return composer.lock?.files[0]?.read(JSON.stringify({ packages: [entry('v1.0', '1', { dist })] })).unchecked
        ?.length
    })
    assert.deepEqual(gaps, [0, 1, 1])
  })

  it('the address of a branch with other letters than ASCII is encoded, and a lock file with it is complete', async () => {
    offer('~dev', entry('dev-größe', '1'))
    const { packages } = JSON.parse(await text(`all/p2/${NAME}~dev.json`))
    assert.ok(packages[NAME][0].dist.url.endsWith(archive('dev-gr%C3%B6%C3%9Fe', '1')))
    assert.deepEqual(composer.lock?.files[0]?.read(JSON.stringify({ packages: packages[NAME] })).unchecked, [])
  })

  it('searches and lists show own packages first, by type, and only to those who may read them', async () => {
    await publish('1.0.0')
    await publish('1.0.0', '', { name: 'team/log', type: 'project' })
    await fleet.configure([grant('bob', 'own', { path: 'team/' })])
    await fleet.catalogue.settled()
    upstream.serve('/search.json?q=log&type=', { results: [{ name: 'far/log' }], total: 1 })
    const bob = fleet.client('primary', `Bearer ${await fleet.token('bob')}`)
    const found = async (send: Send, path: string) =>
      (await (await send(`/repository/${path}`)).text()).match(/\w+(?=\/log)/g)
    assert.deepEqual(await found(bob, 'all/search.json?q=log'), ['team', 'far'])
    assert.deepEqual(await found(ann, 'own/search.json?q=log&type=library'), ['acme'])
    for (const key of ['own', 'all']) assert.deepEqual(await found(bob, `${key}/list.json`), ['team'])
    await get('all/search.json?q=Acme/Log:1.0')
    assert.ok(!upstream.index.asked.some(({ path }) => /acme/i.test(path)))
  })
})

it("the packages in Composer's installed.json are found under their recorded versions", async () => {
  const kind = composer.installed?.find((one) => 'path' in one) ?? assert.fail()
  const packages = [{ name: 'Far/Lib', version: 'v1.2', license: ['MIT'] }]
  assert.match('app/vendor/composer/installed.json', kind.path)
  for (const document of [{ packages }, packages]) {
    const found: unknown[] = []
    for await (const one of kind.read(
      Buffer.from(JSON.stringify(document)),
      '',
      () => assert.fail(),
      async () => {},
    ))
      found.push(one)
    assert.deepEqual(found, [{ package: 'far/lib', version: '1.2.0', licences: ['MIT'] }])
  }
})

it('an import lists a Satis that names its packages only by patterns', async () => {
  const url = new URL('https://satis.example/')
  const documents: Record<string, object> = {
    'packages.json': {
      'metadata-url': '/p2/%package%.json',
      'available-package-patterns': ['far/*'],
      includes: { 'all.json': {} },
    },
    'all.json': {
      packages: { 'Far/Lib': { '1.0.0': { version: '1.0.0', dist: { type: 'zip', url: `${url}lib.zip` } } } },
    },
  }
  const document = async (path: string | URL) => ({
    url,
    headers: new Map(),
    body: Buffer.from(JSON.stringify(documents[String(path)])),
  })
  const found: unknown[] = []
  for await (const { path, location } of inventory.files({
    url,
    options: {},
    isNamed: true,
    requests: 1,
    document,
    stream: () => assert.fail(),
  }))
    found.push([path, location])
  assert.deepEqual(found, [['far/lib/1.0.0/far-lib-1.0.0.zip', `${url}lib.zip`]])
})

it("a source is fetched by HTTPS from the host that it names, and never from Cairn's own disk", () => {
  const addressOf = (url: string) =>
    gitAddress({ source: { type: 'git', url, reference: 'v1' } }, 'https://satis.example/')
  for (const url of [
    'git@forge.example:a/b.git',
    'ssh://git@forge.example:2222/a/b.git',
    'git://forge.example/a/b.git/',
  ])
    assert.equal(addressOf(url), 'git+https://forge.example/a/b.git#v1')
  for (const url of ['/srv/a', 'file:///srv/a', 'http://forge.example/a']) assert.equal(addressOf(url), undefined)
})
