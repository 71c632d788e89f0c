/**
 * Names that belong to this registry, because a hosted repository has them or an administrator reserved them. Every read route of every
 * format is asked for them, and the upstream must never hear of one.
 */

import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { plant } from '../access/flowers.js'
import { requestsFor, routeOf } from '../access/routes.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { bytes, scriptedUpstream } from '../support/upstream.js'
import { kitOf } from './kits.js'

const [HOSTED, RESERVED, OTHER] = ['violet', 'orchid', 'daisy'] as const
const SIDES = ['primary', 'node'] as const
const BESIDE = ['.sha256', '.asc', '.asc.sha1', '.SHA256', '.pem']

describe('a hosted or reserved name is never resolved from an upstream', () => {
  for (const format of formats.filter(({ upstream }) => upstream))
    it(`a hosted or reserved name is never resolved from an upstream: ${format.name}`, async (t) => {
      const { entryDocuments, indirectRequests, otherPackages, reservedName } = kitOf(format.name).upstream ?? {}
      const upstream = await scriptedUpstream()
      const fleet = await MemoryFleet.open()
      t.after(async () => {
        await fleet.close()
        await upstream.close()
      })
      const ann = `Bearer ${await fleet.token('ann')}`
      const own = await fleet.repository('own', format.name, { public: false })
      await plant(fleet.client('primary', ann), '/repository/own', format.name, HOSTED)
      const [hosted] = await fleet.ledger.state.packages(own.scope, { limit: 1 })
      assert.ok(hosted)
      const reservedNames = [reservedName?.(RESERVED) ?? hosted.name.replace(HOSTED, RESERVED)]
      const rules = { cooldownDays: 0, cooldownExceptions: [], blocked: [], reservedNames, mergedNames: [] }
      await fleet.repository('far', format.name, { type: 'remote', upstream: upstream.url, rules })
      await fleet.repository('all', format.name, { type: 'virtual', members: ['far', 'own'] })

      for (const [path, text] of Object.entries(entryDocuments?.(upstream.url, [HOSTED, RESERVED, OTHER]) ?? {}))
        upstream.answer(path, bytes(Buffer.from(text)))
      const files = (await fleet.ledger.state.files(own.scope, { limit: 100 })).map(({ path }) => path)

      const ask = async (key: string, name: string): Promise<void> => {
        // Anonymous clients may not know that the hosted repository has the name.
        const routes = requestsFor(format).flatMap((asked) =>
          asked.method === 'GET' && !asked.writes && !otherPackages?.test(routeOf(asked)) ? [asked.path(name)] : [],
        )
        const stored = files.map((file) => `/${file.replaceAll(HOSTED, name)}`)
        for (const path of stored.flatMap((file) => BESIDE.map((end) => file + end)))
          await (await fleet.client('primary', ann)(`/repository/${key}${path}`)).arrayBuffer()
        for (const path of [...routes, ...stored, ...(indirectRequests?.(name) ?? [])])
          for (const side of SIDES)
            for (const authorization of [ann, undefined]) {
              const reply = await fleet.client(side, authorization)(`/repository/${key}${path}`)
              await reply.arrayBuffer()
            }
      }
      const heard = (name: string) =>
        upstream.asked.map(({ path }) => path).filter((path) => path.toLowerCase().includes(name))
      await ask('all', HOSTED)
      for (const key of ['far', 'all']) await ask(key, RESERVED)
      assert.deepEqual([...heard(HOSTED), ...heard(RESERVED)], [])
      await ask('all', OTHER)
      assert.notDeepEqual(
        heard(OTHER),
        [],
        'The upstream was asked for no package. Does the kit lack upstream.entryDocuments?',
      )
    })
})
