/** The console of a node, over a fleet in memory. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { openReadingSite } from '../../admin/reading-site.js'
import { formats } from '../../formats/index.js'
import { unknownEntry, writeEntry } from '../../protocol/registry/catalogue/entry.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { apisOver } from '../support/memory-rest.js'
import { bodyOf, requestOf } from '../support/request.js'

it('a node lists packages of which it knows only the name', async (t) => {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  const { scope } = await fleet.repository('npm-remote', 'npm')
  await fleet.catalogue.settled()
  await fleet.catalogue.texts.replace(scope, new Map([['left-pad', writeEntry(unknownEntry('left-pad'))]]))
  const { api, gate } = apisOver(fleet).node
  const site = await openReadingSite({
    rest: api,
    gate,
    metadata: fleet.ledger.state,
    formats,
    nowMs: () => 0,
    node: () => ({ name: 'office', ageMs: 0 }),
    authenticate: () => gate.anonymous,
  })
  const reply = await site(requestOf('GET', '/browse/npm-remote'))
  assert.equal(reply.status, 200)
  assert.match(String(await bodyOf(reply)), />left-pad<\/a>/)
})
