/** Which requests belong to one build. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { empty } from '../../../protocol/http/reply.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import { LookAhead } from '../../../protocol/registry/ahead/look-ahead.js'
import { ManualClock } from '../../support/manual-clock.js'

function watcher() {
  const clock = new ManualClock()
  const [learned, recalled]: [string[], string[]] = [[], []]
  const ahead = new LookAhead({
    clock,
    answer: async () => empty(),
    nextIn: () => undefined,
    memory: {
      recall: async (_, recent) => {
        recalled.push(recent.join(''))
        return []
      },
      learn: async (_, paths) => void learned.push(paths.join('')),
    },
  })
  const record = { scope: 'scope', key: 'key' } as RepositoryRecord
  const ask = (names: string, remote = '10.0.0.1', headers = new Map<string, string>()) => {
    const request = { method: 'GET', headers, remote } as unknown as HttpRequest
    for (const name of names)
      ahead.watch({ request, principal: {} as Principal, record, path: `/${name}` }, Promise.resolve(empty()))
  }
  return { clock, learned, recalled, ahead, ask }
}

describe('the builds that a registry watches', () => {
  it('builds are learned at their first pause, go on after it, and end after a long one', async () => {
    const { clock, learned, ahead, ask } = watcher()
    ask('abcd')
    await clock.advance(5_000)
    assert.deepEqual(learned, ['/a/b/c/d'])
    ask('ef')
    await clock.advance(15_000)
    assert.deepEqual([learned, ahead.isWatching], [['/a/b/c/d', '/a/b/c/d/e/f'], false])
  })

  it('builds are told apart by their machines', async () => {
    const { clock, learned, ask } = watcher()
    for (const [one, other] of ['aw', 'bx', 'cy', 'dz']) {
      ask(one ?? '')
      ask(other ?? '', '10.0.0.2')
    }
    await clock.advance(5_000)
    assert.deepEqual(learned, ['/a/b/c/d', '/w/x/y/z'])
  })

  it('a range counts as a request for its file, and a further range of it begins no new build', async () => {
    const { clock, learned, recalled, ask } = watcher()
    const range = new Map([['range', 'bytes=-16384']])
    ask('abcd', '10.0.0.1', range)
    await clock.advance(5_000)
    ask('a', '10.0.0.1', range)
    assert.deepEqual([learned, recalled], [['/a/b/c/d'], ['/a']])
  })

  it('builds begin anew when the client repeats a request after a pause', async () => {
    const { clock, recalled, ask } = watcher()
    ask('abcda')
    await clock.advance(5_000)
    ask('a')
    assert.deepEqual(recalled, ['/a', '/a'])
  })
})
