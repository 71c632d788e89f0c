/** The files that another registry offers in the tests of imports. */
import { collectionTgz } from '../../support/ansible-package.js'
import type { ImportCases } from '../kit-parts/imports.js'

export const imports: ImportCases = {
  files: () => [{ path: 'collections/acme/moss/acme-moss-1.0.0.tar.gz', bytes: collectionTgz('acme.moss', '1.0.0') }],
}
