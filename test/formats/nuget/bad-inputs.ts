import { type Row, type Sent, shown, type Table, zips } from '../../bad-inputs/rows.js'
import { nuspecOf, type PackageDraft, PUSH_TYPE, packageOf, pushForm } from '../../support/nuget-package.js'

const any: PackageDraft = { id: 'any', version: '1.0.0' }
const NUSPEC = nuspecOf(any)
const METADATA = /<metadata.*<\/metadata>/s.exec(NUSPEC)?.[0] ?? ''

const sending = (body: Uint8Array, type = PUSH_TYPE): Sent => ({
  method: 'PUT',
  path: '/repository/bad-nuget/v3/publish/',
  body,
  headers: { 'content-type': type },
})
const pushingPackage = (bytes: Uint8Array): Sent => sending(pushForm(bytes))
const described = (what: string, more: string, dependencies?: Record<string, string>): Row => ({
  what,
  send: (id) => pushingPackage(packageOf({ ...any, id, more, ...(dependencies && { dependencies }) })),
})

const archives: Row[] = zips('', [{ name: 'any.nuspec', content: NUSPEC }]).map(([what, bytes]) => ({
  what,
  send: () => pushingPackage(bytes()),
}))

/** Each is about a valid package in all other respects. */
const documents: [what: string, nuspec: string | Buffer][] = [
  ['J01 a document type', NUSPEC.replace('<package ', '<!DOCTYPE package><package ')],
  [
    'J02 a billion laughs',
    NUSPEC.replace('<package ', '<!DOCTYPE package [<!ENTITY a "a"><!ENTITY b "&a;&a;">]><package ').replace(
      'About',
      '&b;',
    ),
  ],
  ['J04 an entity that is not defined', NUSPEC.replace('About', '&other;')],
  [
    'J05 ten thousand elements in each other',
    NUSPEC.replace('About any', `${'<a>'.repeat(10_000)}${'</a>'.repeat(10_000)}`),
  ],
  ['J06 an element without its end', NUSPEC.replace('</authors>', '')],
  ['J06 two roots', `${NUSPEC}${NUSPEC.slice(NUSPEC.indexOf('<package'))}`],
  ['J06 a control character', NUSPEC.replace('About', '\u0001')],
  ['J07 bytes that are not UTF-8', Buffer.from(NUSPEC.replace('About', '\u00e9'), 'latin1')],
  ['J07 UTF-7', NUSPEC.replace('utf-8', 'utf-7')],
  ['another root', NUSPEC.replaceAll('package', 'parcel')],
  ['no metadata', NUSPEC.replace(METADATA, '')],
  ['two metadata', NUSPEC.replace(METADATA, METADATA + METADATA)],
  ['two ids', NUSPEC.replace('<id>any</id>', '<id>any</id><id>other</id>')],
  ['nothing', ''],
]

const versions = [
  '1.0.0.0.0',
  'v1.0.0',
  '1.0.0-',
  '1.0.0-a..b',
  '1.0.0-01',
  '1.0.0+',
  '2147483648.0',
  '-1.0',
  '1.x',
  '',
]
const ids = ['..', 'a/b', 'a b', 'a..b', '-a', 'a.', 'раypal', 'a\u200bb', 'x'.repeat(101), 'x'.repeat(100_000), '']

export const nugetRows: Table = {
  sentence: (body) => (JSON.parse(body) as { detail: string }).detail,
  rows: () => [
    ...archives,
    { what: 'I01 a gigabyte of zeros', send: () => pushingPackage(bomb()) },
    {
      what: 'I06 two nuspecs',
      send: () => pushingPackage(packageOf(any, [{ name: 'other.nuspec', content: NUSPEC }])),
    },
    {
      what: 'I10 two files that differ in case',
      send: () => pushingPackage(packageOf(any, [{ name: 'CONTENT/hello.txt' }])),
    },
    {
      what: 'a nuspec in a folder only',
      send: () => pushingPackage(packageOf({ ...any, id: 'folder/any' }, [], NUSPEC)),
    },
    ...documents.map(([what, nuspec]) => ({
      what: `a nuspec with ${what}`,
      send: () => pushingPackage(packageOf(any, [], nuspec)),
    })),
    ...versions.map((version) => ({
      what: `K10 the version ${shown(version)}`,
      send: (id: string) => pushingPackage(packageOf({ id, version })),
    })),
    ...ids.map((id) => ({
      what: `O07 the id ${shown(id)}`,
      send: () => pushingPackage(packageOf(any, [], nuspecOf({ ...any, id }))),
    })),
    described('a dependency on a range that is none', '', { other: '[1.0,' }),
    described('a dependency on a range without versions', '', { other: '(2.0,1.0)' }),
    described('a dependency on a name that is none', '', { '../x': '1.0' }),
    described('a readme that is not there', '<readme>README.md</readme>'),
    described('an icon outside of the package', '<icon>../../icon.png</icon>'),
    described('texts of a mebibyte', `<releaseNotes>${'x'.repeat(900_000)}</releaseNotes>`),
    { what: 'no form', send: () => sending(packageOf(any), 'application/octet-stream') },
    { what: 'a form without an end', send: () => sending(pushForm(packageOf(any)).subarray(0, -9)) },
    { what: 'a form without a package', send: () => sending(Buffer.alloc(0)) },
  ],
  queries: [
    '/repository/bad-nuget/v3/search?q=*&prerelease=true',
    '/repository/bad-nuget/v3/autocomplete?id=*',
    "/repository/bad-nuget/v2/Search()?searchTerm='*'",
  ],
  race: {
    send: (name, description) => {
      const file = packageOf({ id: name, version: '1.0.0', description })
      return { sent: pushingPackage(file), file }
    },
    page: (name) => `/repository/bad-nuget/v3/package/${name}/1.0.0/${name}.1.0.0.nupkg`,
  },
}

/** An archive that says it would unpack to a gigabyte. */
function bomb(): Buffer {
  const patch = (at: number) => (header: Buffer) => header.writeUInt32LE(1024 ** 3, at)
  return packageOf(any, [{ name: 'zeros', content: '', patchLocal: patch(22), patchDirectory: patch(24) }])
}
