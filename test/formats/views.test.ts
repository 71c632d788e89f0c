/**
 * Everything in which a format shows a version: indexes, documents, files, lists and searches. All of them are read after every change to the
 * repository, so that a publish or removal in several steps cannot leave a version half-visible.
 */

import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import type { Step } from '../../protocol/contract/records/changes.js'
import { isIndexSet, type VersionKey } from '../../protocol/contract/records/packages.js'
import { plant } from '../access/flowers.js'
import { type Asked, requestsFor, routeOf } from '../access/routes.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { kitOf } from './kits.js'

const NAME = 'violet'
const SIDES = ['primary', 'node'] as const

describe('a version is visible in all its views or in none', () => {
  for (const format of formats)
    it(`a version is visible in all its views or in none: ${format.name}`, async (t) => {
      const fleet = await MemoryFleet.open()
      t.after(() => fleet.close())
      const { scope } = await fleet.repository('garden', format.name)
      const authorization = `Bearer ${await fleet.token('ann')}`
      const { notViews } = kitOf(format.name).routes
      const views = requestsFor(format).filter((asked) => isView(asked) && !notViews?.test(routeOf(asked)))

      const look = async (): Promise<string> => {
        const { number } = fleet.ledger.state.head
        const [shown, hidden]: [string[], string[]] = [[], []]
        for (const side of SIDES) {
          const client = fleet.client(side, authorization)
          for (const view of views) {
            const reply = await client(`/repository/garden${view.path(NAME)}${queryOf(view)}`)
            const text = await reply.text()
            // Redirects to the canonical URL do not depend on what exists.
            if (reply.status >= 300 && reply.status < 400) continue
            const isShown = reply.ok && text.includes(markOf(view))
            ;(isShown ? shown : hidden).push(`${view.name} at the ${side}`)
          }
        }
        // Index sets are recorded in the background, so a look at one state may last into the next.
        if (fleet.ledger.state.head.number !== number) return look()
        if (shown.length === 0) return 'none'
        return hidden.length === 0 ? 'all' : `in ${shown.join(', ')}, and not in ${hidden.join(', ')}`
      }
      const looks: string[] = []
      const commit = fleet.ledger.commit.bind(fleet.ledger)
      fleet.ledger.commit = async (proposal) => {
        const position = await commit(proposal)
        looks.push(await look())
        return position
      }

      await plant(fleet.client('primary', authorization), '/repository/garden', format.name, NAME)
      assert.equal(looks.at(-1), 'all')
      const versions: VersionKey[] = []
      // Index sets follow by themselves.
      for await (const { package: name, version } of fleet.ledger.state.allVersions(scope))
        if (!isIndexSet(name)) versions.push({ package: name, version })
      const each = (kind: 'remove' | 'restore'): Step[] => versions.map((version) => ({ kind, ...version }))
      await fleet.ledger.commit({ scope, steps: each('remove'), by: 'ann' })
      assert.equal(looks.at(-1), 'none')
      await fleet.ledger.commit({ scope, steps: each('restore'), by: 'ann' })
      assert.equal(looks.at(-1), 'all')
      assert.deepEqual(new Set(looks), new Set(['all', 'none']))
    })
})

/** Lists, and routes that name the version or its package. */
function isView({ method, need, path, writes, empty }: Asked): boolean {
  if (method !== 'GET' || writes || empty) return false
  return need === 'list' || (need === 'read' && path(NAME).includes(NAME))
}

/** What a reply contains if it shows the version; '' if its status tells that. */
function markOf({ traits, need }: Asked): string {
  return traits.shows ?? (need === 'list' ? NAME : '')
}

/** Searches need a term, which most formats call `q` or `text`. */
function queryOf({ traits, need }: Asked): string {
  return traits.query?.(NAME) ?? (need === 'list' ? `?q=${NAME}&text=${NAME}` : '')
}
