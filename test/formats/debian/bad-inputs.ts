import { gzipSync } from 'node:zlib'
import { type Row, type Sent, shown, type Table, tarballs } from '../../bad-inputs/rows.js'
import { type ArDraft, ar, controlOf, debOf, debWith, membersOf, uploadOf } from '../../support/debian-package.js'
import { type Entry, tar } from '../../support/tar-writer.js'

const any = { package: 'any' }
const control: Entry = { name: './control', content: controlOf(any) }
const putting = (body: Uint8Array, path = 'pool/stable/main/upload'): Sent => ({
  method: 'PUT',
  path: `/repository/bad-debian/${path}`,
  body,
})
const uploaded = (what: string, deb: () => Buffer): Row => ({ what, send: () => putting(deb()) })

const archives = tarballs('.', [control], 10_001).map(([what, bytes]) =>
  uploaded(`a control.tar.gz, ${what}`, () => ar(membersOf(bytes()))),
)

const members = membersOf(gzipSync(tar([control])))
const [binary, packed, data] = members
const broken: [what: string, members: ArDraft[]][] = [
  ['I06 two control.tar', [binary, packed, { ...packed, name: 'control.tar' }, data]],
  ['I17 a size beyond the end', [binary, packed, { ...data, size: '9999999999' }]],
  ['I17 a size that is too small', [binary, { ...packed, size: '7' }, data]],
  ['I17 a negative size', [binary, { ...packed, size: '-8' }, data]],
  ['I17 a control.tar of a gigabyte', [binary, { ...packed, size: '1073741824' }, data]],
  ['I01 fifty megabytes in a control.tar.zst', [binary, { name: 'control.tar.zst', content: zeros() }, data]],
  ['no data', [binary, packed]],
]

const lines: [what: string, more: string][] = [
  ['a second paragraph', '\nPackage: other\nFilename: x\n'],
  ['a carriage return in a line', 'X-Text: a\rFilename: x\n'],
  ['NUL', 'X-Text: a\0b\n'],
  ['a field twice', 'package: other\n'],
  ['two megabytes', `X-Text: ${'x'.repeat(2_000_000)}\n`],
]
const names = ['', '..', '../x', 'a/b', 'a;id', '$(id)', '`id`', 'a b', 'раypal', 'x'.repeat(129)]
const versions = ['', 'latest', '1.0/../2', '1;id', '1 0', '1:', '-1', `1.${'0.'.repeat(200)}0`]

/** A .changes file without the files that it names. */
const changes = [...uploadOf('any')].at(-1) ?? ['', Buffer.alloc(0)]

export const debianRows: Table = {
  sentence: (body) => (JSON.parse(body) as { detail: string }).detail,
  rows: () => [
    ...archives,
    ...broken.map(([what, drafts]) => uploaded(what, () => ar(drafts))),
    ...lines.map(([what, more]) => uploaded(`a control file with ${what}`, () => debOf({ ...any, more }))),
    ...names.map((name) => uploaded(`K14 the name ${shown(name)}`, () => debOf({ package: name }))),
    ...versions.map((version) => uploaded(`K10 the version ${shown(version)}`, () => debOf({ ...any, version }))),
    uploaded('an architecture that leads elsewhere', () => debOf({ ...any, architecture: '../x' })),
    uploaded('no control file', () => debWith([{ name: './md5sums' }])),
    { what: 'a suite with a dot in front', send: () => putting(debOf(any), 'pool/.x/main/upload') },
    { what: 'a suite with a line end', send: () => putting(debOf(any), 'x.deb;deb.distribution=a%0aSuite:x') },
    { what: 'a suite with a space', send: () => putting(debOf(any), 'x.deb;deb.distribution=a%20b') },
    { what: 'a .changes file without its files', send: () => putting(changes[1], `incoming/${changes[0]}`) },
    { what: 'a .changes file that is none', send: () => putting(Buffer.from('x'), 'incoming/any_1.0_amd64.changes') },
  ],
  index: '/repository/bad-debian/dists/stable/InRelease',
}

/** A zstd frame of blocks that repeat one byte (RFC 8878, section 3.1.1.2). */
function zeros(): Buffer {
  const block = Buffer.alloc(4)
  block.writeUIntLE(((128 * 1024) << 3) | 2, 0, 3)
  const last = Buffer.from([3, 0, 0, 0])
  return Buffer.concat([Buffer.from('28b52ffd0038', 'hex'), ...Array.from({ length: 400 }, () => block), last])
}
