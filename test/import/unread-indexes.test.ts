/** An index or manifest that the source refuses keeps out nothing else, and its files do not count as deleted. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, it } from 'node:test'
import type { TestFleet } from '../support/fleet.js'
import { importingFleet, TestImport } from '../support/importing.js'
import { packed } from '../support/npm-package.js'
import { wheel } from '../support/python-package.js'
import { type ScriptedUpstream, scriptedUpstream, status } from '../support/upstream.js'
import { visitorOf } from './products/visitor.js'

let fleet: TestFleet
let server: ScriptedUpstream
/** A number is the status of a refusal. */
const replies = new Map<string, number | string | Uint8Array>()

before(async () => {
  fleet = await importingFleet()
  server = await scriptedUpstream((request, reply) => {
    const found = replies.get(request.url?.split('?')[0] ?? '') ?? 404
    if (typeof found !== 'number') reply.end(found)
    else reply.writeHead(found).end('{"errors":[{"code":"PROJECTPOLICYVIOLATION","message":"It is vulnerable"}]}')
  })
})
after(() => Promise.allSettled([server.close(), fleet.close()]))

const put = (path: string, document: object) => replies.set(path, JSON.stringify(document))
const statuses = (...paths: string[]) => Promise.all(paths.map((path) => visitorOf(fleet).status(path)))
const failures = async (moving: TestImport) =>
  (await moving.report())
    .flatMap(({ outcome, path, reason }) => (outcome === 'failed' ? `${path}: ${reason}` : []))
    .join('\n')

it('an image that the source refuses is reported with its reason, and one that came earlier keeps its layers', async () => {
  const stored = (kind: string, text: string) => {
    const digest = `sha256:${createHash('sha256').update(text).digest('hex')}`
    replies.set(`/v2/app/${kind}/${digest}`, text)
    return { mediaType: 'text/plain', digest, size: text.length }
  }
  const push = (tag: string) => {
    const [mediaType, config] = ['application/vnd.oci.image.manifest.v1+json', stored('blobs', tag)]
    const manifest = { schemaVersion: 2, mediaType, config, layers: [] }
    stored('manifests', JSON.stringify(manifest))
    put(`/v2/app/manifests/${tag}`, manifest)
    return [`/v2/app/manifests/${tag}`, `/v2/app/blobs/${config.digest}`]
  }
  const [one, two] = [push('one'), push('two')]
  put('/v2/_catalog', { repositories: ['app'] })
  put('/v2/app/tags/list', { tags: ['bad', 'one', 'two'] })
  replies.set('/v2/app/manifests/bad', 412)
  const moving = new TestImport(fleet, 'images')
  await moving.run({ address: server.url, kind: 'oci' })
  assert.match(await failures(moving), /^app\/manifests\/bad: .* 412 .*It is vulnerable$/)
  assert.deepEqual(await statuses(...one, ...two), [200, 200, 200, 200])
  put('/v2/app/tags/list', { tags: ['bad', 'one'] })
  await moving.round()
  assert.deepEqual(await statuses(...two), [404, 200], 'the source still serves the image by its digest')
  const deleted = replies.get('/v2/app/manifests/two')
  for (const [path, reply] of replies) if (reply === deleted) replies.delete(path)
  await moving.round()
  assert.deepEqual(await statuses(...two), [404, 404])
  replies.set('/v2/app/manifests/one', 412)
  for (const options of [{}, { force_deletions: true }]) await moving.round(options)
  assert.deepEqual(await statuses(...one), [200, 200])
  replies.set('/v2/app/manifests/one', '{"schemaVersion":2,"con')
  await moving.round({ force_deletions: true })
  assert.deepEqual(await statuses(...one), [200, 200])
  const mended = [...push('one'), ...push('bad')]
  await moving.round({ retry: { repository: 'oci-local', path: 'app/manifests/bad' } })
  assert.deepEqual([await statuses(...mended), await moving.report()], [[200, 200, 200, 200], []])
})

it('a Python project whose page is refused keeps its files, while other projects come', async () => {
  const publish = (...names: string[]) => {
    replies.set('/python/simple/', names.map((name) => `<a href="${name}/">${name}</a>`).join('\n'))
    for (const name of names) {
      const { file, bytes } = wheel({ name, version: '1.0' })
      replies.set(`/python/simple/${name}/`, `<a href="/${file}">${file}</a>`).set(`/${file}`, bytes)
    }
  }
  publish('left')
  const moving = new TestImport(fleet, 'python')
  await moving.run({ address: new URL('/python/simple/', server.url).href, kind: 'pypi' })
  publish('left', 'right')
  replies.set('/python/simple/left/', 403)
  await moving.round()
  assert.match(await failures(moving), /^left: .* 403 .*$/)
  assert.deepEqual(await statuses('python/simple/left/', 'python/simple/right/'), [200, 200])
})

it('a packument that Nexus has lost keeps out only the versions of its package', async () => {
  const url = new URL('/repository/js', server.url).href
  const items = ['left', 'right'].map((name) => {
    const path = `${name}/-/${name}-1.0.0.tgz`
    replies.set(`/repository/js/${path}`, packed({ name, version: '1.0.0' }))
    return { path, downloadUrl: `${url}/${path}` }
  })
  put('/service/rest/v1/repositories', [{ name: 'js', format: 'npm', type: 'hosted', url }])
  put('/service/rest/v1/assets', { items, continuationToken: null })
  replies.set('/repository/js/left', 500)
  const moving = new TestImport(fleet, 'js')
  await moving.run({ address: server.url, kind: 'nexus' })
  assert.match(await failures(moving), /^left\/-\/left-1\.0\.0\.tgz: .* 500$/)
  assert.deepEqual(await statuses('js/left', 'js/right'), [404, 200])
})

it('a package that the source lists without an index is reported, and a Python page is also found under its normal name', async () => {
  const { file, bytes } = wheel({ name: 'my_pkg', version: '1.0' })
  replies.set('/static/simple/', '<a href="My_Pkg/">My_Pkg</a><a href="/inner/simple/lost/">lost</a>')
  replies.set('/static/simple/my-pkg/', `<a href="/${file}">${file}</a>`).set(`/${file}`, bytes)
  replies.set('/gems/names', '---\nlost\n')
  put('/php/packages.json', { 'metadata-url': '/php/p2/%package%.json', 'available-packages': ['acme/lost'] })
  for (const [path, kind] of Object.entries({ 'static/simple/': 'pypi', 'gems/': 'rubygems', 'php/': 'composer' })) {
    const moving = new TestImport(fleet, kind)
    await moving.run({ address: server.url + path, kind })
    assert.match(await failures(moving), /^(acme\/)?lost: The source lists it.*$/, kind)
  }
  assert.deepEqual(await statuses('static/simple/my-pkg/'), [200])
})

it('a Conan reference or revision that the source refuses or has lost is reported by its name', async () => {
  const conans = '/cpp/v2/conans'
  server.answer('/cpp/v1/ping', status(200, { 'x-conan-server-capabilities': 'revisions' }))
  put(`${conans}/search`, { results: ['bare/1.0', 'lost/1.0', 'refused/1.0'] })
  put(`${conans}/bare/1.0/_/_/revisions`, { revisions: [{ revision: 'abc', time: '2026-01-01T00:00:00Z' }] })
  replies.set(`${conans}/refused/1.0/_/_/revisions`, 403)
  const moving = new TestImport(fleet, 'cpp')
  await moving.run({ address: `${server.url}cpp/`, kind: 'conan' })
  const failed = await failures(moving)
  assert.match(failed, /^bare\/1\.0\/_\/_\/revisions\/abc: The source lists it/m)
  assert.match(failed, /^lost\/1\.0\/_\/_: The source lists it/m)
  assert.match(failed, /^refused\/1\.0\/_\/_: .* 403 /m)
})

it('a package that Verdaccio does not list comes only if the option names has it', async () => {
  put('/verdaccio/-/ping', {})
  put('/verdaccio/-/all', { _updated: 99_999, listed: {} })
  for (const name of ['listed', 'named', 'unnamed']) {
    put(`/verdaccio/${name}`, { versions: { '1.0.0': { name, version: '1.0.0' } }, time: {}, 'dist-tags': {} })
    replies.set(`/verdaccio/${name}/-/${name}-1.0.0.tgz`, packed({ name, version: '1.0.0' }))
  }
  const source = { address: `${server.url}verdaccio/`, kind: 'verdaccio', options: { names: 'named' } }
  await new TestImport(fleet, 'verdaccio').run(source)
  assert.deepEqual(await statuses('verdaccio/listed', 'verdaccio/named', 'verdaccio/unnamed'), [200, 200, 404])
})
