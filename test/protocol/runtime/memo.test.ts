import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Memo, MemoPool } from '../../../protocol/runtime/memo.js'
import { Random } from '../../support/random.js'

const LIMIT = 100_000

test('memos stay within their common limit, and each gives the value that was set last or none', () => {
  const random = new Random(1)
  const pool = new MemoPool(LIMIT)
  const all = Array.from({ length: 30 }, () => ({
    memo: new Memo<string>((value) => value.length, pool),
    truth: new Map<string, string>(),
  }))
  let hits = 0
  for (let step = 0; step < 20_000; step++) {
    const { memo, truth } = random.pick(all)
    const key = `key-${random.below(50)}`
    const known = memo.get(key)
    if (known !== undefined) hits++
    assert.ok(known === undefined || known === truth.get(key))
    if (random.below(2) === 0) continue
    const value = `${step}`.padEnd(random.below(300))
    truth.set(key, value)
    memo.set(key, value)
    assert.ok(all.reduce((sum, one) => sum + one.memo.bytes, 0) <= LIMIT)
  }
  const kept = all.flatMap(({ memo, truth }) => [...truth.keys()].map((key) => memo.get(key) ?? ''))
  assert.ok(kept.join('').length <= LIMIT && hits > 2000, `${hits} hits`)
})

test('an entry that is in use outlasts a flood of others in another memo, which displaces those that are not', () => {
  const pool = new MemoPool(LIMIT)
  const [quiet, flooded] = [new Memo<number>(100, pool), new Memo<number>(100, pool)]
  for (let number = 0; number < 100; number++) quiet.set(`unused-${number}`, number)
  quiet.set('used', 1)
  for (let number = 0; number < 10_000; number++) {
    flooded.set(`once-${number}`, number)
    assert.equal(quiet.get('used'), 1)
  }
  assert.equal(quiet.get('unused-99'), undefined)
  assert.equal(flooded.get('once-9999'), 9999)
})
