/** How far ahead a build is guessed, and when guessing stops. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { GuessCredits } from '../../../protocol/registry/ahead/credit.js'
import { PastBuilds } from '../../../protocol/registry/ahead/past-builds.js'
import { RunningBuild } from '../../../protocol/registry/ahead/running-build.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'

const MIB = 1024 * 1024
const paths = (prefix: string, count: number) => Array.from({ length: count }, (_, i) => `/${prefix}-${i}`)

const newCredit = () => new GuessCredits(() => 0).of('caller')

/** `size`: each guess is a file of this size that is not here. */
async function client(past: readonly (readonly string[])[], size?: number, planCredit = newCredit()) {
  const memory = new PastBuilds()
  for (const build of past) await memory.learn('scope', build)
  const seen = { guessed: [] as string[], fetched: [] as string[], recalls: 0, nowMs: 0, unguessed: [] as string[] }
  const build = new RunningBuild({
    recall: (recent) => {
      seen.recalls++
      return memory.recall('scope', recent)
    },
    guess: async (path) => {
      seen.guessed.push(path)
      const read = () => {
        seen.fetched.push(path)
        return singleChunk(new Uint8Array())
      }
      return size === undefined ? undefined : { size, source: 'primary', read }
    },
    next: undefined,
    credit: newCredit(),
    planCredit,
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
  return { seen, build, ask }
}

describe('a running build', () => {
  it('a build that repeats a past one waits only for its first request, and teaches nothing new', async () => {
    const past = paths('a', 500)
    const { seen, build, ask } = await client([past])
    await ask(past)
    assert.deepEqual([seen.unguessed, seen.recalls, seen.guessed.length], [['/a-0'], 1, 499])
    assert.equal(build.takeNews(), undefined)
  })

  it('a build with an added dependency goes on following the past one, and is learned', async () => {
    const past = paths('a', 200)
    const changed = [...past.slice(0, 50), ...paths('new', 10), ...past.slice(50)]
    const { seen, build, ask } = await client([past, [...paths('new', 10), ...paths('other', 300)]])
    await ask(changed)
    assert.deepEqual(seen.unguessed, ['/a-0', '/new-0'])
    assert.deepEqual(build.takeNews(), changed)
  })

  it('a build that shares little with a past one wastes few guesses, and asks the memory ever less', async () => {
    const past = paths('a', 1000)
    const own = paths('b', 400).map((path, i) => (i % 10 === 0 ? (past[i] ?? '') : path))
    const { seen, ask } = await client([past])
    await ask(own)
    assert.ok(seen.guessed.length < 0.25 * own.length, `${seen.guessed.length} guesses`)
    assert.ok(seen.recalls < 20, `${seen.recalls} questions`)
  })

  it('a build fetches no large file on the strength of one hit, and then stays a few megabytes ahead', async () => {
    const past = paths('a', 200)
    const { seen, ask } = await client([past], MIB)
    await ask(past.slice(0, 1))
    assert.deepEqual(seen.fetched, [])
    await ask(past.slice(1, 3))
    assert.ok(seen.fetched.length >= 4, `${seen.fetched.length} files`)
    await ask(past.slice(3, 20))
    const unclaimed = seen.fetched.filter((path) => past.indexOf(path) >= 20).length
    assert.ok(unclaimed >= 4 && unclaimed <= 10, `${unclaimed} MiB`)
  })

  it('a build that needs the files of a past one in another order gets more room for them', async () => {
    const past = paths('a', 30)
    const { seen, ask } = await client([past], MIB)
    await ask(past.slice(0, 3))
    const before = seen.fetched.length
    await ask(past.slice(20, 21))
    assert.equal(seen.fetched.length - before, 2)
  })

  it('a caller who only looks at the first package of a past build soon causes no guesses, until it builds', async () => {
    const [past, credit] = [paths('a', 100), newCredit()]
    const run = async (asked: readonly string[]) => {
      const { seen, ask } = await client([past], undefined, credit)
      await ask(asked)
      return seen
    }
    const guesses: number[] = []
    for (let look = 0; look < 10; look++) guesses.push((await run(past.slice(0, 1))).guessed.length)
    assert.deepEqual(guesses, [36, 36, 36, 36, 36, 36, 36, 36, 0, 0])
    assert.deepEqual((await run(past)).unguessed, past.slice(0, 2))
    for (let build = 0; build < 10; build++) assert.deepEqual((await run(past)).unguessed, past.slice(0, 1))
  })

  it('a build keeps its nearest guesses confirmed', async () => {
    const past = paths('a', 10)
    const { seen, ask } = await client([past])
    await ask(past.slice(0, 2))
    seen.nowMs = 3000
    await ask(past.slice(2, 3))
    assert.deepEqual(seen.guessed, [...past.slice(1), ...past.slice(3)])
  })

  it('the memory of builds learns only the requests that succeeded', async () => {
    const { build, ask } = await client([])
    build.begin('/refused')
    await ask(paths('a', 4))
    assert.deepEqual(build.takeNews(), paths('a', 4))
  })
})

describe('the memory of builds', () => {
  it('the memory recalls the build that shares most with the recent requests, and only of that repository', async () => {
    const memory = new PastBuilds()
    const [one, other] = [
      [...paths('one', 5), '/shared'],
      [...paths('other', 5), '/shared'],
    ]
    for (const build of [one, other]) await memory.learn('scope', build)
    assert.deepEqual(await memory.recall('scope', ['/one-1', '/shared']), one)
    assert.deepEqual(await memory.recall('scope', ['/one-1', '/unknown']), [])
    assert.deepEqual(await memory.recall('elsewhere', ['/shared']), [])
  })

  it('the memory replaces a build by its next version, and survives as JSON', async () => {
    const memory = new PastBuilds()
    for (const count of [20, 21]) await memory.learn('scope', paths('a', count))
    const again = new PastBuilds(JSON.parse(JSON.stringify(memory)))
    assert.equal(again.toJSON()[0]?.[1].length, 1)
    assert.deepEqual(await again.recall('scope', ['/a-0']), paths('a', 21))
  })
})
