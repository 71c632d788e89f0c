import { createHash } from 'node:crypto'
import { gzipSync } from 'node:zlib'
import { type Row, type Sent, shown, type Table, tarballs } from '../../bad-inputs/rows.js'
import { type GemDraft, gemOf, gemspecOf, membersOf } from '../../support/gem.js'
import { type Entry, tar, tgz } from '../../support/tar-writer.js'

const pushing = (body: Uint8Array): Sent => ({
  method: 'POST',
  path: '/repository/bad-rubygems/api/v1/gems',
  body,
})

const any = (name: string): GemDraft => ({ name, version: '1.0.0' })
const data = tgz([{ name: 'lib/any.rb', content: '' }])
const withSpec = (gemspec: string): Buffer => tar(membersOf(gemspec, data))
const members = membersOf(gemspecOf(any('any')), data)
const [metadata, files, checksums] = members

/** The rows about manifests and about what is outside of the archive's folder concern formats that have both. */
const inside: Row[] = tarballs('lib', [{ name: 'lib/any.rb', content: '' }], 200_000)
  .filter(([what]) => !/manifest|I16 half/.test(what))
  .map(([what, archive]) => ({
    what: `${what}, among its files`,
    send: (name) => pushing(tar(membersOf(gemspecOf(any(name)), archive()))),
  }))

const outside: [string, () => Buffer][] = [
  ['I01 a specification of 100 MiB of spaces', () => withSpec(' '.repeat(100 * 1024 * 1024))],
  ['I04 an entry ../x', () => tar([...members, { name: '../x', content: 'x' }])],
  [
    'I04 a link in place of its files',
    () => tar([metadata, { name: 'data.tar.gz', type: '2', target: '/etc/passwd' }]),
  ],
  ['I06 two specifications', () => tar([metadata, metadata, files, checksums])],
  ['I06 another file beside them', () => tar([...members, { name: 'metadata', content: 'x' }])],
  ['I12 rubbish behind', () => Buffer.concat([gemOf(any('any')), Buffer.from('rubbish')])],
  ['I16 half of it', () => gemOf(any('any')).subarray(0, 700)],
  ['I17 no specification', () => tar([files, checksums])],
  ['I17 no files', () => tar([metadata, checksums])],
  ['wrong checksums', () => tar([metadata, { ...files, content: tgz([]) }, checksums])],
  ['files that are no archive', () => tar(membersOf(gemspecOf(any('any')), Buffer.from('<html>')))],
  ['no gem', () => Buffer.from('<html>maintenance</html>')],
  ['nothing', () => Buffer.alloc(0)],
]

const spec = gemspecOf(any('any'))
const bombs = Array.from({ length: 9 }, (_, i) => `b${i + 1}: &b${i + 1} [${`*b${i},`.repeat(9)}]`).join('\n')
const specs: Record<string, string> = {
  'K01 an alias bomb': `${spec}b0: &b0 x\n${bombs}\nauthors: *b9\n`,
  'K04 an object of another class': spec.replace('metadata: {}', 'metadata: !ruby/object:Gem::Installer\n  i: x'),
  'K04 a symbol of code': spec.replace('metadata: {}', 'metadata: !ruby/hash:ActionDispatch::Routing\n  a: b'),
  'K04 a function': spec.replace('metadata: {}', "metadata: !!js/function 'function () {}'"),
  'K07 a name that is an object': spec.replace('name: any', 'name:\n  __proto__: x'),
  'no specification': '--- {}\n',
  'a list': '--- []\n',
  'an open bracket 100,000 times': `--- ${'['.repeat(100_000)}`,
  'lists in lists, 100,000 of them': `--- ${'- '.repeat(100_000)}`,
  'a hundred thousand values': `${spec}x: [${'a,'.repeat(100_000)}]\n`,
  'another operator': spec.replace('">="', '"=>"'),
  'a dependency without a name': spec.replace(
    'dependencies:',
    'dependencies:\n- !ruby/object:Gem::Dependency\n  type: :runtime',
  ),
}

const versions = ['1.0.0-rc1', '1..0', 'v1', '1.0 0', '../1', 'x'.repeat(300), '']
const names = ['..', 'a/b', 'a b', '-a', '123', 'раypal', 'x'.repeat(300), "'a\u200bb'", 'moss-1-java']

export const rubygemsRows: Table = {
  sentence: (body) => body,
  rows: () => [
    ...inside,
    ...outside.map(([what, gem]): Row => ({ what, send: () => pushing(gem()) })),
    ...Object.entries(specs).map(([what, text]): Row => ({ what, send: () => pushing(withSpec(text)) })),
    {
      what: 'a specification that is not UTF-8',
      send: () => {
        const content = gzipSync(Buffer.from([0x2d, 0xff, 0xfe]))
        const sums = `SHA256:\n  metadata.gz: ${createHash('sha256').update(content).digest('hex')}\n`
        const own: Entry[] = [{ ...metadata, content }, files, { ...checksums, content: gzipSync(sums) }]
        return pushing(tar(own))
      },
    },
    ...versions.map(
      (version): Row => ({
        what: `K10 the version ${shown(version)}`,
        send: (name) => pushing(gemOf({ name, version })),
      }),
    ),
    ...names.map((name): Row => ({ what: `O07 the name ${shown(name)}`, send: () => pushing(gemOf(any(name))) })),
    {
      what: 'a platform with a slash',
      send: (name) => pushing(gemOf({ ...any(name), platform: 'a/b' })),
    },
  ],
  index: '/repository/bad-rubygems/versions',
  queries: ['/repository/bad-rubygems/info/*'],
  race: {
    send: (name, summary) => {
      const file = gemOf({ name, version: '1.0.0', summary })
      return { sent: pushing(file), file }
    },
    page: (name) => `/repository/bad-rubygems/info/${name}`,
  },
}
