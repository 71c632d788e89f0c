import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Turnover } from '../../../protocol/runtime/turnover.js'

test('a cache may fill at once, and then takes in as much as it holds every ten seconds', (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const turnover = new Turnover(1000)
  const takenBytes = (): number => {
    let bytes = 0
    for (; turnover.allowsMore; bytes += 10) turnover.spend(10)
    return bytes
  }
  assert.deepEqual([takenBytes(), takenBytes()], [1000, 0])
  nowMs += 5000
  assert.equal(takenBytes(), 500)
  nowMs += 3_600_000
  assert.equal(takenBytes(), 1000)
})
