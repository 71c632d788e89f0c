/** Publishing at the address of a virtual repository, in every format: where the package lands, and whose rights and rules decide. */

import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type { GrantRecord } from '../../protocol/contract/records/people.js'
import { NO_RULES, type RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { plant } from '../access/flowers.js'
import { access, grant, MemoryFleet, PASSWORD, user } from '../support/memory-fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { ORIGIN } from '../support/request.js'
import { digestOf, layerOf } from './oci/sample.js'
import { scripts } from './scripts.js'

const FRONT = `${ORIGIN}/repository/front`

/** `front` hands publishes to `inner`, and that to `hosted`. */
async function openFleet(format: string, more: Partial<RepositoryRecord> = {}): Promise<MemoryFleet> {
  const fleet = await MemoryFleet.open()
  for (const key of ['hosted', 'other']) await fleet.repository(key, format, more)
  await fleet.repository('inner', format, { type: 'virtual', members: ['hosted'], publishTo: 'hosted' })
  await fleet.repository('front', format, { type: 'virtual', members: ['other', 'inner'], publishTo: 'inner' })
  return fleet
}

for (const { format, writes, reads } of scripts)
  describe(`publishing to a virtual ${format} repository`, () => {
    let fleet: MemoryFleet
    let users = 0
    before(async () => {
      fleet = await openFleet(format, { public: false })
    })
    after(() => fleet.close())
    const publishWith = async (grants: [key: string, Partial<GrantRecord>?][], scopes = ['*']) => {
      const name = `user${users++}`
      const steps = grants.map(([key, one], i) => ({ ...grant(name, key, { ...one, id: name + i }), id: name + i }))
      await fleet.configure([access(user(name)), ...steps])
      await plant(fleet.client('node', `Bearer ${await fleet.token(name, scopes)}`), FRONT, format, 'rose')
    }
    const deny = (path: string): Partial<GrantRecord> => ({ path, effect: 'deny', actions: [], denied: ['write'] })

    it(`every change of the ${format} script works at a virtual repository, and lands in its member`, async (t) => {
      const own = await openFleet(format)
      t.after(() => own.close())
      const place = {
        writeTo: FRONT,
        readFrom: `${ORIGIN}/repository/hosted`,
        send: own.client('node'),
        authorization: `Bearer ${await own.token('ann')}`,
        user: { name: 'ann', password: PASSWORD },
      }
      for (const step of writes) await step.run(place)
      for (const step of reads) await step.run({ ...place, writeTo: place.readFrom })
    })

    it(`only the right to write in the member lets a ${format} package in, and a deny in either repository stops it`, async () => {
      const isDiscreet = ({ message }: Error) => message.includes(': 403 ') && !message.includes('hosted')
      await assert.rejects(publishWith([['front'], ['inner']]), isDiscreet)
      await assert.rejects(publishWith([['*']], ['read:front', 'write:front']), isDiscreet)
      await assert.rejects(publishWith([['front'], ['hosted', { actions: ['read'] }]]), /: 403 /)
      await assert.rejects(publishWith([['front'], ['hosted', { path: 'elsewhere/' }]]), /: 403 /)
      await assert.rejects(publishWith([['*'], ['hosted', deny('*rose')], ['front', deny('elsewhere/')]]), /: 403 /)
      for (const path of ['', '*rose']) await assert.rejects(publishWith([['*'], ['front', deny(path)]]), /: 403 /)
      await assert.rejects(plant(fleet.client('primary'), FRONT, format, 'rose'), /: 401 /)
      await publishWith([['hosted']], ['write:hosted'])
    })
  })

describe('publishing to a virtual repository whose other members have the name', () => {
  it('an index is complete in the member although the client skipped the manifest and layers that another member has', async (t) => {
    const fleet = await openFleet('oci', { public: false })
    t.after(() => fleet.close())
    const send = fleet.client('node', `Bearer ${await fleet.token('ann')}`)
    await plant(send, '/repository/other', 'oci', 'rose')
    const image = await (await send(`${FRONT}/v2/rose/manifests/latest`)).text()
    const mediaType = 'application/vnd.oci.image.index.v1+json'
    const manifests = [{ mediaType: JSON.parse(image).mediaType, digest: digestOf(image), size: image.length }]
    const push = {
      method: 'PUT',
      headers: { 'content-type': mediaType },
      body: JSON.stringify({ schemaVersion: 2, mediaType, manifests }),
    }
    const stranger = fleet.client('node', `Bearer ${await fleet.token('ann', ['read:hosted', 'write:hosted'])}`)
    assert.match(await (await stranger(`${FRONT}/v2/rose/manifests/all`, push)).text(), /MANIFEST_BLOB_UNKNOWN/)
    assert.equal((await send(`${FRONT}/v2/rose/manifests/all`, push)).status, 201)
    assert.equal(
      await (await send(`/repository/hosted/v2/rose/blobs/${digestOf(layerOf('rose'))}`)).text(),
      'layer of rose',
    )
  })

  it('npm unpublish removes one version, and neither those of other members nor those that the virtual repository blocks', async (t) => {
    const fleet = await openFleet('npm')
    t.after(() => fleet.close())
    const rules = { ...NO_RULES, blocked: [{ name: 'rose', versions: '3.0.0', reason: 'Broken' }] }
    await fleet.repository('front', 'npm', {
      type: 'virtual',
      members: ['other', 'hosted'],
      publishTo: 'hosted',
      rules,
    })
    const send = fleet.client('node', `Bearer ${await fleet.token('ann')}`)
    const put = async (path: string, body: unknown) =>
      assert.ok((await send(`/repository/${path}`, { method: 'PUT', body: JSON.stringify(body) })).ok)
    const get = async (path: string) =>
      (await (await send(`/repository/${path}`)).json()) as { _rev: string; versions: Record<string, object> }
    await put('other/rose', publishDocument({ name: 'rose', version: '0.1.0' }))
    for (const version of ['1.0.0', '3.0.0', '2.0.0'])
      await put('front/rose', publishDocument({ name: 'rose', version }))
    const document = await get('front/rose?write=true')
    assert.deepEqual(Object.keys(document.versions), ['1.0.0', '2.0.0'])
    await put(`front/rose/-rev/${document._rev}`, { ...document, versions: { '2.0.0': document.versions['2.0.0'] } })
    assert.deepEqual(Object.keys((await get('hosted/rose')).versions).sort(), ['2.0.0', '3.0.0'])
    assert.deepEqual(Object.keys((await get('front/rose')).versions).sort(), ['0.1.0', '2.0.0'])
  })
})
