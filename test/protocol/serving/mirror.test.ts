/** Container images by other addresses than their repository's key: as the mirror of registries, and at the root of a host. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { CONFIG, digestOf, IMAGE, imageOf } from '../../formats/oci/images.js'
import { hostClient } from '../../support/hosts.js'
import { MemoryFleet, type Send } from '../../support/memory-fleet.js'

let fleet: MemoryFleet
let ann: string

/** Pushes an image whose manifest carries the note, and follows the locations as a client does. */
async function push(send: Send, image: string, note: string): Promise<void> {
  const begun = await send(`${image}/blobs/uploads/`, { method: 'POST' })
  const upload = new URL(begun.headers.get('location') ?? '', image).href
  assert.ok(upload.startsWith(`${image}/blobs/uploads/`), upload)
  assert.equal((await send(`${upload}?digest=${digestOf(CONFIG)}`, { method: 'PUT', body: CONFIG })).status, 201)
  const manifest = { method: 'PUT', headers: { 'content-type': IMAGE }, body: imageOf([], note) }
  assert.equal((await send(`${image}/manifests/v1`, manifest)).status, 201)
}

before(async () => {
  fleet = await MemoryFleet.open()
  ann = `Bearer ${await fleet.token('ann')}`
  await fleet.repository('hub', 'oci', { mirrorOf: ['hub.example'], hosts: ['*'] })
  await fleet.repository('quay', 'oci', { mirrorOf: ['quay.example:5000'], settings: { short_names: 'library' } })
  await fleet.repository('library', 'oci', { formerNames: ['Old.Library'] })
  await fleet.repository('closed', 'oci', {
    public: false,
    mirrorOf: ['closed.example'],
    hosts: ['docker.example:8082'],
  })
  const send = hostClient(fleet, 'primary', ann)
  for (const key of ['hub', 'quay', 'closed']) await push(send, `http://registry.test/v2/${key}/library/base`, key)
  await push(send, 'http://registry.test/v2/library/base', 'library')
  await push(send, 'http://registry.test/v2/hub/team/app', 'hub')
})
after(() => fleet.close())

/** A URL, and the repository that answers or the status for anonymous clients. */
const PULLS: [string, string | number][] = [
  ['/v2/library/base/manifests/v1?ns=hub.example', 'hub'],
  ['/v2/library/base/manifests/v1?ns=quay.example%3A5000', 'quay'],
  ['/v2/library/base/manifests/v1?ns=HUB.example:443', 'hub'],
  ['/v2/library/base/manifests/v1?ns=quay.example', 404],
  ['/v2/library/base/manifests/v1?ns=unknown.example', 404],
  ['/v2/library/base/manifests/v1?ns=closed.example', 401],
  ['/v2/library/base/manifests/v1?ns=registry.test', 'library'],
  ['/v2/library/base/manifests/v1?ns=other-name.test', 'library'],
  ['/v2/hub/library/base/manifests/v1?ns=hub.example', 'hub'],
  ['/v2/hub.example/library/base/manifests/v1', 'hub'],
  ['/v2/library/base/manifests/v1', 'library'],
  ['/v2/Old.Library/base/manifests/v1', 'library'],
  ['/v2/team/app/manifests/v1', 'hub'],
  ['/v2/quay/base/manifests/v1', 'quay'],
  ['/v2/hub/base/manifests/v1', 404],
  ['/artifactory/api/docker/Old.Library/v2/base/manifests/v1', 'library'],
  ['/v2/closed/library/base/manifests/v1', 401],
  ['http://docker.example:8082/v2/library/base/manifests/v1', 401],
  ['http://docker.example/v2/library/base/manifests/v1', 'library'],
]

for (const place of ['primary', 'node', 'node cut off'] as const)
  describe(`pulls from the ${place}`, () => {
    for (const [url, expected] of PULLS)
      it(`${url} is answered by ${expected}`, async () => {
        fleet.cutOff = place === 'node cut off'
        const send = hostClient(fleet, place === 'primary' ? place : 'node')
        // The third reply is a remembered one.
        for (let round = 0; round < 3; round++) {
          const reply = await send(url)
          if (typeof expected === 'number') assert.equal(reply.status, expected)
          else assert.equal(await reply.text(), imageOf([], expected))
        }
        fleet.cutOff = false
      })
  })

describe('a host that belongs to a repository of images', () => {
  const host = 'http://docker.example:8082'

  it('sends clients to its own token service', async () => {
    const reply = await hostClient(fleet, 'node')(`${host}/v2/`)
    assert.match(
      reply.headers.get('www-authenticate') ?? '',
      /^Bearer realm="http:\/\/docker.example:8082\/v2\/_token"/,
    )
  })

  it('takes a push through a node, and lists the image without a key', async () => {
    const send = hostClient(fleet, 'node', ann)
    await push(send, `${host}/v2/hub/tool`, 'pushed')
    assert.equal(await (await send('/v2/closed/hub/tool/manifests/v1')).text(), imageOf([], 'pushed'))
    assert.deepEqual(await (await send(`${host}/v2/_catalog`)).json(), { repositories: ['hub/tool', 'library/base'] })
    assert.deepEqual(await (await send(`${host}/v2/hub/tool/tags/list`)).json(), { name: 'hub/tool', tags: ['v1'] })
  })
})
