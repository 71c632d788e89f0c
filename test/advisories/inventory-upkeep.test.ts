/** The inventory beside links, eviction and removal: its tables stay small, and keep nothing of what is gone. */
import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { after, before, it } from 'node:test'
import { LayerStore } from '../../primary/protection/inventory/layer-store.js'
import { retryUnread } from '../../primary/protection/inventory/queue.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { isStored } from '../support/stored-blobs.js'
import { type Entry, tar } from '../support/tar-writer.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'

let database: TestDatabase
let upstream: ScriptedUpstream
let fleet: TestFleet

before(async () => {
  database = await testDatabase()
  upstream = await scriptedUpstream()
  const primary = { upstreamAllow: ['127.0.0.1'], remoteCacheBytes: 100_000, readImages: false }
  fleet = await testFleet({ primary: { ...primary, databaseUrl: database.url } })
})
after(async () => {
  await fleet?.close().catch(() => undefined)
  await upstream?.close()
  await database?.close().catch(() => undefined)
})

const count = async (from: string) => (await database.pool.query(`select from ${from}`)).rowCount
const placesOf = (name: string) => count(`ingredient where kind = 'contains' and key = 'npm ${name}'`)
const digestOf = (body: Buffer) => createHash('sha256').update(body).digest('hex')

async function send(method: string, path: string, body: Buffer | null = null): Promise<void> {
  const headers = { authorization: fleet.admin }
  const reply = await fetch(`${fleet.primaryUrl}/repository/${path}`, { method, headers, body })
  assert.ok(reply.ok, await reply.text())
}

function archiveWith(name: string, ...more: Entry[]): Buffer {
  return tar([{ name: 'package.json', content: JSON.stringify({ name, version: '1.0.0' }) }, ...more])
}

it('a cached file whose bytes were evicted is a gap, and is read once they are back', async () => {
  const remote = { key: 'cache', format: 'generic', repo_type: 'remote', upstream_url: upstream.url }
  await fleet.api('POST', '/api/v1/repositories', remote)
  const padding = () => ({ name: 'padding.txt', content: randomBytes(60_000) })
  const [first, second] = [archiveWith('first', padding()), archiveWith('second', padding())]
  for (const [name, body] of Object.entries({ first, second })) {
    upstream.answer(`/${name}.tar`, bytes(body))
    await send('GET', `cache/${name}.tar`)
  }
  const digest = digestOf(first)
  const store = join(fleet.dir, 'primary', 'store')
  await until(async () => !(await isStored(store, digest)))
  await fleet.stopPrimary()
  await fleet.startPrimary({ readImages: true })
  await until(async () => (await placesOf('second')) === 1)
  assert.equal(await count(`unread_image where gaps like '%not in the cache%'`), 1)

  await send('GET', 'cache/first.tar')
  await until(() => isStored(store, digest))
  assert.equal(await retryUnread(database.pool), true)
  await fleet.api('POST', '/api/v1/repositories', { key: 'own', format: 'generic' })
  // A publish wakes the reader.
  const links = Array.from({ length: 500 }, (_, i) => ({
    name: `${i}/package.json`,
    type: '1',
    target: 'package.json',
  }))
  await send('PUT', 'own/links.tar', archiveWith('linked', ...links))
  await send('PUT', 'own/kept.tar', archiveWith('kept'))
  await until(async () => (await placesOf('first')) === 1)
})

it('a package with hundreds of hard links is recorded in 20 places', async () => {
  await until(async () => (await placesOf('linked')) !== 0)
  assert.equal(await placesOf('linked'), 20)
})

it('the inventory forgets removed files and deleted repositories, and nothing else', async () => {
  await send('DELETE', 'own/links.tar')
  await fleet.api('DELETE', '/api/v1/repositories/cache')
  await until(async () => (await count(`ingredient where kind = 'contains'`)) === 1)
  const { rows } = await database.pool.query<{ scope: string }>(
    `select value::json ->> 'scope' as scope from record where kind = 'repository' and until is null`,
  )
  const layers = new LayerStore({ pool: database.pool, formats: [], ending: new AbortController().signal })
  await layers.forgetRemoved(rows.map(({ scope }) => scope))
  const kept = await count(`layer_contents where digest like '${digestOf(archiveWith('kept'))}%'`)
  assert.deepEqual([kept, await count('layer_contents'), await count('unread_image')], [1, 1, 0])
  assert.equal(await placesOf('kept'), 1)
})

it('small packages without findings share their commits, and the others among them keep their findings and gaps', async () => {
  await fleet.stopPrimary()
  await fleet.startPrimary({ readImages: false })
  await fleet.api('POST', '/api/v1/repositories', { key: 'many', format: 'generic' })
  const texts = Array.from({ length: 10 }, (_, i) => Buffer.from(`plain text ${i}`))
  for (const [i, text] of texts.entries()) await send('PUT', `many/${i}.txt`, text)
  await send('PUT', 'many/found.tar', archiveWith('among-many'))
  await send('PUT', 'many/closed.iso', randomBytes(100))
  await until(async () => (await count('unread_image')) === 12)
  // One version had a finding before, and another gets a new ticket while it is being read.
  await database.pool.query(`
    insert into ingredient (scope, package, version, kind, key, wanted, details)
      select scope, package, version, 'contains', 'npm outdated', '1.0.0', details from unread_image where package = '0.txt';
    create function queue_again() returns trigger language plpgsql as $$ begin
      update unread_image set ticket = default, problem = 'changed meanwhile' where package = '1.txt';
      return null;
    end $$;
    create trigger queue_again after insert on layer_contents execute function queue_again()`)
  await fleet.stopPrimary()
  await fleet.startPrimary({ readImages: true })
  await until(async () => (await count('unread_image where problem is null')) === 0)

  const left = await database.pool.query('select package from unread_image order by package')
  assert.deepEqual(left.rows, [{ package: '1.txt' }, { package: 'closed.iso' }])
  assert.deepEqual([await placesOf('among-many'), await placesOf('outdated')], [1, 0])
  const { rows } = await database.pool.query(
    'select count(*)::int as files from layer_contents where left(digest, 64) = any($1) group by xmin::text',
    [texts.map(digestOf)],
  )
  assert.deepEqual(rows, [{ files: 10 }])
})
