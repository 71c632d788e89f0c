import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { Forms } from '../../admin/form.js'
import { quotaEffect, quotaField, quotaOf } from '../../admin/pages/repositories/quota.js'

const typed = (quota: string) => quotaOf(new URLSearchParams({ quota }))

describe('the field for a quota', () => {
  it('the quota field accepts sizes in the notation of the settings, such as 50 GiB', () => {
    const sizes: [string, number | null][] = [
      ['', null],
      ['5000', 5000],
      ['50 GiB', 50 * 1024 ** 3],
      ['50gb', 50e9],
      ['1.5G', 1.5 * 1024 ** 3],
      ['7 B', 7],
    ]
    for (const [text, bytes] of sizes) assert.equal(typed(text), bytes, text)
    for (const text of ['much', '-1', '1 XB', '1e9', '5 GiB/s']) assert.throws(() => typed(text), { kind: 'invalid' })
  })

  it('says what a quota will do to what is stored', () => {
    const effect = (quota: string) =>
      quotaEffect(new URLSearchParams({ quota, used: '2048' })).replaceAll('\u00a0', ' ')
    assert.equal(effect(''), 'There is no limit to what can be stored.')
    assert.equal(effect('3 KiB'), 'Storing more than 3.0 KiB is refused, which leaves 1.0 KiB.')
    assert.match(effect('1 KiB'), /^2.0 KiB are stored already, so nothing more/)
    assert.match(effect('much'), /must be an amount/)
  })

  it('the quota field shows a value that stays the same when it is saved again', () => {
    const visitor = { principal: { name: 'x', user: undefined, token: undefined }, session: undefined }
    const forms = new Forms('/', visitor, undefined)
    for (const bytes of [0, 1, 1023, 5000, 50e6, 2e12, 1024 ** 2, 3 * 1024 ** 4, 1024 ** 3 + 1]) {
      const { text } = forms.form('x', { button: 'x' }, (fields) => quotaField(fields, bytes))
      assert.equal(typed(/name="quota"[^>]* value="([^"]*)"/.exec(text)?.[1] ?? ''), bytes)
    }
  })
})
