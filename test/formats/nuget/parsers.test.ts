/** The grammars of versions, ranges, ids and filters. The examples are those of NuGet's documentation and of the client's own tests. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { kindOf, licenceOf, type PackageEntry } from '../../../formats/nuget/entry.js'
import { parseNuspec } from '../../../formats/nuget/nuspec.js'
import { normalRange } from '../../../formats/nuget/range.js'
import { parseFilter } from '../../../formats/nuget/v2/filter.js'
import type { FeedVersion } from '../../../formats/nuget/v2/properties.js'
import { compareVersions, keyOf, parseVersion, writeVersion } from '../../../formats/nuget/version.js'
import { nuspecOf } from '../../support/nuget-package.js'

describe('NuGet versions', () => {
  const normal: [written: string, normalised: string][] = [
    ['1.00', '1.0.0'],
    ['1.01.1', '1.1.1'],
    ['1.00.0.1', '1.0.0.1'],
    ['1.0.0.0', '1.0.0'],
    ['1.0.01.0', '1.0.1'],
    ['1', '1.0.0'],
    ['1.0.7+r3456', '1.0.7+r3456'],
    ['1.0.0-Beta.1+5', '1.0.0-Beta.1+5'],
    ['1.0.0-beta-01', '1.0.0-beta-01'],
    ['1.0.0+a-b', '1.0.0+a-b'],
  ]
  for (const [written, normalised] of normal)
    it(`${written} is written ${normalised}`, () => {
      const parsed = parseVersion(written)
      assert.equal(parsed && writeVersion(parsed), normalised)
      assert.equal(keyOf(written), normalised.replace(/\+.*/, '').toLowerCase())
    })

  for (const text of [
    '',
    '1.0.0.0.0',
    '1.',
    '.1',
    '-1',
    '1.0-',
    '1.0-a..b',
    '1.0-01',
    '1.0+',
    '1.0+a..b',
    '2147483648',
    'a',
  ])
    it(`${JSON.stringify(text)} is no version`, () => assert.equal(parseVersion(text), undefined))

  const descending = [
    ['1.0.1', '1.0.1-zzz', '1.0.1-rc', '1.0.1-open', '1.0.1-beta', '1.0.1-alpha2', '1.0.1-alpha10', '1.0.1-aaa'],
    [
      '1.0.0',
      '1.0.0-rc.1',
      '1.0.0-beta.11',
      '1.0.0-beta.2',
      '1.0.0-beta',
      '1.0.0-alpha.beta',
      '1.0.0-alpha.1',
      '1.0.0-alpha',
    ],
    ['2.0', '1.10', '1.9.0.1', '1.9', '1.9-x.99999999999', '1.9-x.5'],
  ]
  for (const versions of descending)
    it(`sorts ${versions.join(' > ')}`, () => {
      const sorted = versions.toReversed().sort((a, b) => compareVersions(b, a) ?? Number.NaN)
      assert.deepEqual(sorted, versions)
    })

  it('treats versions that differ in case, zeros or build metadata as equal', () => {
    assert.equal(compareVersions('1.0-RC+1', '1.0.0.0-rc+2'), 0)
    assert.equal(compareVersions('1.0', 'latest'), undefined)
  })
})

describe('NuGet version ranges', () => {
  const ranges: [written: string, normalised: string][] = [
    ['1.0', '[1.0.0, )'],
    ['1.2.3-beta.2.4.55.X+900', '[1.2.3-beta.2.4.55.X, )'],
    ['(1.0,)', '(1.0.0, )'],
    ['[1.0]', '[1.0.0, 1.0.0]'],
    ['(,1.0]', '(, 1.0.0]'],
    ['(,1.0)', '(, 1.0.0)'],
    ['[1.0,2.0]', '[1.0.0, 2.0.0]'],
    ['[1.0.0, 2.0.0)', '[1.0.0, 2.0.0)'],
    ['[1.0.0, ]', '[1.0.0, )'],
    ['', '(, )'],
  ]
  for (const [written, normalised] of ranges)
    it(`${JSON.stringify(written)} is written ${normalised}`, () => assert.equal(normalRange(written), normalised))

  for (const text of ['(1.0)', '[1.0', '1.0]', '[2.0,1.0]', '[]', '1,', ',', '[1.0,2.0,3.0]', 'a', '[[1.0]]'])
    it(`${text} is no range`, () => assert.equal(normalRange(text), undefined))
})

describe('nuspecs', () => {
  const draft = { id: 'Any', version: '1.0.0' }
  const fieldsOf = (more: string): PackageEntry => parseNuspec(Buffer.from(nuspecOf({ ...draft, more }))).entry

  it('ignores dependencies outside of groups when there are groups, as the client does', () => {
    const { dependencyGroups } = fieldsOf(
      '<dependencies><dependency id="A" version="1"/><group><dependency id="B"/></group></dependencies>',
    )
    assert.deepEqual(dependencyGroups, [{ dependencies: [{ id: 'B', range: '(, )' }] }])
  })

  it('ignores URLs that are none', () => {
    const fields = fieldsOf('<projectUrl>javascript:alert(1)</projectUrl><iconUrl>https://example.test/i.png</iconUrl>')
    assert.equal(fields.projectUrl, undefined)
    assert.equal(fields.iconUrl, 'https://example.test/i.png')
  })

  const licences: [metadata: string, licence: string][] = [
    ['<license type="expression">MIT OR Apache-2.0</license>', 'MIT OR Apache-2.0'],
    ['<licenseUrl>https://licenses.example.org/GPL-3.0-only</licenseUrl>', 'GPL-3.0-only'],
    ['<licenseUrl>https://example.test/LICENSE</licenseUrl>', 'https://example.test/LICENSE'],
    ['<license type="file">LICENSE</license><licenseUrl>https://aka.ms/deprecateLicenseUrl</licenseUrl>', ''],
    ['', ''],
  ]
  for (const [metadata, licence] of licences)
    it(`tells rules the licence ${JSON.stringify(licence)} for ${metadata || 'none'}`, () =>
      assert.equal(licenceOf(JSON.stringify(fieldsOf(metadata))), licence))

  const kinds: [version: string, range: string, kind: string][] = [
    ['1.0.0', '[1.0.0, )', 'stable'],
    ['1.0.0-beta', '[1.0.0, )', 'prerelease'],
    ['1.0.0-beta.1', '[1.0.0, )', 'prerelease2'],
    ['1.0.0+5', '[1.0.0, )', 'stable2'],
    ['1.0.0', '[1.0.0-beta.1, )', 'stable2'],
  ]
  for (const [version, range, kind] of kinds)
    it(`${version} with a dependency on ${range} is ${kind}`, () =>
      assert.equal(kindOf({ version, dependencyGroups: [{ dependencies: [{ id: 'A', range }] }] }), kind))
})

describe('filters of version 2', () => {
  const entry = {
    id: 'Any.Package',
    version: '1.10.0',
    listed: true,
    tags: ['one', 'two'],
    packageTypes: [],
    dependencyGroups: [],
  }
  const version: FeedVersion = {
    key: '1.10.0',
    entry,
    size: 5,
    isLatest: true,
    isAbsoluteLatest: false,
    publishedAt: '2026-01-02T03:04:05.000Z',
  }
  const rows: [filter: string, matches: boolean, id?: string][] = [
    ['IsLatestVersion', true],
    ['IsAbsoluteLatestVersion', false],
    ["tolower(Id) eq 'any.package'", true, 'any.package'],
    ["(tolower(Id) eq 'any.package') and IsLatestVersion", true, 'any.package'],
    ["Id eq 'any.package' and NormalizedVersion eq '1.10.0'", true, 'any.package'],
    ["Id eq 'other' or IsLatestVersion", true],
    ["Id ne 'other'", true],
    ["not (Id eq 'other')", true],
    ["(Id ne null) and substringof('pack',tolower(Id))", true],
    ["(Tags ne null) and substringof(' two ',tolower(Tags))", true],
    ["substringof('three',Tags) eq true", false],
    ["startswith(Id,'any') and endswith(Id,'age')", true],
    ["NormalizedVersion ge '1.9.0' and NormalizedVersion le '1.11.0'", true],
    ["NormalizedVersion lt '1.9.0'", false],
    ["'1.9' lt Version", true],
    ["Version eq '1.10.0.0'", true],
    ["Version gt '1.10.0-beta'", true],
    ["Published gt datetime'2026-01-01T00:00:00'", true],
    ["Published lt datetime'2026-01-01T00:00:00'", false],
    ['PackageSize ge 5L', true],
    ['Summary eq null', true],
    ["Title eq 'it''s'", false],
  ]
  for (const [filter, matches, id] of rows)
    it(filter, () => {
      const parsed = parseFilter(filter)
      assert.equal(parsed.matches(version), matches)
      assert.equal(parsed.id, id)
    })

  for (const text of [
    'Other eq 1',
    "Id eq 'x",
    'Id eq',
    '(Id',
    "concat(Id,'x')",
    'Id; x',
    '('.repeat(3000),
    `not ${'('.repeat(60)}`,
  ])
    it(`refuses ${text.slice(0, 20)}`, () => assert.throws(() => parseFilter(text), { kind: 'invalid' }))
})
