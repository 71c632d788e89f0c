import { type Row, shown, type Table } from '../../bad-inputs/rows.js'
import { apkOf, apkStreams, cutTgz } from '../../support/apk-package.js'
import { tgz } from '../../support/tar-writer.js'

const own = apkOf({ name: 'any' })
const [signature, control, data] = apkStreams({ name: 'any' })
const sent = (what: string, make: () => Buffer, folder = 'edge/main'): Row => ({
  what,
  send: () => ({ method: 'PUT', path: `/repository/bad-alpine/${folder}`, body: make() }),
})
const withLine = (line: string): Row => sent(`the line ${shown(line)}`, () => apkOf({ name: 'any', lines: [line] }))

export const alpineRows: Table = {
  sentence: (body) => (JSON.parse(body) as { detail: string }).detail,
  rows: () => [
    sent('nothing', () => Buffer.alloc(0)),
    sent('a package of apk mkpkg', () => Buffer.from('ADBd')),
    sent('I16 a package without its last byte', () => own.subarray(0, -1)),
    sent('I16 a package without its data', () => Buffer.concat([signature, control])),
    sent('I16 the data of another package', () => Buffer.concat([control, apkStreams({ name: 'other' })[2]])),
    sent('I12 a fourth gzip stream', () => Buffer.concat([own, data])),
    sent('a thousand signatures', () => Buffer.concat([...Array<Buffer>(1000).fill(signature), control, data])),
    sent('an archive in one stream', () =>
      tgz([{ name: '.PKGINFO', content: 'pkgname = any\npkgver = 1\n' }, { name: 'a' }]),
    ),
    sent('I06 two .PKGINFO', () => Buffer.concat([cutTgz([{ name: '.PKGINFO' }, { name: '.PKGINFO' }]), data])),
    ...[
      'pkgname = ../a',
      'pkgname = -a',
      'pkgver = 1.0-beta',
      'pkgver = 1/2',
      'arch = ../x',
      'arch = ',
      'datahash = ',
    ].map(withLine),
    // Each of these would keep apk or apko from reading the whole index, or from recording the package.
    ...[
      'size = big',
      'builddate = 2026-01-01',
      'url = a\rP:b',
      `pkgdesc = ${'x'.repeat(2000)}`,
      `depend = ${'a '.repeat(70_000)}`,
    ].map(withLine),
    ...['edge/main/aarch64/a.apk', 'edge/main/noarch', 'a%20b', 'edge/x86_64/APKINDEX.tar.gz', 'a/b/c/d/e/f/g'].map(
      (folder) => sent(`the address ${folder}`, () => own, folder),
    ),
  ],
  index: '/repository/bad-alpine/keys.txt',
}
