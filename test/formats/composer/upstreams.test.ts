/** The layouts and habits of Composer's upstreams, and of the forges that have their archives. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { offersIn } from '../../../formats/composer/composer-metadata.reader.js'
import { composer } from '../../../formats/composer.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { bytes, status } from '../../support/upstream.js'

import {
  archive,
  entry,
  fleet,
  get,
  listed,
  NAME,
  offer,
  publish,
  remote,
  text,
  upstream,
  withRepositories,
} from './repositories.js'

describe("Composer's upstreams", () => {
  withRepositories()

  it('releases and branches are revalidated apart, and either document may be absent', async () => {
    offer('~dev', entry('1.x-dev', 'a'))
    assert.deepEqual(await listed('far/lib~dev'), [archive('1.x-dev', 'a')])
    fleet.nowMs += 3_600_000
    await listed(NAME)
    assert.equal(
      upstream.index.asked.filter(({ path, headers }) => path.includes('~dev') && !headers['if-none-match']).length,
      1,
    )
    offer('', entry('1.0.0', '1'))
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
    offer('~dev', entry('1.x-dev', 'b'))
    assert.deepEqual(
      [await listed('far/lib~dev'), await listed(NAME)],
      [[archive('1.x-dev', 'b')], [archive('1.0.0', '1')]],
    )
    upstream.index.answer('/p2/far/lib~dev.json', status(404))
    fleet.nowMs += 3_600_000
    assert.deepEqual(await listed('far/lib~dev'), [])
  })

  it('the first bytes of a commit stay for lock files when the forge packs it anew and the tag moves', async () => {
    const locked = entry('1.0.0', '1')
    offer('', locked)
    const first = await text(`all/${archive('1.0.0', '1')}`)
    assert.match(first, /^PK/)
    upstream.forge.answer('/far/lib/zipball/1', bytes(Buffer.from('packed anew')))
    offer('', entry('1.0.0', '2'))
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '2')])
    assert.equal(await text(`all/${archive('1.0.0', '1')}`), first)
    const [version = assert.fail()] = composer.lock?.files[0]?.read(JSON.stringify({ packages: [locked] })).locked ?? []
    const repository = fleet.primary.repository(await remote({}), fleet.gate.anonymous)
    assert.equal((await composer.lock?.find(repository, version))?.[0]?.path, archive('1.0.0', '1'))
  })

  for (const name of ['.htaccess', 'tool(1).phar'])
    it(`the single file ${name} of a branch is served at its head, and at an earlier commit`, async () => {
      const [head, earlier] = ['a'.repeat(40), 'b'.repeat(40)]
      for (const commit of [head, earlier]) upstream.forge.answer(`/${commit}/${name}`, bytes(Buffer.from(commit)))
      const dist = { type: 'file', url: `${upstream.forge.url}${head}/${name}`, reference: head }
      offer('~dev', entry('dev-main', 'a', { dist }))
      const { url } = JSON.parse(await text(`all/p2/${NAME}~dev.json`)).packages[NAME][0].dist
      for (const commit of [head, earlier])
        assert.equal(await text(url.replace(/^.*\/repository\//, '').replace('%reference%', commit)), commit)
    })

  it('the refusal of a forge and its used-up quota are not taken for a missing archive', async () => {
    offer('', entry('1.0.0', '1'))
    upstream.forge.answer('/far/lib/zipball/1', status(404))
    assert.match(await text(`all/${archive('1.0.0', '1')}`), /answered 404.*upstream_other_auth/)
    upstream.forge.answer('/far/lib/zipball/1', status(403, { 'x-ratelimit-remaining': '0' }))
    assert.match(await text(`all/${archive('1.0.0', '1')}`), /upstream_throttled/)
  })

  it('a packages.json with all packages is not fetched again for each name that it lacks', async () => {
    await fleet.repository('satis', 'composer', {
      type: 'remote',
      upstream: upstream.index.url,
      metadataTtlSeconds: 600,
    })
    upstream.serve('/packages.json', { packages: {} })
    for (const name of ['a', 'b']) assert.equal((await get(`satis/p2/far/${name}.json`)).status, 404)
    assert.equal(upstream.index.asked.length, 1)
    // Without a time to live, a repository sees a new name at once.
    assert.equal((await get('far/p2/far/a.json')).status, 404)
    upstream.serve('/packages.json', { packages: { [NAME]: [entry('1.0.0', '1')] } })
    assert.equal((await get('far/p2/far/lib.json')).status, 200)
  })

  for (const more of [{}, { 'metadata-url': '/p2/%package%.json' }])
    it(`the packages in a large packages.json are read, ${'metadata-url' in more ? 'with' : 'without'} a metadata-url`, async () => {
      const other = { '1.0.0': { version: '1.0.0', description: 'x'.repeat(600_000) } }
      upstream.serve('/packages.json', {
        ...more,
        packages: { 'far/other': other, [NAME]: { '1.0.0': entry('1.0.0', '1') } },
      })
      assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
    })

  it('an upstream with all packages in included files is read, and its checksums are verified', async () => {
    const dist = { type: 'tar', url: '/dist/%package%-%prettyVersion%.%type%', shasum: 'a'.repeat(40) }
    upstream.serve('/packages.json', { packages: [], includes: { 'include/all.json': {} } })
    upstream.serve('/include/all.json', { packages: { [NAME]: { 'v1.0': { version: 'v1.0', dist } } } })
    upstream.index.answer('/dist/far/lib-v1.0.tar', bytes(Buffer.from('other bytes')))
    assert.match(await text(`all/${await listed(NAME)}`), /upstream_mismatch/)
    assert.equal((await get('all/p2/far/none.json')).status, 404)
  })

  for (const [field, names] of Object.entries({
    'available-packages': ['Far/Lib'],
    'available-package-patterns': ['*/Lib'],
  }))
    it(`an upstream with ${field} is asked for no other name, and its outage does not fail one`, async () => {
      upstream.serve('/packages.json', { 'metadata-url': '/p2/%package%.json', [field]: names })
      offer('', entry('1.0.0', '1'))
      assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
      assert.equal((await get('all/p2/other/one.json')).status, 404)
      upstream.index.answer('/packages.json', status(503))
      fleet.nowMs += 3_600_000
      for (const name of ['two', 'three']) assert.equal((await get(`all/p2/other/${name}.json`)).status, 404)
      assert.ok(!upstream.index.asked.some(({ path }) => path.includes('other')))
    })

  // sonatype-nexus-community/nexus-repository-composer#23
  it('providers without a hash are read from packages.json, and a document that differs from its hash is refused', async () => {
    const providers = { [NAME]: { sha256: null }, 'far/torn': { sha256: sha256('') } }
    upstream.serve('/packages.json', { 'providers-url': '/p/%package%$%hash%.json', providers })
    upstream.serve(`/p/${NAME}%24.json`, { packages: { [NAME]: { '1.0.0': entry('1.0.0', '1') } } })
    upstream.serve(`/p/far/torn%24${sha256('')}.json`, { packages: {} })
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
    assert.match(await text('all/p2/far/torn.json'), /does not match its hash/)
    assert.equal((await get('all/p2/far/none.json')).status, 404)
  })

  it('a release is noticed in a file that is included without a hash', async () => {
    upstream.serve('/packages.json', { includes: { 'all.json': {} } })
    for (const digit of ['1', '2']) {
      upstream.serve('/all.json', { packages: { [NAME]: [entry(`${digit}.0.0`, digit)] } })
      fleet.nowMs += 3_600_000
      assert.deepEqual(await listed(NAME), [archive(`${digit}.0.0`, digit)])
    }
  })

  it('an address may name packages.json by another name and with a query', async () => {
    const root = { packages: { [NAME]: [entry('1.0.0', '1')] }, warning: 'About the repository' }
    upstream.serve('/php/all.json?key=5', root)
    await fleet.repository('far', 'composer', { type: 'remote', upstream: `${upstream.index.url}php/all.json?key=5` })
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
    assert.doesNotMatch(await text(`all/p2/${NAME}.json`), /About the repository/)
    assert.match(await text('far/search.json?q=lib'), /far\/lib/)
  })

  for (const [form, rootOf] of Object.entries({
    'under another key': (one: object) => ({ packages: { any: [one] } }),
    'in a list': (one: object) => ({ packages: [[one]] }),
    'without the field packages': (one: object) => ({ [NAME]: { versions: { '1.0.0': one } } }),
  }))
    it(`an entry is found ${form} in packages.json, also by a search`, async () => {
      upstream.serve('/packages.json', rootOf(entry('1.0.0', '1')))
      assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
      assert.match(await text('far/search.json?q=lib'), /"results":\[\{"name":"far\/lib"/)
      assert.match(await text('far/search.json?q=other'), /"results":\[\]/)
    })

  it('a version that is only in Git is refused in words if the forge does not send it', async () => {
    offer('', entry('1.0.0', '1', { dist: undefined }))
    assert.match(await text(`all/${archive('1.0.0', '1')}`), /only in Git.*upstream_other_auth/)
  })

  it('a short minified document cannot expand without limit', () => {
    const entries = Array.from({ length: 100 }, (_, i) => ({
      version: `1.${i}`,
      ...(i === 0 && { description: 'x'.repeat(1_000_000) }),
    }))
    assert.throws(
      () =>
        offersIn({ minified: 'composer/2.0', packages: { [NAME]: entries } }, { name: NAME, url: upstream.index.url }),
      { kind: 'too_large' },
    )
  })

  for (const isIncluded of [false, true])
    it(`a file with all packages is fetched once for all of them, ${isIncluded ? 'if packages.json includes it' : 'if it is packages.json'}`, async () => {
      const names = ['far/a', 'far/b', 'far/c']
      const path = isIncluded ? '/all.json' : '/packages.json'
      const serve = (version: string) => {
        const long = { description: 'long '.repeat(1000) }
        const entries = names.map((name, at) => [name, [{ ...upstream.entry(name, version, '1'), ...(at && long) }]])
        upstream.serve(path, { packages: Object.fromEntries(entries) })
      }
      const versions = async () => {
        const found = []
        for (const name of names) found.push(...(await listed(name)).map((one) => one.split('/')[2]))
        return found
      }
      const unconditional = () =>
        upstream.index.asked.filter((one) => one.path === path && !one.headers['if-none-match'])
      upstream.serve('/packages.json', { includes: { 'all.json': {} } })
      for (const version of ['1.0.0', '2.0.0']) {
        serve(version)
        assert.deepEqual(await versions(), [version, version, version])
      }
      assert.equal(unconditional().length, 1)
    })

  it('a version in a packages.json with all packages is as old as that file', async () => {
    const body = Buffer.from(JSON.stringify({ packages: { [NAME]: [entry('1.0.0', '1')] } }))
    upstream.index.answer('/packages.json', bytes(body, { 'last-modified': 'Wed, 01 Jan 2020 00:00:00 GMT' }))
    await remote({ cooldownDays: 7 })
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
  })

  it('an upstream that takes the document of the branches for an invalid name still serves releases', async () => {
    offer('', entry('1.0.0', '1'))
    upstream.index.answer(`/p2/${NAME}~dev.json`, status(400))
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
  })

  it('a single file keeps its name, is subject to blocks, and is found from a lock file', async () => {
    const at = (name: string) => ({
      source: undefined,
      dist: { type: 'file', url: `/get/${name}?key=1`, reference: 'a'.repeat(40) },
    })
    offer('', entry('2.0.0', '2', at('a%20b.zip')), entry('1.0.0', '1', at('tool.zip')))
    upstream.index.answer('/get/tool.zip?key=1', bytes(Buffer.from('the tool')))
    const path = `${NAME}/1.0.0/${'a'.repeat(40)}.file/tool.zip`
    assert.deepEqual(await listed(NAME), [path])
    assert.equal(await text(`all/${path}`), 'the tool')
    const packages = JSON.parse(await text(`all/p2/${NAME}.json`)).packages[NAME]
    const { locked, unchecked } = composer.lock?.files[0]?.read(JSON.stringify({ packages })) ?? assert.fail()
    assert.deepEqual([locked[0]?.files[0]?.name, unchecked], [path, []])
    await remote({ blocked: [{ name: NAME, versions: '1.0.0', reason: 'Broken' }] })
    assert.equal((await get(`all/${path}`)).status, 403)
  })

  it('the question for providers tells the upstream no own name, and has an answer while the upstream is down', async () => {
    upstream.serve('/packages.json', { 'metadata-url': '/p2/%package%.json', 'providers-api': '/of/%package%' })
    for (const name of ['acme/log', 'psr/any']) upstream.serve(`/of/${name}`, { providers: [{ name: NAME }] })
    await publish('1.0.0')
    const providers = async (name: string) => JSON.parse(await text(`all/providers.json?name=${name}`)).providers.length
    assert.deepEqual([await providers('psr/any'), await providers('acme/log')], [1, 0])
    assert.equal(upstream.index.count('/of/acme/log'), 0)
    upstream.index.answer('/of/psr/any', status(503))
    assert.equal(await providers('psr/any'), 0)
  })
})
