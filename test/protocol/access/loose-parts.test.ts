/** What a refused or unfinished upload leaves behind is not for readers, by any way to a file. */

import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { digestOf } from '../../formats/oci/sample.js'
import { chart } from '../../support/chart.js'
import { grant, MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { apisOver } from '../../support/memory-rest.js'
import { requestOf } from '../../support/request.js'

const BODY = 'unexamined'
const HEX = digestOf(BODY).slice('sha256:'.length)
const RECIPE = `zlib/1/_/_/revisions/${'a'.repeat(32)}`
/** For each format: the request that leaves a part behind, its recorded path, and the client's own way to it. */
const UPLOADS = {
  helm: {
    method: 'POST',
    to: `v2/app/blobs/uploads/?digest=sha256:${HEX}`,
    path: `app/blobs/sha256:${HEX}`,
    own: `v2/app/blobs/sha256:${HEX}`,
  },
  conan: {
    method: 'PUT',
    to: `v2/conans/${RECIPE}/files/conanfile.py`,
    path: `${RECIPE}/uploads/${HEX}/conanfile.py`,
    own: undefined,
  },
  huggingface: {
    method: 'PUT',
    to: `we/model/-/blobs/${HEX}`,
    path: `we/model/-/blobs/${HEX}`,
    own: `we/model/-/blobs/${HEX}`,
  },
}

describe('loose parts', () => {
  let fleet: MemoryFleet
  let ann: Send
  beforeEach(async () => {
    fleet = await MemoryFleet.open()
    ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  })
  afterEach(() => fleet.close())

  for (const [format, { method, to, path, own }] of Object.entries(UPLOADS))
    it(`a part that no version of ${format} has is served to publishers only`, async () => {
      await fleet.repository('own', format)
      await fleet.repository('all', format, { type: 'virtual', members: ['own'] })
      assert.ok((await ann(`/repository/own/${to}`, { method, body: BODY })).ok)
      for (const side of ['primary', 'node'] as const)
        for (const key of ['own', 'all']) {
          const publisher = `Bearer ${await fleet.token('ann')}`
          const { api, gate } = apisOver(fleet)[side]
          const download = requestOf('GET', `/api/v1/repositories/${key}/download/${path}`)
          assert.equal((await api(download, await gate.authenticate(publisher)))?.status, 200)
          for (const way of ['download', 'contents'])
            await assert.rejects(
              async () => api(requestOf('GET', `/api/v1/repositories/${key}/${way}/${path}`), gate.anonymous),
              { kind: 'missing' },
            )
          // Several requests, since replies are repeated from memory.
          for (let i = 0; own && i < 3; i++) {
            const reply = await fleet.client(side, publisher)(`/repository/${key}/${own}`)
            assert.deepEqual([await reply.text(), reply.headers.get('cache-control')?.split(',')[0]], [BODY, 'private'])
          }
          for (const way of [path, own ?? path])
            assert.equal((await fleet.client(side)(`/repository/${key}/${way}`)).status, 404)
        }
    })

  it('a loose part cannot be mounted by a reader, and is served to everybody once a chart has it', async () => {
    for (const key of ['own', 'theirs']) await fleet.repository(key, 'helm')
    await fleet.configure([grant('bob', 'theirs')])
    const bob = fleet.client('primary', `Bearer ${await fleet.token('bob')}`)
    const body = chart({ name: 'app', version: '1.0.0' })
    const digest = digestOf(body)
    await ann(`/repository/own/v2/app/blobs/uploads/?digest=${digest}`, { method: 'POST', body })
    const statuses = async () => [
      (await bob(`/repository/own/v2/app/blobs/${digest}`)).status,
      (await bob(`/v2/theirs/app/blobs/uploads/?mount=${digest}`, { method: 'POST' })).status,
      (await bob(`/v2/theirs/other/blobs/uploads/?mount=${digest}&from=own/app`, { method: 'POST' })).status,
    ]
    assert.deepEqual(await statuses(), [404, 202, 202])
    assert.equal((await ann('/repository/own/charts/app-1.0.0.tgz', { method: 'PUT', body })).status, 201)
    assert.deepEqual(await statuses(), [200, 201, 201])
  })
})
