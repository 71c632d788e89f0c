/** Uploads that an Ansible repository must refuse. */
import { type Row, type Sent, shown, type Table, tarballs } from '../../bad-inputs/rows.js'
import { collectionEntries, collectionTgz, publishRequest } from '../../support/ansible-package.js'
import { tgz } from '../../support/tar-writer.js'

const REPOSITORY = '/repository/bad-ansible'
const any = (info: object = {}): Buffer => collectionTgz('acme.any', '1.0.0', info)
const sent = (...form: Parameters<typeof publishRequest>): Sent => {
  const request = publishRequest(...form)
  return { ...request, path: REPOSITORY + request.path }
}
const row = (what: string, archive: () => Buffer): Row => ({ what, send: () => sent(archive()) })

const FIELDS = [
  { name: '../any' },
  { name: 'a-b' },
  { name: 'a.b' },
  { namespace: 'Acme' },
  { namespace: null },
  { version: '1.0' },
  { version: '1.0.0-01' },
  { version: '1.0.0/x' },
  { dependencies: ['acme.log'] },
  { dependencies: { log: '*' } },
  { dependencies: { 'a.b': 1 } },
  { dependencies: { 'a.b': '^1' } },
]

export const ansibleRows: Table = {
  sentence: (body) => JSON.parse(body).errors[0].detail,
  rows: () => {
    const own = collectionEntries('acme.any', '1.0.0')
    const [manifest, ...others] = own
    return [
      ...tarballs('.', own, 200_001).map(([what, archive]) => row(what, archive)),
      ...FIELDS.map((info) => row(`the field ${shown(JSON.stringify(info))}`, () => any(info))),
      row('no MANIFEST.json', () => tgz(others)),
      row('no FILES.json', () => tgz([manifest])),
      row('another FILES.json', () => tgz([manifest, { name: 'FILES.json', content: '{}' }])),
      row('a second MANIFEST.json in another spelling', () => tgz([...own, { ...manifest, name: './MANIFEST.json' }])),
      row('a MANIFEST.json that is cut', () => tgz([{ ...manifest, content: '{"a"' }, ...others])),
      row('a MANIFEST.json of a megabyte', () => any({ description: 'x'.repeat(1_000_000) })),
      { what: 'a wrong checksum', send: () => sent(any(), { sum: '0'.repeat(64) }) },
      { what: 'damaged base64', send: () => sent(any(), { content: 'H4sI!!!!' }) },
      { what: 'no form', send: () => ({ ...sent(any()), headers: {}, body: any() }) },
    ]
  },
  race: {
    send(name, content) {
      const file = collectionTgz(`acme.${name}`, '1.0.0', { description: content })
      return { sent: sent(file), file }
    },
    page: (name) => `${REPOSITORY}/api/v3/collections/acme/${name}/versions/1.0.0/`,
  },
}
