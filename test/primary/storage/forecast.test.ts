/** Forecasts from daily sizes, for histories whose growth is known. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { forecastOf } from '../../../primary/storage/usage/forecast.js'
import { basisWords, fullWords } from '../../../protocol/rest/shapes/forecast.js'

const NOW_MS = Date.parse('2027-03-01T12:00:00Z')

/** `changes`: those of the whole days up to yesterday. Today has brought a lot already. */
function forecast(changes: readonly number[], roomBytes = 1000) {
  const sizes: (number | null)[] = [null, 50_000]
  for (const change of [...changes, 9999]) sizes.push((sizes.at(-1) ?? 0) + change)
  return forecastOf(sizes, roomBytes, NOW_MS)
}

const times = (count: number, ...changes: number[]) => Array.from({ length: count }, () => changes).flat()

describe('a forecast of storage', () => {
  const HISTORIES: [title: string, changes: number[], growth: number | null, leftOut: number[]][] = [
    ['follows steady growth', times(7, 10), 10, []],
    ['counts quiet weekends', times(2, 14, 14, 14, 14, 14, 0, 0), 10, []],
    ['counts a weekly release', times(4, 0, 0, 70, 0, 0, 0, 0), 10, []],
    ['counts a weekly clean-up', times(4, 20, 20, 20, -50, 20, 20, 20), 10, []],
    ['leaves out one import', [10, 10, 5000, 10, 10], 10, [5000]],
    ['leaves out an import that took three days', [10, 10, 900, 5000, 200, 10, 10], 10, [6100]],
    ['leaves out one clean-up', [10, 10, -5000, 10, 10], 10, [-5000]],
    ['leaves out an import and a clean-up', [10, 5000, 10, -4000, 10], 10, [5000, -4000]],
    ['counts a rise that goes on for four days', [...times(6, 10), ...times(4, 1010)], 410, []],
    ['counts a fall that is as small as a usual change', [12, 12, -6, 12, 20], 10, []],
    ['forgets what is older than four weeks', [...times(20, 500), ...times(28, 10)], 10, []],
    ['finds no growth where only one day brought something', [0, 0, 70, 0, 0], 0, [70]],
    ['cannot tell after two days', [10, 10], null, []],
    ['cannot tell if an import leaves only two days', [10, 5000, 10], null, [5000]],
  ]
  for (const [title, changes, growth, leftOut] of HISTORIES)
    it(title, () => {
      const found = forecast(changes)
      assert.equal(found.growth_bytes_per_day, growth)
      assert.deepEqual(
        found.left_out?.map(({ bytes }) => bytes),
        leftOut,
      )
    })

  it('a forecast names a date, or says why there is none', () => {
    const words = (changes: number[], room: number) => fullWords(forecast(changes, room), room)
    assert.equal(words(times(5, 10), 310), '1 April 2027')
    assert.equal(words(times(5, 10), 40_000), 'Not within ten years')
    assert.equal(words(times(5, -10), 310), 'Not growing')
    assert.equal(words([10], 310), 'Too early to tell')
    assert.equal(words([10], 0), 'Full')
  })

  it('a forecast says what it rests on', () => {
    assert.equal(
      basisWords(forecast([10, 3000, 2000, 10, -4000, 10]), (bytes) => `${bytes} B`),
      'The size grew by 10 B a day, on average over 3 days. Left out as exceptional: a rise of 5000 B in 2 days from 24 February 2027, and a fall of 4000 B on 27 February 2027.',
    )
  })
})
