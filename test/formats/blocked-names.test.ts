/**
 * A package whose name rules block. Every read route of every format is asked for it, and every file that belongs to it, in its repository
 * and in a virtual one, at the primary, at a node, and at a node that is cut off. Nothing of the package may come back.
 */

import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { plant } from '../access/flowers.js'
import { requestsFor } from '../access/routes.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { kitOf } from './kits.js'

const NAME = 'violet'

describe('a blocked package has no way out', () => {
  for (const format of formats)
    it(`a blocked package has no way out: ${format.name}`, async () => {
      const fleet = await MemoryFleet.open()
      try {
        const ann = `Bearer ${await fleet.token('ann')}`
        const own = await fleet.repository('own', format.name)
        await fleet.repository('all', format.name, { type: 'virtual', members: ['own'] })
        await plant(fleet.client('primary', ann), '/repository/own', format.name, NAME)
        const packages = await fleet.ledger.state.packages(own.scope, { limit: 100 })
        const files = (await fleet.ledger.state.files(own.scope, { limit: 100 })).filter(({ path }) =>
          path.includes(NAME),
        )
        assert.ok(files.length > 0)
        const blocked = packages
          .filter(({ name }) => name.includes(NAME))
          .map(({ name }) => ({ name: format.grammar?.release?.(name)?.package ?? name, reason: 'no' }))
        const rules = { cooldownDays: 0, cooldownExceptions: [], blocked, reservedNames: [], mergedNames: [] }
        await fleet.repository('own', format.name, { ...own, rules })
        await fleet.indexer.settled()
        const routes = requestsFor(format).flatMap(({ method, writes, path }) =>
          method === 'GET' && !writes ? [path(NAME)] : [],
        )
        const nothing = kitOf(format.name).routes.emptyReply?.(NAME)
        const found: string[] = []
        for (const side of ['primary', 'node', 'cut off'] as const) {
          fleet.cutOff = side === 'cut off'
          for (const key of ['own', 'all'])
            for (const path of new Set([...routes, ...files.map((file) => `/${file.path}`)]))
              for (const more of [{}, { method: 'HEAD' }, { headers: { range: 'bytes=0-3' } }]) {
                const client = fleet.client(side === 'primary' ? side : 'node', ann)
                const reply = await client(`/repository/${key}${path}`, more)
                const text = Buffer.from(await reply.arrayBuffer()).toString('latin1')
                const isFile = files.some((file) => `/${file.path}` === path)
                if (reply.ok && (isFile || (text.includes(NAME) && text !== nothing)))
                  found.push(`${side} ${key} ${path} ${reply.status} ${text.slice(0, 80)}`)
              }
        }
        assert.deepEqual(found, [])
      } finally {
        await fleet.close()
      }
    })
})
