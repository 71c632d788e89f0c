/** The files that another registry offers in the tests of imports. */
import { moduleTgz } from '../../support/terraform.js'
import type { ImportCases } from '../kit-parts/imports.js'

export const imports: ImportCases = {
  files: () => [{ path: 'acme/net/aws/1.0.0.tar.gz', bytes: moduleTgz() }],
}
