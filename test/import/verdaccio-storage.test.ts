/** Imports from folders of Verdaccio that a move or a restore has left incomplete. */
import assert from 'node:assert/strict'
import { mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import type { TestFleet } from '../support/fleet.js'
import { importFolder, importingFleet, TestImport } from '../support/importing.js'
import { packed } from '../support/npm-package.js'
import { visitorOf } from './products/visitor.js'

const CONFIGURATION = `
uplinks: { public: { url: 'https://packages.example/' } }
packages:
  '@acme/*': { access: $authenticated, publish: ann }
  'apart-*': { access: $all, storage: apart }
  '**': { access: $all, publish: $authenticated, proxy: public }
`

describe("Verdaccio's storage", () => {
  let fleet: TestFleet
  let job: TestImport
  const pathOf = (path: string) => join(importFolder(fleet), 'old', path)
  const write = async (path: string, contents: string | Buffer) => {
    await mkdir(dirname(pathOf(path)), { recursive: true })
    await writeFile(pathOf(path), contents)
  }
  const list = (...names: string[]) => write('storage/.verdaccio-db.json', JSON.stringify({ list: names }))
  const tarballOf = (name: string) => `${name.split('/').at(-1)}-1.0.0.tgz`
  const store = async (name: string, { isCached = false, folder = 'storage' } = {}) => {
    const version = { name, version: '1.0.0' }
    const fromUplink = isCached && { _uplinks: { public: {} }, _distfiles: { [tarballOf(name)]: {} } }
    const document = { name, versions: { '1.0.0': version }, 'dist-tags': { latest: '1.0.0' }, time: {}, ...fromUplink }
    await write(`${folder}/${name}/package.json`, JSON.stringify(document))
    await write(`${folder}/${name}/${tarballOf(name)}`, packed(version))
  }
  const statuses = (...names: string[]) =>
    Promise.all(names.map((name) => visitorOf(fleet).status(`verdaccio-local/${name}/-/${tarballOf(name)}`)))

  before(async () => {
    fleet = await importingFleet()
    job = new TestImport(fleet, 'old')
    await write('config.yaml', CONFIGURATION)
    await write('htpasswd', 'ann:abRy4/6THFs9U\n')
    for (const name of ['listed', 'dropped', 'unlisted', '@acme/unlisted']) await store(name)
    for (const name of ['cached', '@acme/once-cached']) await store(name, { isCached: true })
    await store('apart-unlisted', { folder: 'storage/apart' })
    await list('listed', 'dropped')
    await job.run({ address: 'old' })
  })
  after(() => fleet.close())

  it('brings the packages that its list omits, and of the cached ones those that have no uplink any more', async () => {
    const names = ['unlisted', '@acme/unlisted', 'apart-unlisted', '@acme/once-cached', 'cached']
    assert.deepEqual(await statuses(...names), [200, 200, 200, 200, 404])
    assert.deepEqual(await job.report(), [])
  })

  it('loses a package here when its files go, and not when it drops out of the list', async () => {
    await list('listed')
    await rm(pathOf('storage/unlisted'), { recursive: true })
    assert.equal((await job.round({ last: true })).state, 'finished')
    assert.deepEqual(await statuses('dropped', 'unlisted'), [200, 404])
  })

  it('has its tarballs named, and kept here, if no readable package.json describes them', async () => {
    await write('storage/dropped/package.json', '{')
    await write('storage/listed/package.json', JSON.stringify({ versions: {}, time: {}, 'dist-tags': {} }))
    assert.equal((await job.round({ last: true })).state, 'copied')
    assert.deepEqual(await statuses('dropped', 'listed'), [200, 200])
    const paths = (await job.report()).map(({ path }) => path)
    assert.deepEqual(paths.sort(), ['dropped/-/dropped-1.0.0.tgz', 'dropped/package.json', 'listed/-/listed-1.0.0.tgz'])
    for (const name of ['dropped', 'listed']) await store(name)
  })

  for (const file of ['htpasswd', 'config.yaml'])
    it(`changes no user or right, and brings no file, while ${file} is missing`, async () => {
      const people = async () => [await fleet.api('GET', '/api/v1/users'), await fleet.api('GET', '/api/v1/grants')]
      const [earlier, name] = [await people(), `without-${file}`]
      await store(name)
      await rename(pathOf(file), pathOf('away'))
      const { state, differences } = await job.round({ last: true })
      await rename(pathOf('away'), pathOf(file))
      assert.deepEqual([state, await people(), await statuses(name)], ['copied', earlier, [404]])
      assert.match(JSON.stringify(differences.first), new RegExp(`no file ${file}`))
      assert.equal((await job.round({ last: true })).state, 'finished')
      assert.deepEqual(await statuses(name), [200])
    })
})
