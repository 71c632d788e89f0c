import assert from 'node:assert/strict'
import { it } from 'node:test'
import { recentPublishes } from '../../primary/storage/usage/recent-publishes.js'
import type { Principal } from '../../protocol/contract/records/principal.js'
import { CONFIG, digestOf, imageOf, indexOf } from '../formats/oci/images.js'
import { testFleet } from '../support/fleet.js'
import { grant, MemoryFleet } from '../support/memory-fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { testDatabase } from '../support/postgres.js'

it('the newest publishes that somebody may see are found behind any number of hidden ones', async (t) => {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  const { scope } = await fleet.repository('files', 'generic', { public: false })
  await fleet.configure([grant('bob', 'files', { path: 'open/' })])
  const paths = [...Array.from({ length: 3000 }, (_, i) => `hush/${i}`), 'open/1', 'open/2', 'open/3']
  const rows = paths.map((path) => ({
    scope,
    value: JSON.stringify({ path, package: path, version: '', publishedAt: '' }),
  }))
  const query = async ({ values: [, most] }: { values: [string[], number] }) => ({ rows: rows.slice(0, most) })
  const parts = {
    pool: { query } as never,
    metadata: fleet.ledger.state,
    gate: fleet.gate,
    packageOf: (_: string, name: string) => name,
  }
  const bob = await fleet.gate.authenticate(`Bearer ${await fleet.token('bob')}`)
  const found = await recentPublishes(parts, bob, 2)
  assert.deepEqual(
    found.map((one) => one.package),
    ['open/1', 'open/2'],
  )
})

it('the newest publishes are found in a busy repository, and in one that has been quiet while others were busy', async (t) => {
  const [fleet, database] = [await MemoryFleet.open(), await testDatabase()]
  t.after(() => Promise.all([fleet.close(), database.close()]))
  const quiet = await fleet.repository('quiet', 'generic')
  const busy = await fleet.repository('busy', 'generic', { public: false })
  await fleet.configure([grant('bob', 'busy')])
  await database.pool.query(
    `insert into record (kind, scope, name, sub, since, value)
     select 'file', case when n <= 2 then $1 else $2 end, n, '', n, json_build_object('path', n::text, 'package', n::text, 'version', '', 'publishedAt', '')
     from generate_series(1, 50100) as n`,
    [quiet.scope, busy.scope],
  )
  const { gate, ledger } = fleet
  const parts = { pool: database.pool, metadata: ledger.state, gate, packageOf: (_: string, name: string) => name }
  const newestFor = async (principal: Principal) =>
    (await recentPublishes(parts, principal, 2)).map((one) => one.package)
  assert.deepEqual(await newestFor(await gate.authenticate(`Bearer ${await fleet.token('bob')}`)), ['50100', '50099'])
  assert.deepEqual(await newestFor(gate.anonymous), ['2', '1'])
})

it('a push is one line with its tag or version and who made it, however many parts it has', async (t) => {
  const fleet = await testFleet()
  t.after(() => fleet.close())
  const send = async (method: string, path: string, body: string, type = 'application/octet-stream') => {
    const headers = { authorization: fleet.admin, 'content-type': type }
    const reply = await fetch(fleet.primaryUrl + path, { method, headers, body })
    assert.ok(reply.ok, `${path}: ${reply.status}`)
  }
  const api = '/api/v1/repositories'
  await fleet.api('POST', api, { key: 'images', format: 'oci', is_public: true })
  await fleet.api('POST', api, { key: 'packages', format: 'npm', is_public: true })
  const leaf = publishDocument({ name: 'leaf', version: '1.0.0' })
  await send('PUT', '/repository/packages/leaf', JSON.stringify(leaf), 'application/json')
  for (const layer of [CONFIG, 'arm', 'intel'])
    await send('POST', `/v2/images/team/app/blobs/uploads/?digest=${digestOf(layer)}`, layer)
  const platforms = [imageOf(['arm']), imageOf(['intel'])]
  const put = (reference: string, manifest: string) =>
    send('PUT', `/v2/images/team/app/manifests/${reference}`, manifest, JSON.parse(manifest).mediaType)
  for (const one of platforms) await put(digestOf(one), one)
  for (const tag of ['1.4.2', 'latest']) await put(tag, indexOf(...platforms))
  await put(`${digestOf(indexOf(...platforms)).replace(':', '-')}.sig`, imageOf(['arm'], 'a signature'))

  const { items } = (await fleet.api('GET', '/api/v1/publishes')) as { items: Record<string, string>[] }
  assert.deepEqual(
    items.map((one) => [one.package, one.version, one.published_by]),
    [
      ['team/app', '1.4.2', 'admin'],
      ['leaf', '1.0.0', 'admin'],
    ],
  )
})
