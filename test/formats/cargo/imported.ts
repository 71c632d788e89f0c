/** The files that another registry offers in the tests of imports. */
import { crateOf } from '../../support/crate.js'
import type { ImportCases } from '../kit-parts/imports.js'

export const line = { name: 'leaf', vers: '1.0.0', features: {}, features2: { fast: ['dep:alias'] } }
export const dependency = {
  name: 'alias',
  package: 'real',
  req: '^2',
  optional: true,
  registry: 'https://index.example/',
}

export const imports: ImportCases = {
  files: () => [
    {
      path: 'leaf-1.0.0.crate',
      bytes: crateOf({ name: 'leaf', vers: '1.0.0' }),
      entry: JSON.stringify({ ...line, deps: [dependency] }),
      yanked: '',
    },
  ],
  replaced: () => ({
    'leaf-1.0.0.crate': crateOf({ name: 'leaf', vers: '1.0.0' }, [{ name: 'leaf-1.0.0/other', content: '' }]),
  }),
}
