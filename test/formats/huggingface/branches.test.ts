/** Branches that a client creates in a model without commits. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { MemoryFleet } from '../../support/memory-fleet.js'

it('a branch of a model without commits is listed, takes commits after main has one, and can be deleted', async (t) => {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  await fleet.repository('own', 'huggingface')
  const ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  const send = (method: string, path: string, body = '{}') =>
    ann(`/repository/own/${path}`, { method, body, headers: { 'content-type': 'application/json' } })
  const api = 'api/models/we/new'
  const branches = async () => (await (await ann(`/repository/own/${api}/refs`)).text()).match(/(?<=refs\/heads\/)\w+/g)
  await send('POST', 'api/repos/create', '{"name":"we/new"}')
  for (const branch of ['dev', 'spare']) assert.equal((await send('POST', `${api}/branch/${branch}`)).status, 200)
  assert.equal((await send('POST', `${api}/branch/dev`)).status, 409)
  assert.ok((await send('PUT', 'we/new/resolve/main/a', 'on main')).ok)
  assert.deepEqual((await branches())?.sort(), ['dev', 'main', 'spare'])
  assert.deepEqual(await (await ann(`/repository/own/${api}/tree/dev`)).json(), [])
  assert.ok((await send('PUT', 'we/new/resolve/dev/b', 'on dev')).ok)
  assert.equal(await (await ann('/repository/own/we/new/resolve/dev/b')).text(), 'on dev')
  for (const branch of ['dev', 'spare']) assert.equal((await send('DELETE', `${api}/branch/${branch}`)).status, 200)
  assert.deepEqual(await branches(), ['main'])
})
