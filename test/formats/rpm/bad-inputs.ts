import { type Row, shown, type Table } from '../../bad-inputs/rows.js'
import { assembled, rpmHeader, rpmPackage, type TagDraft, words } from '../../support/rpm-package.js'

const own = rpmPackage({ name: 'any' })
const sent = (what: string, make: () => Buffer): Row => ({
  what,
  send: () => ({ method: 'POST', path: '/repository/bad-rpm/upload', body: make() }),
})

/** A main header whose index says what the store does not hold. */
const header = (tags: number, bytes: number, ...entries: number[][]): Buffer =>
  Buffer.concat([
    Buffer.from('8eade80100000000', 'hex'),
    words(tags, bytes),
    ...entries.map((entry) => words(...entry)),
  ])
const withTags = (...tags: TagDraft[]): Buffer => rpmPackage({ name: 'any', tags })

const headers: [what: string, make: () => Buffer][] = [
  ['I16 half a package', () => own.subarray(0, own.length / 2)],
  ['I16 a package without its last byte', () => own.subarray(0, -1)],
  ['I12 a package with rubbish behind it', () => Buffer.concat([own, Buffer.from('rubbish')])],
  [
    'I16 a payload with other bytes',
    () => Buffer.from(own.toString('latin1').replace(/payload$/, 'pay1oad'), 'latin1'),
  ],
  ['nothing', () => Buffer.alloc(0)],
  ['a text', () => Buffer.from('no package '.repeat(100))],
  ['I17 2^31 tags', () => assembled(header(2 ** 31, 16))],
  ['I17 a header of 4 GiB', () => assembled(header(1, 2 ** 32 - 1, [1000, 6, 0, 1]))],
  ['I17 a negative offset', () => assembled(Buffer.concat([header(1, 4, [1000, 6, -4, 1]), Buffer.from('any\0')]))],
  ['I17 2^31 values', () => assembled(Buffer.concat([header(1, 4, [1000, 6, 0, 2 ** 31]), Buffer.from('any\0')]))],
  ['I17 a text without an end', () => assembled(Buffer.concat([header(1, 3, [1000, 6, 0, 1]), Buffer.from('any')]))],
  ['I17 a text in the place of a number', () => withTags([1003, ['1']])],
  ['I06 two names', () => withTags([1000, ['other']])],
  [
    'no version',
    () =>
      assembled(
        rpmHeader([
          [1000, ['any']],
          [1022, ['noarch']],
        ]),
      ),
  ],
  ['a file in a folder that is not there', () => withTags([1117, ['a']], [1118, ['/usr/']], [1116, [7]])],
  ['a file without a folder', () => withTags([1117, ['a', 'b']], [1118, ['/usr/']], [1116, [0]])],
  [
    'I01 paths of a gigabyte in a short header',
    () => {
      const files = Array.from({ length: 20_000 }, () => 'a')
      return withTags([1117, files], [1118, [`/${'d'.repeat(50_000)}/`]], [1116, files.map(() => 0)])
    },
  ],
]
const names = ['', '..', 'a/b', '-a', 'a b', 'a;b', '$(id)', '`id`', 'раypal', 'x'.repeat(201), 'x'.repeat(60_000)]
const versions = ['', '1-2', '1/2', '../1', '1 0', '1\n', '१']

export const rpmRows: Table = {
  sentence: (body) => (JSON.parse(body) as { detail: string }).detail,
  rows: () => [
    ...headers.map(([what, make]) => sent(what, make)),
    ...names.map((name) => sent(`K14 the name ${shown(name)}`, () => rpmPackage({ name }))),
    ...versions.map((version) => sent(`K10 the version ${shown(version)}`, () => rpmPackage({ name: 'any', version }))),
    sent('an architecture with a slash', () => rpmPackage({ name: 'any', arch: '../x' })),
  ],
  index: '/repository/bad-rpm/repodata/repomd.xml',
}
