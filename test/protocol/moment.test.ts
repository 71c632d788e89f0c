/** Times that people type. The seconds since 1970 were computed by GNU date. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { typedMoment } from '../../protocol/rest/shapes/records.js'
import { readMoment } from '../../protocol/runtime/moment.js'

const ACCEPTED: [text: string, seconds: number][] = [
  ['2026-12-22T14:30:00Z', 1_797_949_800],
  ['2026-12-22T14:30:00.000Z', 1_797_949_800],
  ['2026-12-22t14:30:00z', 1_797_949_800],
  ['2026-12-22T14:30', 1_797_949_800],
  ['2026-12-22 14:30', 1_797_949_800],
  [' 2026-12-22 14:30:00 ', 1_797_949_800],
  ['2026-12-22T14:30:00+01:00', 1_797_946_200],
  ['2026-12-22 14:30:00 +0100', 1_797_946_200],
  ['2026-12-22 14:30+01', 1_797_946_200],
  ['2026-12-22 14:30:00.123 -0530', 1_797_969_600.123],
  ['2026-12-22 14:30:00,123456', 1_797_949_800.123],
  ['2028-02-29', 1_835_395_200],
]

const REFUSED = [
  ...[
    '',
    '12',
    '2026',
    '2026-12',
    '10.12.2026',
    '12/10/2026',
    '10-12-2026',
    '2026-1-2',
    '20261222T143000Z',
    '1797949800',
  ],
  ...['yesterday', 'Tue, 22 Dec 2026 14:30:00 GMT', 'Dec 22 2026', '14:30', '2026-12-22T14', '2026-12-22 2:30 pm'],
  ...[
    '2026-02-30',
    '2026-02-29T10:00Z',
    '2026-13-01',
    '2026-12-22T25:00Z',
    '2026-12-22T14:60Z',
    '2026-12-22T14:30:00CET',
  ],
]

describe('a time that somebody types', () => {
  for (const [text, seconds] of ACCEPTED)
    it(`is read as UTC unless it names a zone: ${JSON.stringify(text)}`, () => {
      assert.equal(Date.parse(readMoment(text, '--to-time')) / 1000, seconds)
      assert.equal(Date.parse(typedMoment.parse(text)) / 1000, seconds)
    })

  for (const text of REFUSED)
    it(`is refused with an example if it is not ISO 8601: ${JSON.stringify(text)}`, () => {
      assert.throws(() => readMoment(text, '--to-time'), { code: 'usage', message: /such as 2026-12-22T14:30:00Z/ })
      assert.match(String(typedMoment.safeParse(text).error), /must be a time such as 2026-12-22T14:30:00Z/)
    })
})
