/** Control files in packages: some that dpkg-deb built, in each kind of compression, and broken ones. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import type { DebControl } from '../../../formats/debian/control.js'
import { DebReader } from '../../../formats/debian/deb.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type ArDraft, ar, controlOf, debOf, debWith, membersOf } from '../../support/debian-package.js'
import { tar } from '../../support/tar-writer.js'

/** Built by `dpkg-deb --build` of dpkg 1.21. */
const BUILT = {
  xz: [
    'ITxhcmNoPgpkZWJpYW4tYmluYXJ5ICAgMCAgICAgICAgICAgMCAgICAgMCAgICAgMTAwNjQ0ICA0ICAgICAgICAgYAoyLjAKY29udHJvbC50YXIueHogIDAg',
    'ICAgICAgICAgIDAgICAgIDAgICAgIDEwMDY0NCAgMzMyICAgICAgIGAK/Td6WFoAAATm1rRGBMCJAoBQIQEWAAAAAAAAADjfxuTgJ/8BAV0AFwu8HH0BlcAd',
    'Sj55Fb94+k2ePc5M6nMbu0dOjn0Gi9X/vyaEOIV1g0aBLJruq20gUkgZ9hT2JlPCr3XVukNcpT8yTdpL0SO9hVoBOH/KUkHn22bojVI0YnADkVUK1hNEprvd',
    '9i7vqdBfrUjhiuMFTNiD2OUjIsffEuAtTWz52y68lcdXORSSby5jBM4zELaP6ha/z42U0kHnF77T6Es2jW86pOYergsVDe0aV9kQBdAnj48+mfMTqq7In2+z',
    'M8XpMROcRNnidf4ax+eHpLNGcRlajWcu1daxn2gO3zJJ4sdb2nT7wZA9hsRfjqZRdwfHMWzPH2TNfIVE9ocfqG/MIAAAAAAAUf2f9kUjD7wAAaUCgFAAAGuf',
    'oXGxxGf7AgAAAAAEWVpkYXRhLnRhci54eiAgICAgMCAgICAgICAgICAgMCAgICAgMCAgICAgMTAwNjQ0ICAxNTYgICAgICAgYAr9N3pYWgAABObWtEYEwFyA',
    'UCEBFgAAAAAAAAAAbakTWuAn/wBUXQAXC7wcfQGVwB1KPnkVv3j6TZ49zkzqcxu7R06OfQaL1f+/JoQ4hXWDRoEsy8H30DPlpkOYeotbpHwJXSJCWRAF63nD',
    'B8hCowJt5wN/i36v33K3Xg8A5TdBksnRlRoAAXiAUAAAAEHkz16xxGf7AgAAAAAEWVo=',
  ],
  zstd: [
    'ITxhcmNoPgpkZWJpYW4tYmluYXJ5ICAgMCAgICAgICAgICAgMCAgICAgMCAgICAgMTAwNjQ0ICA0ICAgICAgICAgYAoyLjAKY29udHJvbC50YXIuenN0IDAg',
    'ICAgICAgICAgIDAgICAgIDAgICAgIDEwMDY0NCAgMjQzICAgICAgIGAKKLUv/WQAJy0HAAJNKSBgh+oAin6RIxvBtpkWo+R0FEqWVkoH7EdmggNiEBAgZCc2',
    'kJ1hZ6gP8uqYHqRnUca9pqzNM4geRi8FpgEXRWBoL+x4yHzFHjgBH/tRN+jgSAswgC5UeTvG7xgTnNZY1epnzfLFORSS5QmLFJWoco9Fb4PT/vgIO1DVDDcW',
    'F+RqpqQkyaayCEQi2/N3bxlQ/nueqs4fH5k0lZRQ7ObupqTY3U0DChcA9wLw4CMQs+10XZvQxUWtyh8gqAVADm6tn3CvkD1fGuwVgAMT0gAFQ+EACD8A6WDF',
    'zwewAoBj5TI+gSHzagn4CmRhdGEudGFyLnpzdCAgICAwICAgICAgICAgICAwICAgICAwICAgICAxMDA2NDQgIDc5ICAgICAgICBgCii1L/1kACcNAgBUAi4v',
    'ADAwMDA3NTUwMDAAMDA3NjUyACA1AHVzdGFyICAAcm9vdAAKALQG8DAUDoDwA5AOVvx8ACsAOFYu4xMYAkRyBQsK',
  ],
}
const TEXT = `Package: fixture
Version: 1:2.0~rc1-3
Architecture: all
Maintainer: A <a@example.test>
Description: made by dpkg-deb
 with a long description
 .
 in two paragraphs
`

describe('the reader of Debian packages', () => {
  for (const [compression, lines] of Object.entries(BUILT))
    it(`reads what dpkg-deb builds with ${compression}, in chunks of any size`, async () => {
      const deb = Buffer.from(lines.join(''), 'base64')
      for (const size of [1, 7, 61, deb.length]) {
        const { control, bytes } = await read(deb, size)
        assert.deepEqual(control, { package: 'fixture', version: '1:2.0~rc1-3', architecture: 'all', text: TEXT })
        assert.ok(bytes.equals(deb))
      }
    })

  const good = controlOf({ package: 'good' })
  const files = tar([{ name: './control', content: good }])
  const [binary, control, data] = membersOf(gzipSync(files))
  const accepted: [what: string, deb: Buffer][] = [
    ['an uncompressed control.tar', ar([binary, { name: 'control.tar', content: files }, data])],
    ['names with a slash, as of GNU ar', ar([binary, control, data].map((one) => ({ ...one, name: `${one.name}/` })))],
    ['a signature behind the data', ar([binary, control, data, { name: '_gpgorigin', content: Buffer.from('x') }])],
    ['line ends of Windows', debWith([{ name: './control', content: good.replaceAll('\n', '\r\n') }])],
    ['empty lines around the fields', debWith([{ name: 'control', content: `\n\n${good}\n\n` }])],
    [
      'fields that belong to the index, which are left out',
      debOf({ package: 'good', more: 'Filename: /etc/passwd\nsha256: 00\nSize: 1\n' }),
    ],
  ]
  for (const [what, deb] of accepted)
    it(`accepts ${what}`, async () => assert.equal((await read(deb)).control.text, good))

  it('keeps a description in Latin-1', async () => {
    const content = Buffer.from(good.replace('a package', 'für'), 'latin1')
    assert.match((await read(debWith([{ name: './control', content }]))).control.text, /^Description: für$/m)
  })

  const withControl = (content: string) => debWith([{ name: './control', content }])
  const second: ArDraft = { ...control, name: 'control.tar' }
  const refused: [what: string, deb: Buffer, sentence: RegExp][] = [
    ['an empty file', Buffer.alloc(0), /ends too early/],
    ['another archive', gzipSync('x'), /does not begin like/],
    ['a package without data', ar([binary, control]), /no data\.tar/],
    ['a package without control.tar', ar([binary, data]), /does not belong there/],
    ['two control.tar', ar([binary, control, second, data]), /does not belong there/],
    ['two data.tar', ar([binary, control, data, data]), /does not belong there/],
    ['another format', ar([{ ...binary, content: Buffer.from('0.93\n') }, control, data]), /format 2\.0/],
    ['a member that says it is longer', ar([binary, control, { ...data, size: '999999' }]), /ends too early/],
    ['a member that says it is shorter', ar([binary, { ...control, size: '20' }, data]), /header|size is wrong/],
    ['a member with a negative size', ar([binary, { ...control, size: '-1' }, data]), /header is broken/],
    ['a truncated package', debOf({ package: 'good' }).subarray(0, -9), /ends too early/],
    ['a broken control.tar.gz', ar([binary, { ...control, content: control.content.subarray(9) }, data]), /gzip/],
    ['a broken control.tar.xz', ar([binary, { name: 'control.tar.xz', content: files }, data]), /xz/],
    ['a broken control.tar.zst', ar([binary, { name: 'control.tar.zst', content: files }, data]), /zstd/],
    ['two control files', debWith([1, 2].map(() => ({ name: './control', content: good }))), /more than one control/],
    ['a control file that is a link', debWith([{ name: './control', type: '2', target: 'x' }]), /is a link/],
    ['no control file', debWith([{ name: './md5sums', content: good }]), /no control file/],
    ['a bomb', debWith([{ name: './control', content: Buffer.alloc(50 * 1024 ** 2) }]), /more than/],
    ['a second paragraph', withControl(`${good}\nPackage: other\n`), /more than one paragraph/],
    ['an empty line in a field', withControl(`${good} \n x\n`), /empty line in a field/],
    ['a field twice', withControl(`${good}package: other\n`), /a field twice/],
    ['a line end that only some readers know', withControl(`${good}X: a\rFilename: b\n`), /control characters/],
    ['a NUL', withControl(`${good}X: \0\n`), /control characters/],
    ['a line that is no field', withControl(`${good}no field\n`), /no field/],
    ['a version that leads elsewhere', debOf({ package: 'good', version: '1/../../x' }), /not the version/],
    ['a name that leads elsewhere', debOf({ package: '../x' }), /not the name/],
    ['an architecture that leads elsewhere', debOf({ package: 'good', architecture: 'a/b' }), /an architecture/],
    ['no version', withControl(good.replace(/^Version.*\n/m, '')), /not the version/],
  ]
  for (const [what, deb, sentence] of refused)
    it(`refuses ${what}`, () =>
      assert.rejects(read(deb), (error) => {
        assert.ok(error instanceof RegistryError && error.kind === 'invalid', String(error))
        assert.match(error.message, sentence)
        return true
      }))
})

async function read(deb: Buffer, size = deb.length || 1): Promise<{ control: DebControl; bytes: Buffer }> {
  const reader = new DebReader(chunks(deb, size))
  try {
    return { control: await reader.begin(), bytes: await collect(reader.content()) }
  } finally {
    await reader.close()
  }
}

/** Each chunk is overwritten when the next one is asked for, as a server does. */
async function* chunks(bytes: Buffer, size: number): AsyncGenerator<Uint8Array, void, undefined> {
  const buffer = Buffer.alloc(size)
  for (let at = 0; at < bytes.length; at += size) {
    yield buffer.subarray(0, bytes.copy(buffer, 0, at, at + size))
    buffer.fill(0xff)
  }
}
