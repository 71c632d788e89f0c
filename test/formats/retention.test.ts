/** In every format, what retention rules remove is gone as a whole, harms nothing else, and comes back as it was. */

import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { restoreVersion } from '../../primary/packages/repositories/restore.js'
import { isIndexSet } from '../../protocol/contract/records/packages.js'
import { retainable } from '../../protocol/registry/retention/retention.js'
import { plant } from '../access/flowers.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { kitOf } from './kits.js'

describe('retention', () => {
  for (const format of formats.filter(({ isPermanent }) => !isPermanent))
    it(`removes and restores a package of ${format.name}`, async () => {
      const fleet = await MemoryFleet.open()
      const record = await fleet.repository('garden', format.name)
      const ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
      for (const name of ['violet', 'daisy']) await plant(ann, '/repository/garden', format.name, name)
      await fleet.indexer.settled()
      const principal = fleet.gate.anonymous
      const repository = fleet.primary.repository(record, principal)
      const { state } = fleet.ledger
      const files = async () => {
        const all = await state.files(record.scope, { limit: 1000 })
        return all.filter((file) => !isIndexSet(file.package)).map(({ path, digest }) => `${path} ${digest}`)
      }
      const before = await files()
      const removed: string[] = []
      for (const { name } of await repository.packages({ limit: 100 })) {
        const found = name.includes('violet') ? await retainable(format, repository, name) : undefined
        const chosen = new Set(found?.versions.map((version) => version.record.version))
        if (!found || chosen.size === 0) continue
        removed.push(...found.versions.map((version) => version.record.files[0]?.path ?? ''))
        const steps = [...(await found.removal(chosen)).values()].flat()
        await repository.target?.commit(steps, principal)
      }
      assert.equal(removed.length, 1, 'the package is one version')
      assert.deepEqual(
        await files(),
        before.filter((file) => !file.includes('violet')),
      )
      const pool = { query: () => assert.fail('a whole version needs no past records') }
      const parts = { pool, metadata: state, formats, restoreDays: 30, nowMs: () => Date.parse(fleet.now()) }
      await restoreVersion(parts, repository, removed[0] ?? '', principal)
      const after = await files()
      const { restoredApart } = kitOf(format.name).sample
      const isBack = (file: string) => !file.includes('violet') || !restoredApart?.test(file)
      assert.deepEqual(after, before.filter(isBack))
      await fleet.close()
    })
})
