import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { Level } from 'level'
import { entriesOf } from '../../../protocol/runtime/level-entries.js'

describe('a range of LevelDB with large values', () => {
  const range = { gte: 'b/', lt: 'b0' }
  let dir: string
  let level: Level<string, string>

  /** An iterator that records where it is sent, and the size of each batch. */
  function watched() {
    const inner = level.iterator(range)
    const targets: string[] = []
    const sizes: number[] = []
    const iterator = {
      close: () => inner.close(),
      seek: (target: string) => {
        targets.push(target)
        inner.seek(target)
      },
      nextv: async (size: number) => {
        const batch = await inner.nextv(size)
        sizes.push(batch.length)
        return batch
      },
    }
    return { iterator, targets, sizes }
  }

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-level-entries-'))
    level = new Level(dir)
    for (const key of ['a', 'b/1', 'b/2', 'c']) await level.put(key, 'x'.repeat(3000))
  })
  after(async () => {
    await level.close()
    await rm(dir, { recursive: true })
  })

  it('drops its last batch without a seek beyond the range, which would walk to the end of the database', async () => {
    const { iterator, targets, sizes } = watched()
    const keys: string[] = []
    for await (const [key] of entriesOf(iterator)) keys.push(key)
    assert.deepEqual(keys, ['b/1', 'b/2'])
    assert.deepEqual(
      targets.map((target) => target >= range.gte && target < range.lt),
      [true],
    )
    assert.deepEqual(sizes, [2, 0, 0])
  })

  it('drops its last batch when the reader stops early', async () => {
    const { iterator, sizes } = watched()
    for await (const _ of entriesOf(iterator)) break
    assert.deepEqual(sizes, [2, 0])
  })
})
