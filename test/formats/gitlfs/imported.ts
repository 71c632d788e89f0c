/** The files that another registry offers in the tests of imports. */
import { storePath } from '../../support/lfs-object.js'
import type { ImportCases } from '../kit-parts/imports.js'

export const imports: ImportCases = {
  files: () => [{ path: storePath('moss'), bytes: 'moss' }],
}
