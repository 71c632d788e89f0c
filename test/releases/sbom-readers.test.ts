/** What earlier readers have found in layers is not trusted after an upgrade, and an image over its budget is not read again. */
import assert from 'node:assert/strict'
import { after, before, it } from 'node:test'
import { TOO_SLOW } from '../../primary/protection/inventory/layer-store.js'
import { retryUnread } from '../../primary/protection/inventory/queue.js'
import { whoUsesShape } from '../../protocol/rest/shapes/who-uses.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { digestOf, IMAGE } from '../support/oci-registry.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { tgz } from '../support/tar-writer.js'

let database: TestDatabase
let fleet: TestFleet

before(async () => {
  database = await testDatabase()
  fleet = await testFleet({ primary: { databaseUrl: database.url, readImages: true } })
})
after(async () => {
  await fleet?.close().catch(() => undefined)
  await database?.close().catch(() => undefined)
})

async function send(method: string, path: string, body: Buffer, mediaType: string) {
  const headers = { authorization: fleet.admin, 'content-type': mediaType }
  const reply = await fetch(`${fleet.primaryUrl}/v2/images/shop/${path}`, { method, headers, body })
  assert.equal(reply.status, 201, await reply.text())
  return { mediaType, digest: digestOf(body), size: body.length }
}

const blob = (bytes: Buffer, type: string) => send('POST', `blobs/uploads/?digest=${digestOf(bytes)}`, bytes, type)

it('takes the contents of a layer from the store, and reads layers and images again when the readers have changed', async () => {
  await fleet.api('POST', '/api/v1/repositories', { key: 'images', format: 'oci' })
  const layer = tgz([{ name: 'lib/apk/db/installed', content: 'P:musl\nV:1.2.5-r0\n' }])
  const manifest = {
    schemaVersion: 2,
    config: await blob(Buffer.from('{}'), 'application/vnd.oci.image.config.v1+json'),
    layers: [await blob(layer, 'application/vnd.oci.image.layer.v1.tar+gzip')],
  }
  await send('PUT', 'manifests/1.0', Buffer.from(JSON.stringify(manifest)), IMAGE)
  const bill = async () =>
    JSON.stringify(await fleet.api('GET', '/api/v1/repositories/images/version/sbom?package=shop'))
  const uses = async () => whoUsesShape.parse(await fleet.api('GET', '/api/v1/who-uses?q=musl<1.2.10'))
  assert.match(await bill(), /pkg:apk\/alpine\/musl@1\.2\.5-r0/)
  await until(async () => (await uses()).images.length === 1)

  await database.pool.query(`update layer_contents set contents = '{"deleted":[],"files":[]}'`)
  assert.doesNotMatch(await bill(), /musl/)

  // An earlier release has read the image, and found nothing.
  await fleet.stopPrimary()
  await database.pool.query(
    `update layer_contents set readers = ''; delete from ingredient;
     update log_position set notes = (select json_object_agg(scope, '') from json_object_keys(notes) as scope)
     where follower = 'inventory'`,
  )
  await fleet.startPrimary()
  await until(async () => (await uses()).images.length === 1)
  assert.match(await bill(), /musl/)
})

it('notes an image with too many packages as unreadable, and puts only slow images back in line', async () => {
  const content = Array.from({ length: 190_000 }, (_, i) => `P:p${i}\nV:1\n\n`).join('')
  const layer = await blob(
    tgz([{ name: 'lib/apk/db/installed', content }]),
    'application/vnd.oci.image.layer.v1.tar+gzip',
  )
  const config = await blob(Buffer.from('{}'), 'application/vnd.oci.image.config.v1+json')
  for (const count of [500, 1000]) {
    const manifest = { schemaVersion: 2, config, layers: Array(count).fill(layer) }
    await send('PUT', `manifests/${count}`, Buffer.from(JSON.stringify(manifest)), IMAGE)
  }
  const problems = async () => {
    const { rows } = await database.pool.query('select problem from unread_image where problem is not null order by 1')
    return rows.map(({ problem }) => problem)
  }
  await until(async () => (await problems()).length === 2)
  const expected = ['The image has more than 999 layers', 'The layer has more than 50,000 packages, which is the limit']
  assert.deepEqual(await problems(), expected)
  assert.equal(whoUsesShape.parse(await fleet.api('GET', '/api/v1/who-uses?q=p1')).unread_images, 2)
  const bill = await fleet.api('GET', '/api/v1/repositories/images/version/sbom?package=shop&version=500')
  assert.match(JSON.stringify(bill), /"cairn:incomplete","value":"The layer [^"]* more than 50,000 packages/)

  await database.pool.query('update unread_image set problem = $1 where problem = $2', [TOO_SLOW, expected[0]])
  assert.equal(await retryUnread(database.pool), true)
  assert.deepEqual(await problems(), expected.slice(1))
})
