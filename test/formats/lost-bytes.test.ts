/** An acknowledgement means that the bytes are there, also when a client sends a package again whose bytes the content store has lost. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { describe, it, type TestContext } from 'node:test'
import { formats } from '../../formats/index.js'
import { isIndexSet } from '../../protocol/contract/records/packages.js'
import { plant } from '../access/flowers.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { conanOf } from './conan/sample.js'
import { digestOf, layerOf } from './oci/sample.js'

const BASE = '/repository/garden'

/** Publishes a package, and deletes the bytes of all its files. */
async function afterLoss(t: TestContext, format: string) {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  const { scope } = await fleet.repository('garden', format)
  const ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  await plant(ann, BASE, format, 'violet')
  await fleet.indexer.settled()
  const files = (await fleet.ledger.state.files(scope, { limit: 100 })).filter((file) => !isIndexSet(file.package))
  for (const { digest } of files) await fleet.blobs.delete(digest)
  return { fleet, ann, files }
}

describe('a package whose bytes are lost', () => {
  for (const { name } of formats)
    it(`publishing a lost ${name} package again brings all its files back`, async (t) => {
      const { fleet, ann, files } = await afterLoss(t, name)
      await plant(ann, BASE, name, 'violet')
      assert.notEqual(files.length, 0)
      for (const { path, digest } of files) assert.ok(await fleet.blobs.has(digest), path)
    })

  it('a client that offers only the checksum of a lost file is asked for the bytes', async (t) => {
    const { recipe } = conanOf('violet')
    const [{ name, bytes } = assert.fail()] = recipe.files
    for (const [format, path, body] of [
      ['generic', '/violet/file.txt', 'a violet'],
      ['conan', `${recipe.path}/files/${name}`, bytes],
    ] as const) {
      const { ann } = await afterLoss(t, format)
      const sha256 = createHash('sha256').update(body).digest('hex')
      const headers = { 'x-checksum-deploy': 'true', 'x-checksum-sha256': sha256 }
      const offer = async () => (await ann(BASE + path, { method: 'PUT', headers })).status
      assert.equal(await offer(), 404, format)
      if (format === 'generic')
        assert.match(await (await ann(BASE + path, { method: 'PUT', headers })).text(), /bytes_lost/)
      await ann(BASE + path, { method: 'PUT', body })
      assert.equal(await offer(), 201, format)
    }
  })

  it('a Conan archive that was packed anew is not acknowledged in place of a lost one', async (t) => {
    const { ann } = await afterLoss(t, 'conan')
    const reply = await ann(`${BASE}${conanOf('violet').binary.path}/files/conan_package.tgz`, {
      method: 'PUT',
      body: 'packed anew',
    })
    assert.equal(reply.status, 409)
    assert.match(await reply.text(), /conan_package\.tgz .* are lost/)
  })

  it('a client that asks for a lost layer, or wants to mount it, is made to upload it', async (t) => {
    const { ann } = await afterLoss(t, 'oci')
    const digest = digestOf(layerOf('violet'))
    const ask = async () => [
      (await ann(`${BASE}/v2/violet/blobs/${digest}`, { method: 'HEAD' })).status,
      (await ann(`${BASE}/v2/daisy/blobs/uploads/?mount=${digest}`, { method: 'POST' })).status,
    ]
    assert.deepEqual(await ask(), [404, 202])
    await plant(ann, BASE, 'oci', 'violet')
    assert.deepEqual(await ask(), [200, 201])
  })
})
