/** How far declared dependencies are followed, and when that stops. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import type { NextRequest } from '../../../protocol/format/next-requests.js'
import { GuessCredits } from '../../../protocol/registry/ahead/credit.js'
import { PastBuilds } from '../../../protocol/registry/ahead/past-builds.js'
import { RunningBuild } from '../../../protocol/registry/ahead/running-build.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'

const paths = (prefix: string, count: number) => Array.from({ length: count }, (_, i) => `/${prefix}-${i}`)
const requests = (all: readonly string[], more = {}) => all.map((path) => ({ path, ...more }))

/** `size`: each guess is a file of this size that is not here. */
async function client(declared: (path: string) => NextRequest[], { past = [] as string[], size = 0 } = {}) {
  const memory = new PastBuilds()
  await memory.learn('scope', past)
  const seen = { guessed: [] as string[], unguessed: [] as string[], nowMs: 0 }
  const build = new RunningBuild({
    planCredit: new GuessCredits(() => 0).of('caller'),
    recall: (recent) => memory.recall('scope', recent),
    guess: async (path) => {
      seen.guessed.push(path)
      return size === 0 ? undefined : { size, source: 'primary', read: () => singleChunk(new Uint8Array()) }
    },
    next: async ({ path }) => declared(path),
    credit: new GuessCredits(() => seen.nowMs).of('caller'),
    nowMs: () => seen.nowMs,
  })
  const ask = async (asked: readonly string[]) => {
    for (const path of asked) {
      if (!seen.guessed.includes(path)) seen.unguessed.push(path)
      build.begin(path)
      build.succeeded(path)
      await setImmediate()
    }
  }
  return { seen, ask }
}

describe('declared guesses', () => {
  it('a new build of 500 declared packages waits only for its first request', async () => {
    const { seen, ask } = await client((path) => (path === '/app' ? requests(paths('a', 500)) : []))
    await ask(['/app', ...paths('a', 500)])
    assert.deepEqual([seen.unguessed, seen.guessed.length], [['/app'], 500])
  })

  it('an endless tree of dependencies that the client ignores gets one window of guesses', async () => {
    const { seen, ask } = await client((path) => requests(paths(path.slice(1), 5)))
    await ask(paths('root', 300))
    assert.equal(seen.guessed.length, 64)
  })

  it('guesses for a wrong version do not keep the rest of the build from being guessed', async () => {
    const declared = new Map([
      ['/wrong', requests(paths('unused', 300))],
      ['/app', requests(paths('a', 20), { requirement: '^1' })],
      ['/a-0', requests(paths('b', 20))],
    ])
    const { seen, ask } = await client((path) => declared.get(path) ?? [])
    await ask(['/wrong', '/app', ...paths('a', 20), ...paths('b', 20)])
    assert.deepEqual(seen.unguessed, ['/wrong', '/app', '/a-0'])
    assert.ok(seen.guessed.filter((path) => path.startsWith('/unused')).length < 80)
  })

  it('a caller whose guesses nobody claims runs out of credit across builds, and other callers do not', () => {
    let nowMs = 0
    const credits = new GuessCredits(() => nowMs)
    const spendAll = (caller: string) => {
      let spent = 0
      for (; credits.of(caller).isLeft; spent++) credits.of(caller).spend()
      return spent
    }
    assert.equal(spendAll('bot'), 256)
    nowMs += 12_000
    assert.deepEqual([spendAll('bot'), spendAll('other')], [3, 256])
    const byMany = paths('caller', 100).reduce((sum, caller) => sum + spendAll(caller), 0)
    assert.ok(byMany < 2048)
  })

  it('unclaimed packages end the guesses of further ones once they fill the window of bytes, but not those of lists', async () => {
    const declared = [...requests(paths('wheel', 20), { isPackage: true }), ...requests(['/list'])]
    const { seen, ask } = await client((path) => (path === '/app' ? declared : []), { size: 1024 * 1024 })
    await ask(['/app'])
    assert.deepEqual(seen.guessed, [...paths('wheel', 4), '/list'])
  })

  it('a file that is too large to be guessed is followed once the client has got it', async () => {
    const { seen, ask } = await client((path) => requests([`${path}-next`]), { size: 5 * 1024 * 1024 })
    await ask(['/app'])
    assert.deepEqual(seen.guessed, ['/app-next'])
    await ask(['/app-next'])
    assert.deepEqual(seen.guessed, ['/app-next', '/app-next-next'])
  })

  it('dependencies are not followed where a past build tells what comes', async () => {
    const past = paths('a', 10)
    const { seen, ask } = await client((path) => [{ path: `${path}-declared` }], { past })
    await ask([...past, '/added'])
    assert.deepEqual(seen.guessed.slice(9, 10), ['/added-declared'])
    assert.deepEqual(seen.guessed.slice(0, 9), past.slice(1))
  })

  it('the dependencies of an earlier major version are guessed only after the client has asked for one', async () => {
    const declared = [...requests(['/new']), ...requests(paths('old', 3), { alternative: '1.0.0' })]
    const { seen, ask } = await client((path) => (path === '/app' ? declared : []))
    await ask(['/app'])
    assert.deepEqual(seen.guessed, ['/new'])
    await ask(paths('old', 3))
    assert.deepEqual(seen.unguessed, ['/app', '/old-0'])
  })

  it('a guessed list is renewed while the build goes on, but not for ever', async () => {
    const { seen, ask } = await client((path) => (path === '/app' ? requests(['/list']) : []))
    for (const path of ['/app', ...paths('other', 20)]) {
      await ask([path])
      seen.nowMs += 3000
    }
    assert.equal(seen.guessed.length, 7)
  })
})
