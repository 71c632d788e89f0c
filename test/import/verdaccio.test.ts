/** Imports from a real Verdaccio, by its folder and by its address. Its only uplink is a server of this test. */
import assert from 'node:assert/strict'
import { appendFile, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { newHome, program, succeeds } from '../clients/client.js'
import type { TestFleet } from '../support/fleet.js'
import { importFolder, importingFleet, TestImport } from '../support/importing.js'
import { packed, publishDocument } from '../support/npm-package.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'
import { basic } from './people-world.js'
import { hash } from './products/server.js'
import { skip, startVerdaccio } from './products/verdaccio.js'
import { notesOf, visitorOf } from './products/visitor.js'

const PASSWORD = 'pässword long one'
const RULES = `
  '@acme/*': { access: $authenticated, publish: ann }
  '**': { access: $all, publish: $authenticated, proxy: public }`

describe('importing from Verdaccio', { skip }, () => {
  let fleet: TestFleet
  let uplink: ScriptedUpstream
  let here: ReturnType<typeof visitorOf>
  let [url, token, stop] = ['', '', async () => {}]
  const send = async (method: string, path: string, body: unknown, authorization = `Bearer ${token}`) => {
    const reply = await fetch(url + path, {
      method,
      body: JSON.stringify(body),
      headers: { 'content-type': 'application/json', ...(authorization && { authorization }) },
    })
    assert.ok(reply.ok, `${path}: ${reply.status}`)
    return (await reply.json()) as { token: string }
  }

  before(async () => {
    ;[fleet, uplink] = [await importingFleet(), await scriptedUpstream()]
    here = visitorOf(fleet)
    const tarball = packed({ name: 'cached', version: '1.0.0' })
    const dist = { tarball: `${uplink.url}cached/-/cached-1.0.0.tgz`, shasum: hash('sha1', tarball), signatures: [] }
    const cached = {
      name: 'cached',
      'dist-tags': { latest: '1.0.0' },
      versions: { '1.0.0': { name: 'cached', version: '1.0.0', dist } },
    }
    uplink.answer('/cached', bytes(Buffer.from(JSON.stringify(cached)), { 'content-type': 'application/json' }))
    uplink.answer('/cached/-/cached-1.0.0.tgz', bytes(tarball))
    const folder = join(importFolder(fleet), 'old')
    ;({ url, stop } = await startVerdaccio(folder, uplink.url, RULES))
    ;({ token } = await send('PUT', '-/user/org.couchdb.user:ann', { name: 'ann', password: PASSWORD }, ''))
    await appendFile(join(folder, 'storage', 'htpasswd'), 'bob:abRy4/6THFs9U\ncarl:{PLAIN}not a hash\n')
    await send('PUT', '@acme%2fui', publishDocument({ name: '@acme/ui', version: '1.0.0' }))
    await send('PUT', 'tool', publishDocument({ name: 'tool', version: '1.0.0', deprecated: undefined }))
    await send('PUT', 'tool', publishDocument({ name: 'tool', version: '2.0.0' }, { tag: 'next' }))
    const tool = (await (await fetch(`${url}tool?write=true`)).json()) as { versions: Record<string, object> }
    Object.assign(tool.versions['1.0.0'] ?? {}, { deprecated: 'Use 2' })
    await send('PUT', 'tool', tool)
    await (await fetch(`${url}cached/-/cached-1.0.0.tgz`)).arrayBuffer()
  })
  after(() => Promise.allSettled([stop(), uplink.close(), fleet.close()]))

  const assertArrived = async (key: string) => {
    const tool = JSON.parse(await here.text(`${key}/tool`))
    const old = (await (await fetch(`${url}tool`)).json()) as typeof tool
    assert.deepEqual(
      [tool['dist-tags'], tool.time['2.0.0'], tool.versions['1.0.0'].deprecated],
      [old['dist-tags'], old.time['2.0.0'], 'Use 2'],
    )
    assert.equal(tool.versions['2.0.0'].dist.integrity, old.versions['2.0.0'].dist.integrity)
    assert.deepEqual([await here.status(`${key}/@acme%2fui`), await here.status(`${key}/cached`)], [200, 404])
  }

  it("Verdaccio's folder brings what was published there, and npm installs it with the old password", async () => {
    const job = new TestImport(fleet, 'folder')
    const done = await job.run({ address: 'old' })
    assert.deepEqual(await job.report(), [])
    assert.match(notesOf(done), /Users without a password: 1/)
    await assertArrived('verdaccio-local')
    const home = await newHome(fleet.dir)
    const registry = `${fleet.primaryUrl}/`
    await writeFile(
      join(home, '.npmrc'),
      `registry=${registry}\n${registry.slice(5)}:_auth=${basic('ann', PASSWORD).slice(6)}\n`,
    )
    await writeFile(join(home, 'package.json'), '{}')
    await succeeds(program('npm'), ['install', '--no-audit', '@acme/ui', 'tool@next', 'cached'], { cwd: home, home })
    assert.match(await readFile(join(home, 'node_modules', 'tool', 'package.json'), 'utf8'), /2\.0\.0/)
  })

  it("Verdaccio's first matching rule decides who may read and publish, and its private names stay away from the uplink", async () => {
    await fleet.api('POST', '/api/v1/imports/folder/secrets', { file: `name,token\nann,${token}` })
    const publish = (name: string, authorization: string) =>
      fetch(`${fleet.primaryUrl}/${name.replace('/', '%2f')}`, {
        method: 'PUT',
        headers: { authorization, 'content-type': 'application/json' },
        body: JSON.stringify(publishDocument({ name, version: '3.0.0' })),
      }).then(({ ok }) => ok)
    const bob = basic('bob', PASSWORD)
    assert.deepEqual(
      [await publish('@acme/ui', bob), await publish('tool', bob), await publish('@acme/ui', `Bearer ${token}`)],
      [false, true, true],
    )
    assert.equal(await here.status('verdaccio-local/@acme%2fui', ''), 401)
    assert.deepEqual(
      [await here.status('verdaccio/tool', ''), await here.status('verdaccio/@acme%2fui', '')],
      [200, 404],
    )
    assert.equal(await here.status('verdaccio/@acme%2fother', bob), 404)
    assert.deepEqual(
      uplink.asked.filter(({ path }) => path.includes('acme')),
      [],
    )
  })

  it('a user whose hash did not come chooses a password on the page behind a link', async () => {
    const { items } = (await fleet.api('POST', '/api/v1/password-links', {})) as { items: { url: string }[] }
    const link = new URL(items[0]?.url ?? '')
    assert.match(await (await fetch(link)).text(), /value="carl"/)
    const choose = async (again: string) => {
      const body = new URLSearchParams({ ticket: link.searchParams.get('ticket') ?? '', password: PASSWORD, again })
      return (await fetch(link.origin + link.pathname, { method: 'POST', body, headers: { origin: link.origin } }))
        .status
    }
    assert.deepEqual([await choose('another'), await choose(PASSWORD), await choose(PASSWORD)], [400, 200, 403])
    assert.equal(await here.status('verdaccio/tool', basic('carl', PASSWORD)), 200)
  })

  it("a damaged document in Verdaccio's folder is reported, and removes no imported version", async () => {
    const job = new TestImport(fleet, 'folder')
    const path = join(importFolder(fleet), 'old', 'storage', 'data', '@acme', 'ui', 'package.json')
    const whole = await readFile(path)
    await writeFile(path, whole.subarray(0, 20))
    await job.round().finally(() => writeFile(path, whole))
    assert.equal(await here.status('verdaccio-local/@acme/ui/-/ui-1.0.0.tgz'), 200)
    assert.match(JSON.stringify(await job.report()), /missing or damaged/)
    await job.round()
    assert.doesNotMatch(JSON.stringify(await job.report()), /missing or damaged|may have deleted/)
  })

  it("Verdaccio's address brings the same packages", async () => {
    const job = new TestImport(fleet, 'address')
    const { plan, error } = await job.plan({ address: url, auth: { token } })
    await job.apply({ plan: (plan ?? assert.fail(`${error}`)).replace(/ +(?:hosts|former_names):\n.*\n/g, '') })
    assert.deepEqual(await job.report(), [])
    await assertArrived('verdaccio-2')
  })
})
