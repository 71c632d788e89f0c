import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it, type TestContext } from 'node:test'
import { Timeline } from '../../../bench/simulation/timeline.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { KeptPatches } from '../../../protocol/stores/deltas/kept-patches.js'

/** The folder has room for ten bytes. A patch is its name, twice. */
async function keeping(test: TestContext) {
  const [folder, clock] = [await mkdtemp(join(tmpdir(), 'cairn-patches-')), new Timeline()]
  const kept = new KeptPatches(folder, 10, clock)
  test.after(() => kept.close())
  const made: string[] = []
  const open = (name: string, between?: Promise<void>) => {
    async function* produce() {
      made.push(name)
      yield Buffer.from(name)
      await between
      yield Buffer.from(name)
    }
    return kept.read({ digest: name as Digest, base: '' as Digest, scope: 's', gapBytes: 1 }, produce, test.signal)
  }
  return { folder, clock, made, open, read: async (name: string) => String(await collect(open(name))) }
}

it('a patch is made once, and read while it grows, also if its first reader leaves', async (test) => {
  const { made, open, read } = await keeping(test)
  const rest = Promise.withResolvers<void>()
  const first = open('ab', rest.promise)
  assert.equal(String((await first.next()).value), 'ab')
  await first.return()
  const second = read('ab')
  rest.resolve()
  assert.deepEqual([await second, await read('ab'), made], ['abab', 'abab', ['ab']])
})

it('kept patches go when others need their room, after some time, and when their file is lost', async (test) => {
  const { folder, clock, made, read } = await keeping(test)
  for (const name of ['aa', 'bb', 'aa', 'cc', 'aa', 'bb']) await read(name)
  assert.deepEqual(made.splice(0), ['aa', 'bb', 'cc', 'bb'])
  await clock.run(() => false)
  await read('bb')
  await rm(folder, { recursive: true, force: true })
  await assert.rejects(read('bb'), /no longer on the disk/)
  assert.deepEqual([await read('bb'), made], ['bbbb', ['bb', 'bb']])
})

it('a patch that failed is not begun again at once', async (test) => {
  const { made, read } = await keeping(test)
  for (const _ of [1, 2]) await assert.rejects(read('too long'), /no room/)
  assert.equal(made.length, 1)
})
