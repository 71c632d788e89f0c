/** What versions say about themselves, in every format: published as clients do it, and read from the record. */

import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { MemoryFleet, type Send } from '../support/memory-fleet.js'
import { type GetJson, restOver } from '../support/memory-rest.js'
import { publishDocument } from '../support/npm-package.js'
import { kitOf } from './kits.js'

describe('facts about versions', () => {
  let fleet: MemoryFleet
  let get: GetJson
  let send: Send
  before(async () => {
    fleet = await MemoryFleet.open()
    get = restOver(fleet)
    send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  })
  after(() => fleet.close())

  for (const { name } of formats)
    it(`${name}: a published version tells what its publisher wrote`, async () => {
      const wanted = kitOf(name).publishing.facts()
      await fleet.repository(name, name)
      for (const { path, ...request } of wanted.publish) {
        const reply = await send(`/repository/${name}${path}`, request)
        assert.ok(reply.ok, `${path}: ${reply.status} ${reply.ok ? '' : await reply.text()}`)
      }
      const query = new URLSearchParams({ package: wanted.package, ...(wanted.version && { version: wanted.version }) })
      const found = await get(`/repositories/${name}/version?${query}`)
      const facts = Object.fromEntries(Object.keys(wanted.facts).map((field) => [field, found.facts[field]]))
      assert.deepEqual(facts, wanted.facts)
      assert.ok(found.files.length > 0, 'the version has files')
      const listed = await get(`/repositories/${name}/packages`)
      assert.equal(listed.items.length, 1, JSON.stringify(listed.items))
      assert.equal(listed.items[0].version, wanted.version ?? found.id)
    })

  it('every format reads facts from malformed entries without throwing', () => {
    const odd = ['', 'null', '[]', '1', '{', '"text"', '{"about":5,"files":[],"chart":[],"artifacts":{"a":1}}']
    const nested =
      '{"about":{"dependencies":[null,{"name":1}],"links":{"homepage":{}},"layers":[[]]},"deps":[3],"dependencies":{"a":{}}}'
    const more =
      '{"dependencyGroups":[{"dependencies":"x"}],"tags":{},"line":"1 a|","licenses":[{}],"dist":7,"chart":{"maintainers":[1]}}'
    for (const format of formats)
      for (const meta of [...odd, nested, more]) {
        const version = { package: 'a', version: '1', files: [], meta, publishedAt: '' }
        assert.doesNotThrow(() => format.facts?.(version, { meta }), `${format.name}: ${meta}`)
      }
  })

  it('a link that a browser would run is left out', async () => {
    await fleet.repository('links', 'npm')
    const body = JSON.stringify(
      publishDocument({
        name: 'evil',
        version: '1.0.0',
        homepage: 'javascript:alert(1)',
        repository: 'data:text/html,x',
      }),
    )
    await send('/repository/links/evil', { method: 'PUT', body, headers: { 'content-type': 'application/json' } })
    const { facts } = await get('/repositories/links/version?package=evil')
    assert.deepEqual(facts.links, { homepage: null, source: null, issues: null, documentation: null })
  })
})
