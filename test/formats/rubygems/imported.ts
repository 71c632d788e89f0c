/** The files that another registry offers in the tests of imports. */
import { gemOf } from '../../support/gem.js'
import type { ImportCases } from '../kit-parts/imports.js'

export const imports: ImportCases = {
  files: () => [
    { path: 'gems/leaf-1.0.gem', bytes: gemOf({ name: 'leaf', version: '1.0' }) },
    { path: 'gems/leaf-1.1.gem', bytes: gemOf({ name: 'leaf', version: '1.1' }), yanked: '' },
    { path: 'specs.4.8.gz', bytes: 'index' },
  ],
  replaced: () => ({
    'gems/leaf-1.0.gem': gemOf({ name: 'leaf', version: '1.0' }, [{ name: 'leaf/other', content: 'other' }]),
  }),
  generated: /specs|^versions|^names/,
}
