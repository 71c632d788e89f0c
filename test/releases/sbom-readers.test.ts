/** What earlier readers have found in layers is not trusted after an upgrade. */
import assert from 'node:assert/strict'
import { after, before, it } from 'node:test'
import { whoUsesShape } from '../../protocol/api/shapes/who-uses.js'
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

it('takes the contents of a layer from the store, and reads layers and images again when the readers have changed', async () => {
  const blob = (bytes: Buffer, type: string) => send('POST', `blobs/uploads/?digest=${digestOf(bytes)}`, bytes, type)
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
    "update layer_contents set readers = ''; update ingredient_position set readers = ''; delete from ingredient",
  )
  await fleet.startPrimary()
  await until(async () => (await uses()).images.length === 1)
  assert.match(await bill(), /musl/)
})
