import type { Row, Table } from '../../bad-inputs/rows.js'
import { condaOf, condaZip } from '../../support/conda-package.js'
import { tar } from '../../support/tar-writer.js'
import { zip } from '../../support/zip-writer.js'

const index = { name: 'info/index.json', content: '{"name":"any","version":"1.0.0","build":"0"}' }
const withFields = (fields: Record<string, unknown>) => () => condaOf({ name: 'any', index: fields }).bytes

const packages: Record<string, () => Buffer> = {
  nothing: () => Buffer.alloc(0),
  'I16 half of it': () => condaOf({ name: 'any' }).bytes.subarray(0, 3000),
  'I17 another zip archive': () => zip([index]),
  'I17 no index.json': () => condaZip('any', tar([{ name: 'info/about.json', content: '{}' }])),
  'I06 index.json twice': () => condaZip('any', tar([index, index])),
  'I01 a long index.json': withFields({ more: ' '.repeat(100_000) }),
  'another name inside': withFields({ name: 'other' }),
  'K10 a version that conda cannot read': withFields({ version: '1..0' }),
  'dependencies that are no list': withFields({ depends: 'moss' }),
  'a build number that is a text': withFields({ build_number: 'one' }),
}

export const condaRows: Table = {
  sentence: (body) => (JSON.parse(body) as { detail: string }).detail,
  rows: () => [
    ...Object.entries(packages).map(([what, body]) => putting(what, 'noarch/any-1.0.0-0.conda', body)),
    putting('a zip archive as .tar.bz2', 'noarch/any-1.0.0-0.tar.bz2', withFields({})),
    putting('a name without a version', 'any.conda', withFields({})),
    putting('a platform that is a path', 'any-1.0.0-0.conda', withFields({ subdir: '../x' })),
  ],
}

function putting(what: string, path: string, body: () => Buffer): Row {
  return { what, send: () => ({ method: 'PUT', path: `/repository/bad-conda/${path}`, body: body() }) }
}
