import { gunzipSync } from 'node:zlib'
import { type Made, type Row, type Sent, shown, type Table, tarballs } from '../../bad-inputs/rows.js'
import { conanRecipe, manifestOf } from '../../support/conan-package.js'
import { xz, zstd } from '../../support/packing.js'
import { type Entry, tar, tgz } from '../../support/tar-writer.js'

const recipe = conanRecipe('any/1.0/_/_')
const [conanfile] = recipe.files
const content = conanfile?.bytes ?? Buffer.alloc(0)
const putting = (file: string, body: string | Uint8Array, headers: Record<string, string> = {}): Sent => ({
  method: 'PUT',
  path: `/repository/bad-conan${recipe.path}/files/${file}`,
  body,
  headers,
})

/** Links may lead out of a package, and nothing in its archive is read, so that two entries may have one name. */
const HARMLESS = /I04 a link|I06/
const files: [Entry] = [{ name: 'lib/liba.a', content: 'x' }]
const archives: Row[] = tarballs('lib', files, 500_001)
  .filter(([what]) => !HARMLESS.test(what))
  .map(([what, bytes]) => ({ what, send: () => putting('conan_sources.tgz', bytes()) }))

const whole = tar(files)
const repacked: Row[] = Object.entries({ txz: xz, tzst: zstd }).flatMap(([suffix, pack]) => {
  const made: Made[] = [
    ...tarballs('lib', files, 1)
      .filter(([what]) => /^I04 (?:an entry|a name)|^I05 (?:a |GNU)/.test(what))
      .map(([what, bytes]): Made => [what, () => pack(gunzipSync(bytes()))]),
    ['I12 rubbish behind', () => Buffer.concat([pack(whole), Buffer.from('rubbish!')])],
    ['I12 a second archive behind', () => Buffer.concat([pack(whole), pack(whole)])],
    ['I16 half of it', () => pack(whole).subarray(0, 1000)],
    ['another compression', () => tgz(files)],
    ['nothing', () => Buffer.alloc(0)],
  ]
  return made.map(([what, bytes]) => ({
    what: `${what}, as .${suffix}`,
    send: () => putting(`conan_sources.${suffix}`, bytes()),
  }))
})

const manifest = manifestOf({ 'conanfile.py': content }).bytes.toString()
const sum = '0'.repeat(32)
const manifests: [what: string, text: string | Uint8Array][] = [
  ['nothing', ''],
  ['no time', manifest.replace(/^\d+/, '')],
  ['no files', '1700000000\n'],
  ['a line without a sum', `${manifest}a.txt\n`],
  ['K16 another file outside of the package', `${manifest}../x: ${sum}\n`],
  ['K16 an absolute path', `${manifest}/etc/passwd: ${sum}\n`],
  ['K16 a SHA-256', `${manifest}a.txt: ${sum}${sum}\n`],
  ['a file twice', `${manifest}conanfile.py: ${sum}\n`],
  ['the sum of another conanfile.py', `1700000000\nconanfile.py: ${sum}\n`],
  ['text that is not UTF-8', Buffer.concat([Buffer.from(manifest), Buffer.from([0xff])])],
  ['forty megabytes', `${manifest}${`x: ${sum}\n`.repeat(1_200_000)}`],
]

const references = [
  'a%20b/1.0/_/_',
  '-a/1.0/_/_',
  'a/1..%2f2/_/_',
  'a/1.0/_/stable',
  `${'a'.repeat(102)}/1.0/_/_`,
  '%D0%B0/1.0/_/_',
]

export const conanRows: Table = {
  sentence: (body) => body,
  rows: () => [
    ...archives,
    ...repacked,
    { what: 'I01 zeros, as .tzst', send: () => putting('conan_sources.tzst', zstd(Buffer.alloc(50 * 1024 * 1024))) },
    {
      what: 'I04 an entry that is unpacked through a link',
      send: () => putting('conan_sources.tgz', tgz([{ name: 'a', type: '2', target: '/etc' }, { name: 'A/passwd' }])),
    },
    ...manifests.map(([what, text]) => ({
      what: `a manifest with ${what}`,
      send: () => putting('conanmanifest.txt', text),
    })),
    { what: 'a manifest before the files', send: () => putting('conanmanifest.txt', manifest) },
    { what: 'a wrong checksum', send: () => putting('conanfile.py', 'x', { 'x-checksum-sha1': '0'.repeat(40) }) },
    { what: 'a checksum that is none', send: () => putting('conanfile.py', 'x', { 'x-checksum-sha1': 'z' }) },
    ...references.map((reference) => ({
      what: `K06 the reference ${shown(reference)}`,
      send: (): Sent => ({
        method: 'PUT',
        path: `/repository/bad-conan/v2/conans/${reference}/revisions/0/files/conanfile.py`,
        body: content,
      }),
      statuses: [400, 404, 405],
    })),
  ],
  queries: ['/repository/bad-conan/v2/conans/search?q=*'],
}
