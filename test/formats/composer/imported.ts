/** The files that another registry offers in the tests of imports. */
import { composerZip } from '../../support/composer-package.js'
import type { ImportCases } from '../kit-parts/imports.js'

export const imports: ImportCases = {
  files: () => [{ path: 'moss.zip', bytes: composerZip({ name: 'acme/moss' }), fields: { version: '1.0.0' } }],
}
