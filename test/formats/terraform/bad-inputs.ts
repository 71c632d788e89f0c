import { type Row, shown, type Table, tarballs, zips } from '../../bad-inputs/rows.js'
import { tgz } from '../../support/tar-writer.js'
import { moduleTgz, providerPath, providerZip } from '../../support/terraform.js'

const [PROVIDER, MODULE] = [providerPath('a/b'), '/a/b/c/1.0.0.tar.gz']
const PATHS = ['/a/b/c/1.0.tgz', '/a/b/c/01.0.0.tgz', '/a/b/1.0.0.tgz', '/a/b/c/1.0.0.json', '/a/b/1.0.0/b_SHA256SUMS']

function row(what: string, path: string, bytes: () => Buffer): Row {
  return { what, send: () => ({ method: 'PUT', path: `/repository/bad-terraform${path}`, body: bytes() }) }
}

export const terraformRows: Table = {
  sentence: (body) => (JSON.parse(body) as { detail?: string }).detail,
  rows: () => [
    ...zips('', [{ name: 'terraform-provider-b', content: 'b' }]).map(([what, bytes]) =>
      row(`${what}, as a provider`, PROVIDER, bytes),
    ),
    ...tarballs('b', [{ name: 'b/main.tf' }], 20_001).map(([what, bytes]) =>
      row(`${what}, as a module`, MODULE, bytes),
    ),
    row('the program of another provider', PROVIDER, () => providerZip('a/other')),
    row('a file name with another version', PROVIDER.replace('1.0.0', '2.0.0'), () => providerZip('a/b')),
    row('a protocol that is no version', `${PROVIDER}?protocols=new`, () => providerZip('a/b')),
    row('a module without configuration', MODULE, () => tgz([{ name: 'README.md' }])),
    row('a folder that would change the address', MODULE, () => moduleTgz('', 'a?b')),
    ...PATHS.map((path) => row(`the path ${shown(path)}`, path, moduleTgz)),
  ],
}
