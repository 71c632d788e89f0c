/** Inputs that fuzzing has found, which a short run does not always make again. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { Inflater } from '../../formats/archive/gunzip.js'
import { versionsIn } from '../../formats/helm/index-parts.js'
import { compareVersions } from '../../formats/maven/version-order.js'
import { parseJson } from '../../formats/text/json.js'
import { admitsSemver } from '../../formats/text/semver.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'

it('gzip data that is damaged and too long to be inflated in one call is refused', async () => {
  const inflater = new Inflater(() => undefined, { bytes: 1e9, ratio: 100, ratioFrom: 1e9 })
  await assert.rejects(inflater.write(Buffer.concat([gzipSync('').subarray(0, 10), Buffer.alloc(100_000, 0xff)])), {
    code: 'invalid_archive',
  })
  inflater.close()
})

it('a JSON object with a field toString keeps the field, and can be turned into a text', () => {
  for (const parse of [parseJson, jsonIn])
    for (const text of ['[{"toString":1}]', '[{"to\\u0053tring":1}]']) {
      assert.deepEqual(parse(text), [{ toString: 1 }])
      assert.equal(String(parse(text)), '[object Object]')
    }
})

it('a version in a Helm index is read however deeply it is indented', async () => {
  const { value } = await versionsIn(Buffer.from(`${' '.repeat(100_000)}- name: leaf\n`)).next()
  assert.deepEqual(value, { name: 'leaf' })
})

it('Maven versions with thousands of hyphens are compared', () => {
  const long = '1-'.repeat(20_000)
  assert.ok(compareVersions(`${long}1`, `${long}2`) < 0)
})

it('a range of semantic versions with thousands of characters is not judged', () => {
  assert.equal(admitsSemver(`${'1.0.0 || '.repeat(100)}2`, '2.0.0'), true)
  assert.equal(admitsSemver(`${'1.0.0 || '.repeat(1000)}2`, '2.0.0'), undefined)
})
