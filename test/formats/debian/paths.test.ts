/** apt joins its address with the paths in indexes as they are. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { debOf } from '../../support/debian-package.js'
import { access, grant, MemoryFleet, user } from '../../support/memory-fleet.js'
import { requestOf } from '../../support/request.js'

it('relative segments in a path of apt stay within the repository, and rights go by the resolved path', async (t) => {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  await fleet.repository('own', 'debian', { public: false })
  const ann = `Bearer ${await fleet.token('ann')}`
  for (const name of ['moss', 'fern'])
    await fleet.client('primary', ann)('/repository/own/pool/stable/main/upload', {
      method: 'PUT',
      body: debOf({ package: name }),
    })
  await fleet.configure([access(user('partial')), grant('partial', 'own', { path: 'pool/moss/' })])
  const partial = `Bearer ${await fleet.token('partial')}`
  const ask = async (path: string, authorization?: string) =>
    (
      await fleet.primary.handle(
        requestOf('GET', `/repository/${path}`, { headers: authorization ? { authorization } : {} }),
      )
    )?.status
  const fern = 'fern/1.0/fern_1.0_amd64.deb'
  assert.equal(await ask(`own/pool/.//moss/../${fern}`, ann), 200)
  assert.equal(await ask(`own/pool/moss/../${fern}`, partial), await ask(`own/pool/${fern}`, partial))
  assert.notEqual(await ask(`own/pool/moss/../${fern}`, partial), 200)
  assert.equal(await ask(`own/../own/pool/${fern}`, ann), 400)
  assert.equal(await ask(`own/pool/./${fern}`), await ask(`absent/pool/./${fern}`))
})
