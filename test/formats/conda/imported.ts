/** The files that another registry offers in the tests of imports. */
import { condaOf } from '../../support/conda-package.js'
import type { ImportCases } from '../kit-parts/imports.js'

export const imports: ImportCases = {
  files: () => [{ path: 'noarch/moss-1.0.0-0.conda', bytes: condaOf({ name: 'moss' }).bytes }],
}
