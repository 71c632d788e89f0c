/** Local RPM repositories with settings: files that may be replaced, and rules. */
import assert from 'node:assert/strict'
import { after, before, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { ORIGIN } from '../../support/request.js'
import { rpmPackage } from '../../support/rpm-package.js'

let fleet: MemoryFleet
let ann: Send
before(async () => {
  fleet = await MemoryFleet.open()
  ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  await fleet.repository('edits', 'rpm', { redeploy: true })
})
after(() => fleet.close())

async function versionsAfter(path: string, body: Buffer): Promise<string[]> {
  const reply = await ann(`${ORIGIN}/repository/edits/${path}`, { method: 'PUT', body })
  assert.equal(reply.status, 201, await reply.text())
  const versions: string[] = []
  for await (const one of fleet.ledger.state.allVersions('scope-of-edits'))
    if (one.package === 'moss' || one.package === 'stone')
      versions.push(`${one.package} ${one.version} ${one.files[0]?.path}`)
  return versions
}

it('an RPM package that replaces another one under its path is the only one there', async () => {
  await versionsAfter('a.rpm', rpmPackage({ name: 'moss' }))
  const other = rpmPackage({ name: 'moss', summary: 'Other bytes' })
  assert.deepEqual(await versionsAfter('a.rpm', other), ['moss 1.0-1.noarch a.rpm'])
  assert.deepEqual(await versionsAfter('b.rpm', other), ['moss 1.0-1.noarch b.rpm'])
  assert.deepEqual(await versionsAfter('b.rpm', rpmPackage({ name: 'stone' })), ['stone 1.0-1.noarch b.rpm'])
})

it('the indexes of an RPM repository leave out packages whose licence is blocked', async () => {
  const blocked = [{ licence: 'GPL-3.0*', reason: 'not for us' }]
  const rules = { cooldownDays: 0, cooldownExceptions: [], blocked, reservedNames: [], mergedNames: [] }
  await fleet.repository('ruled', 'rpm', { rules })
  const at = `${ORIGIN}/repository/ruled`
  for (const [name, licence] of [
    ['free', 'GPL-3.0-or-later AND MIT'],
    ['either', 'GPL-3.0-or-later OR MIT'],
  ] as const)
    assert.equal((await ann(`${at}/upload`, { method: 'PUT', body: rpmPackage({ name, licence }) })).status, 201)
  await fleet.indexer.settled()
  const repomd = await (await ann(`${at}/repodata/repomd.xml`)).text()
  const [, list] = /href="([^"]+-primary[^"]+)"/.exec(repomd) ?? []
  const primary = gunzipSync(await (await ann(`${at}/${list}`)).arrayBuffer()).toString()
  assert.deepEqual(
    [...primary.matchAll(/<name>(\w+)</g)].map(([, name]) => name),
    ['either'],
  )
  assert.equal((await ann(`${at}/Packages/free-1.0-1.noarch.rpm`)).status, 403)
})

it('a new repository whose first index is late answers 503 instead of saying that it has no index', async (t) => {
  t.mock.method(fleet.indexer, 'note', () => undefined)
  t.mock.method(fleet.indexer, 'isBehind', () => true)
  t.mock.method(fleet.indexer, 'listed', async () => false)
  await fleet.repository('late', 'rpm', { createdAt: fleet.now() })
  const reply = await ann(`${ORIGIN}/repository/late/repodata/repomd.xml`)
  assert.deepEqual([reply.status, reply.headers.get('retry-after')], [503, '5'])
  assert.match(await reply.text(), /indexes of late are not ready/)
  assert.equal((await ann(`${ORIGIN}/repository/late/absent.rpm`)).status, 404)
  // Clients ask for optional lists, too, and must go on with the previous index of an older repository.
  await fleet.repository('older', 'rpm', { createdAt: '2020-01-01T00:00:00.000Z' })
  assert.equal((await ann(`${ORIGIN}/repository/older/repodata/comps.xml`)).status, 404)
})
