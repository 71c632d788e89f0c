/** The files that another registry offers in the tests of imports. */
import { debOf, uploadOf } from '../../support/debian-package.js'
import type { ImportCases } from '../kit-parts/imports.js'

export const imports: ImportCases = {
  files: () => [
    ...['old', 'new'].map((suite) => ({
      path: 'pool/l/leaf_1.0_amd64.deb',
      bytes: debOf({ package: 'leaf' }),
      fields: { suite, component: 'extra' },
    })),
    ...[...uploadOf('root')].map(([name, bytes]) => ({ path: `pool/r/${name}`, bytes, fields: { suite: 'old' } })),
    { path: 'flat_1.0_amd64.deb', bytes: debOf({ package: 'flat' }), fields: { suite: '' } },
  ],
  replaced: () => ({ 'pool/l/leaf_1.0_amd64.deb': debOf({ package: 'leaf', more: 'Section: other\n' }) }),
  listing: 'tested apart',
  generated: /Release|Packages|Sources|^key|by-hash/,
}
