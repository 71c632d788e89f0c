import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { entriesAt, writeEntry } from '../../../formats/npm/entry.js'
import { readProperties, writeProperties } from '../../../protocol/contract/records/properties.js'

describe('properties', () => {
  it('properties are added to an entry, changed, and removed without a trace', () => {
    const before = JSON.stringify({ name: 'p', nested: { a: [1, 2] } })
    const one = writeProperties(before, { stage: 'qa', owner: 'ann' })
    assert.deepEqual(readProperties(one), { stage: 'qa', owner: 'ann' })
    assert.deepEqual(readProperties(writeProperties(one, { stage: 'prod', owner: null })), { stage: 'prod' })
    assert.equal(writeProperties(one, { stage: null, owner: null }), before)
  })

  it('properties can start an empty entry, and are empty if the entry is not an object', () => {
    assert.deepEqual(readProperties(writeProperties('', { a: 'b' })), { a: 'b' })
    for (const meta of ['', '[]', 'not JSON "_cairn"', '{"_cairn":3}', '{"_cairn":{"properties":{"a":1}}}'])
      assert.deepEqual(readProperties(meta), {})
    assert.throws(() => writeProperties('[1]', { a: 'b' }), { kind: 'unsupported' })
  })

  it('the number of properties is limited', () => {
    const many = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`p${i}`, 'x']))
    const full = writeProperties('{}', many)
    assert.throws(() => writeProperties(full, { another: 'x' }), { kind: 'invalid' })
    assert.equal(Object.keys(readProperties(writeProperties(full, { another: 'x', p0: null }))).length, 100)
  })

  it('properties do not change the order of npm entries and are hidden from installers', () => {
    const facts = { tarball: 'p/-/p-1.0.0.tgz', shasum: 's', integrity: 'i', fileCount: 1, unpackedSize: 2 }
    const entry = writeEntry({ name: 'p', version: '1.0.0', dependencies: { q: '^1' }, readme: 'r', dist: {} }, facts)
    const changed = writeProperties(entry, { stage: 'qa' })
    const { full, short } = entriesAt('http://registry.test/repository/npm')
    assert.equal(short(changed, 'p@1.0.0'), short(entry, 'p@1.0.0'))
    const { _cairn, ...rest } = JSON.parse(full(changed))
    assert.deepEqual(rest, JSON.parse(full(entry)))
    assert.deepEqual(_cairn, { properties: { stage: 'qa' } })
    assert.ok(changed.startsWith('{"dist":{"tarball":"p/-/'))
  })
})
