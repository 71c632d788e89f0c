/** The lists of very large packages are kept in memory, and are never older than the rows. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { Rows } from '../../../protocol/contract/records/rows.js'
import { ChangeClock } from '../../../protocol/stores/metadata/change-clock.js'
import { LargeLists } from '../../../protocol/stores/metadata/large-lists.js'

function packageOf(size: number) {
  const stored = { last: 1, size }
  const asked = { rows: 0, gets: 0 }
  const clock = new ChangeClock()
  const get = async () => {
    asked.gets++
    return { last: stored.last }
  }
  const lists = new LargeLists<number>({
    rows: () => ({ get }) as unknown as Rows,
    clock,
    bytesOf: Number,
    mostBytes: 10_000,
  })
  /** `meanwhile` runs after the last row was read. */
  const count = (meanwhile = () => {}) =>
    lists.get('scope', 'name', async (isStopped) => {
      let rows = 0
      for (; rows < stored.size; rows++, asked.rows++) if (isStopped(rows)) return 0
      meanwhile()
      return rows
    })
  const publish = () => void Object.assign(stored, { last: stored.last + 1, size: stored.size + 1 })
  return { stored, asked, clock, count, publish }
}

it('the list of a small package is read each time, without a look at the package', async () => {
  const { asked, count } = packageOf(10)
  assert.deepEqual([await count(), await count(), asked], [10, 10, { rows: 20, gets: 0 }])
})

it('the list of a large package is read once while the package stays the same', async () => {
  const { asked, count } = packageOf(5000)
  assert.equal(await count(), 5000)
  asked.rows = 0
  assert.deepEqual([await count(), asked.rows], [5000, 0])
})

it('a kept list shows a change that the rows have, even one that came while the list was read', async () => {
  const { count, publish } = packageOf(5000)
  await count()
  publish()
  assert.equal(await count(publish), 5001)
  assert.equal(await count(), 5002)
})

it('a kept list shows a change below a pending one, which leaves the row of the package as it is', async () => {
  const { stored, clock, count } = packageOf(5000)
  await count()
  stored.size++
  clock.note('name')
  assert.equal(await count(), 5001)
})
