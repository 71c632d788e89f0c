/**
 * What is answered without asking the gate first, each with the reason. Whatever else comes has to be written down in the kit of its format. What it
 * shows of repositories is what the asker may see.
 */

import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { openConsoleSite } from '../../admin/site.js'
import type { ConsoleSiteSource } from '../../admin/site-source.js'
import { formats } from '../../formats/index.js'
import { kits } from '../formats/kits.js'
import { listRest } from '../support/list-rest.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { bodyOf, requestOf } from '../support/request.js'
import type { Visitor } from './askers.js'
import { type Garden, grow, PLANTED, REPOSITORIES } from './garden.js'
import { may, sees } from './model.js'
import { over } from './over.js'
import { below } from './routes.js'
import { asking, told } from './told.js'

describe('what is answered without asking the gate', () => {
  it('a route skips the gate only if its kit gives a reason', () => {
    const found = formats.flatMap(({ name, routes, rootRoutes = [], logins = [] }) =>
      [...routes.filter(({ checksAccess }) => checksAccess), ...rootRoutes, ...logins].map(
        ({ method, pattern }) => `${name} ${method} ${pattern}`,
      ),
    )
    const explained = kits.flatMap(({ format, routes }) =>
      Object.entries(routes.traits ?? {}).flatMap(([route, { open }]) => (open ? [`${format} ${route}`] : [])),
    )
    assert.deepEqual(found.toSorted(), explained.toSorted())
  })
})

describe('what is shown without a repository', () => {
  let fleet: MemoryFleet
  let garden: Garden
  before(async () => {
    fleet = await MemoryFleet.open()
    garden = await grow(fleet, 'oci')
  })
  after(() => fleet.close())

  it('at the root of formats is what the asker may read', async () => {
    const leaks: string[] = []
    for (const side of ['primary', 'node'] as const)
      for (const { rootRoutes = [] } of formats)
        for (const { method, pattern } of rootRoutes)
          for (const visitor of garden.everybody) {
            const request = asking({ method, headers: {} }, pattern.replace(/:\w+\*?/g, 'any'), visitor.authorization)
            const reply = (await fleet[side].handle(request)) ?? assert.fail(pattern)
            const { text } = await told(request, reply, '…')
            leaks.push(...leaksOf(garden, visitor, text).map((leak) => `${side}, ${visitor.name}: ${pattern}: ${leak}`))
          }
    assert.deepEqual(leaks, [])
  })

  it("on the console's pages is what the visitor sees", async () => {
    const site = await openConsoleSite(
      over({
        metadata: fleet.ledger.state,
        gate: fleet.gate,
        formats,
        nowMs: () => 0,
        secure: false,
        rest: listRest({ metadata: fleet.ledger.state, gate: fleet.gate, formats }),
        console: over({ providerLogin: () => undefined, providers: () => [] }),
      }) as ConsoleSiteSource,
    )
    const differences: string[] = []
    for (const path of ['/', '/browse'])
      for (const visitor of garden.everybody.filter(({ is }) => is !== 'invalid')) {
        const principal = visitor.authorization
          ? await fleet.gate.authenticate(visitor.authorization)
          : fleet.gate.anonymous
        const reply = await site(requestOf('GET', path), { principal, session: undefined })
        const page = (await bodyOf(reply ?? assert.fail(path))).toString()
        for (const one of REPOSITORIES)
          if (page.includes(`/browse/${one.key}"`) !== sees(garden.world, visitor, one))
            differences.push(`${visitor.name}: ${path}: ${one.key}`)
      }
    assert.deepEqual(differences, [])
  })
})

function leaksOf({ world }: Garden, visitor: Visitor, text: string): string[] {
  return PLANTED.filter(
    (one) => text.includes(one.flower) && !may(world, visitor, 'read', one, below('oci', one.flower)),
  ).map(({ flower }) => flower)
}
