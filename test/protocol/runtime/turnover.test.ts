import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Turnover } from '../../../protocol/runtime/turnover.js'

test('a cache may fill at once, and then takes in as much as it holds every minute', (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const turnover = new Turnover(6000)
  const takenBytes = (): number => {
    let bytes = 0
    for (; turnover.allowsMore; bytes += 10) turnover.spend(10)
    return bytes
  }
  assert.deepEqual([takenBytes(), takenBytes()], [6000, 0])
  nowMs += 30_000
  assert.equal(takenBytes(), 3000)
  nowMs += 3_600_000
  assert.equal(takenBytes(), 6000)
})
