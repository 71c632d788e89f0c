import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import type { CatalogueEntry } from '../../../protocol/registry/catalogue/entry.js'
import { matchEntry } from '../../../protocol/registry/catalogue/match.js'
import { clearestTag, newestFirst, newestOf } from '../../../protocol/registry/catalogue/newest.js'
import { nameInFile, parseQuery } from '../../../protocol/registry/catalogue/query.js'

const SHA1 = 'da39a3ee5e6b4b0d3255bfef95601890afd80709'

describe('what people type into the search box', () => {
  const rows: [string, Partial<ReturnType<typeof parseQuery>>][] = [
    ['left-pad', { words: ['left-pad'], version: undefined }],
    ['left-pad 1.2.3', { words: ['left-pad'], version: '1.2.3' }],
    ['left-pad@1.2.3', { words: ['left-pad'], version: '1.2.3' }],
    ['@corp/App', { words: ['@corp/app'], version: undefined }],
    ['@corp/app@2.0.0-rc.1', { words: ['@corp/app'], version: '2.0.0-rc.1' }],
    ['org.acme:tool v1.0', { words: ['org.acme:tool'], version: 'v1.0' }],
    ['licence:MIT license:BSD-*', { words: [], licences: ['mit', 'bsd-*'] }],
    ['depends:Left-Pad cli', { words: ['cli'], depends: ['Left-Pad'] }],
    ['property:stage=qa keyword:CLI', { properties: ['stage=qa'], keywords: ['cli'] }],
    [SHA1.toUpperCase(), { words: [], checksum: SHA1 }],
    [`sha1:${SHA1}`, { words: [], checksum: SHA1 }],
    ['left-pad-1.2.3.tgz', { words: [], file: 'left-pad-1.2.3.tgz' }],
    ['guava-33.0-jre.jar', { words: [], file: 'guava-33.0-jre.jar' }],
    ['  ', { words: [] }],
  ]
  for (const [text, expected] of rows)
    it(`understands ${JSON.stringify(text)}`, () => {
      const query = parseQuery(text)
      const asked = Object.fromEntries(Object.keys(expected).map((key) => [key, query[key as keyof typeof query]]))
      assert.deepEqual(asked, expected)
    })

  it('finds the name of the package in a file name', () => {
    assert.deepEqual(['left-pad-1.2.3.tgz', 'hello_2.10-3_amd64.deb', 'README.md'].map(nameInFile), [
      'left-pad',
      'hello',
      undefined,
    ])
  })
})

describe('the order of search results', () => {
  const entry = (name: string, more: Partial<CatalogueEntry> = {}): CatalogueEntry => ({
    name,
    version: '1',
    versions: 1,
    modified: '',
    published: '',
    licence: 'MIT',
    labels: [],
    keywords: [],
    properties: [],
    description: '',
    ...more,
  })

  it('the exact name comes first, then its beginning, a word in it, a part of it, keywords and descriptions', () => {
    const entries = [
      entry('about', { description: 'Pads a text' }),
      entry('tagged', { keywords: ['pad'] }),
      entry('notepads'),
      entry('left-pad'),
      entry('pad-left'),
      entry('@corp/pad'),
    ]
    const ranks = entries.map((one) => matchEntry(one, parseQuery('pad'))?.rank ?? assert.fail(one.name))
    assert.deepEqual(
      [...ranks].sort((a, b) => b - a),
      ranks,
    )
    assert.equal(new Set(ranks).size, entries.length)
    assert.equal(matchEntry(entry('other'), parseQuery('pad')), undefined)
  })

  it('a package must match all search terms', () => {
    const one = entry('left-pad', { properties: ['stage=qa'] })
    assert.ok(matchEntry(one, parseQuery('pad left licence:mit property:stage')))
    assert.equal(matchEntry(one, parseQuery('pad licence:apache*')), undefined)
    assert.equal(matchEntry(one, parseQuery('pad property:stage=live')), undefined)
  })
})

describe('the newest version', () => {
  const versions = (...labels: string[]) => labels.map((label) => ({ label, tags: [] as string[] }))
  const compare = (a: string, b: string) => Number.parseFloat(a) - Number.parseFloat(b)

  it('the newest version is the highest release, even if a lower one was published later', () => {
    assert.equal(newestOf(versions('1.0', '2.0', '3.0-rc1', '1.5'), { compare })?.label, '2.0')
    assert.equal(newestOf(versions('3.0-alpha.1', '3.1-SNAPSHOT'), { compare })?.label, '3.1-SNAPSHOT')
    assert.equal(newestOf(versions('b', 'a'))?.label, 'a')
  })

  it("the newest version is the one with the ecosystem's own tag for it", () => {
    const tagged = [...versions('2.0'), { label: '1.0', tags: ['latest'] }]
    assert.equal(newestOf(tagged, { compare, newest: { tag: 'latest', of: () => undefined } })?.label, '1.0')
  })

  it('the newest image is latest, or else the highest version, or else the last push', () => {
    const images = (...tags: string[]) =>
      tags.map((tag) => ({ label: clearestTag(tag.split(' ')) ?? '', tags: tag.split(' ') }))
    for (const [tags, expected] of [
      [['1.4.2 latest', '1.5.0', 'pr-1234'], '1.4.2'],
      [['latest sha-5f3c2a1', 'pr-1234'], 'latest'],
      [['v1.9', 'v1.10.0 v1.10 v1', 'v1.9.1', 'pr-1234', 'main', '20260105', '7654321'], 'v1.10.0'],
      [['3', '2-alpine', '3-alpine', '4-rc1'], '3'],
      [['1.4.2', '1.4.3-pr.1234', '1.4.1'], '1.4.2'],
      [['0.1.0-rc1', 'pr-1234'], '0.1.0-rc1'],
      [['main', 'nightly'], 'nightly'],
    ] as const)
      assert.equal(newestOf(images(...tags))?.label, expected, tags.join())
  })

  it('versions are listed with the highest release first, and the last published one first where they have no order', () => {
    const listed = (labels: string[], grammar = {}) =>
      newestFirst(versions(...labels), grammar).map(({ label }) => label)
    assert.deepEqual(listed(['1.0', '2.0', '3.0-rc1', '1.9', '3.0-beta1'], { compare }), [
      '2.0',
      '1.9',
      '1.0',
      '3.0-beta1',
      '3.0-rc1',
    ])
    assert.deepEqual(listed(['b', 'c', 'a']), ['a', 'c', 'b'])
  })

  it('a letter or a rebuild does not make a release a pre-release', () => {
    for (const release of ['1.1.1m', '1.1.1c-1', '1.1-1+b1'])
      assert.equal(newestOf(versions('1.0', release), { compare })?.label, release)
    for (const early of ['2.0a1', '2.0.0-b.2', '2.0-M1', '2.0.dev3'])
      assert.equal(newestOf(versions('1.0', early), { compare })?.label, '1.0')
  })
})
