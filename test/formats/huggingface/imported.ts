/** The files that another registry offers in the tests of imports. */
import type { ImportCases } from '../kit-parts/imports.js'

export const imports: ImportCases = {
  files: () => [{ path: 'acme/moss/resolve/main/config.json', bytes: '{}' }],
}
