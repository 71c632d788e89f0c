import { type Row, shown, type Table, zips } from '../../bad-inputs/rows.js'
import { composerZip } from '../../support/composer-package.js'
import { zip } from '../../support/zip-writer.js'

const manifest = { name: 'composer.json', content: '{"name":"acme/any"}' }
const any = (more: object = {}): Buffer => composerZip({ name: 'acme/any', ...more })
const row = (what: string, body: () => Buffer, path = '?version=1.0.0'): Row => ({
  what,
  send: () => ({ method: 'PUT', path: `/repository/bad-composer/${path}`, body: body() }),
})

const FIELDS = [
  { name: 'any' },
  { name: '../any' },
  { name: 'Acme/Any' },
  { version: '2.0.0' },
  { require: { 'acme/log': 'latest' } },
  { require: ['acme/log'] },
  { autoload: 'src' },
  { bin: [{}] },
]

export const composerRows: Table = {
  sentence: (body) => JSON.parse(body).warning,
  rows: () => [
    ...zips('', [manifest]).map(([what, bytes]) => row(what, bytes)),
    row('a folder with composer.json beside a file', () =>
      zip([{ ...manifest, name: 'a/composer.json' }, { name: 'b' }]),
    ),
    row('a composer.json that is cut', () => zip([{ ...manifest, content: '{"name"' }])),
    row('a composer.json of a megabyte', () => any({ description: 'x'.repeat(1_000_000) })),
    ...FIELDS.map((fields) => row(`the field ${shown(JSON.stringify(fields))}`, () => any(fields))),
    ...[
      '',
      '?version=latest',
      '?version=dev-a%23b',
      '?version=dev-a&reference=../b',
      'packages/upload/acme/other/1.0',
    ].map((path) => row(`the address /${path}`, any, path)),
  ],
  queries: ['/repository/bad-composer/search.json?q=*'],
}
