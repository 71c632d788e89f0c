/** File names, versions and Ruby's Marshal format, compared with what RubyGems 3.3 says about them. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { marshal, type RubyValue } from '../../../formats/rubygems/marshal.js'
import { checkFileName, type GemId, nameInFile } from '../../../formats/rubygems/name.js'
import { compareVersions } from '../../../formats/rubygems/version.js'

describe('file names of gems', () => {
  const names: Record<string, string> = {
    'moss-1.0.0.gem': 'moss',
    'moss-1.0.0.rc1-java.gemspec.rz': 'moss',
    'net-http-2-1.0.gem': 'net-http-2',
    'moss-2-stem-0.1.gem': 'moss-2-stem',
    'moss-1.0-universal-darwin-20.gem': 'moss',
    'moss-1.0-x86-mswin32-60.gem': 'moss',
    'moss-1.0-x86_64-linux-musl.gem': 'moss',
    'a-1.2-3.4.gem': 'a-1.2',
    'moss.gem': '',
    '1.0.gem': '',
    '-1.0.gem': '',
    '..-1.0.gem': '',
    '1-1.0.gem': '1',
    '--1.gem': '-',
    'rbx-0.5-universal-rubinius-1.2.gem': 'rbx',
  }
  for (const [file, name] of Object.entries(names))
    it(`${file} belongs to ${name === '' ? 'no gem' : name}`, () => assert.equal(nameInFile(file), name))

  it('a gem whose file would be taken for that of another gem is refused', () => {
    const gem = (name: string, version: string, platform = 'ruby'): GemId => ({ name, version, platform })
    checkFileName(gem('moss', '1.0', 'java'))
    assert.throws(() => checkFileName(gem('moss-1-java', '1.0')), /means moss 1-java-1\.0/)
    assert.throws(() => checkFileName(gem('moss', '1.0', 'x-1')), /would be called moss-1\.0-x-1\.gem/)
  })
})

describe('versions of gems', () => {
  /** As Gem::Version sorts them; versions in one group are equal. */
  const ORDER = [
    ['0.9'],
    ['1.0.a', '1.a', '1.0.0.0.a', '1.0.0.a.0'],
    ['1.a.0.1'],
    ['1.a.1'],
    ['1.0.b1', '1.0b1'],
    ['1.0.0.pre.2'],
    ['1.0.0.pre.10'],
    ['1.0.0.rc1'],
    ['1.0.0.rc1.1'],
    ['1.0', '1.0.0', '1', '1.0-java'],
    ['1.0.1', '1.0.1.0'],
    ['1.9'],
    ['1.10'],
    ['2.0.0.a1'],
    ['2.0.0.b'],
    ['2.0.0'],
    ['10'],
    ['20230101120000123456789'],
  ]
  it('have the order of Gem::Version', () => {
    const all = ORDER.flatMap((group, place) => group.map((version) => ({ version, place })))
    for (const a of all)
      for (const b of all)
        assert.equal(compareVersions(a.version, b.version), Math.sign(a.place - b.place), `${a.version} ${b.version}`)
    assert.equal(compareVersions('1.0', 'v1'), undefined)
  })
})

describe("Ruby's Marshal format", () => {
  const dumps: [value: RubyValue, hex: string][] = [
    [
      [null, true, false, 0, 1, 122, 123, 255, 256, 65536, 2 ** 30 - 1],
      '04085b1030544669006906697f69017b6901ff6902000169030000016904ffffff3f',
    ],
    ['é'.repeat(70), `04084922018c${'c3a9'.repeat(70)}063a064554`],
    [{ hash: [[1, [[]]]] }, '04087b0669065b065b00'],
    [{ class: 'Gem::Version', dump: ['1.0'] }, '0408553a1147656d3a3a56657273696f6e5b06492208312e30063a064554'],
  ]
  it('is written as Ruby writes it', () => {
    for (const [value, hex] of dumps) assert.equal(marshal(value).toString('hex'), hex)
  })
})
