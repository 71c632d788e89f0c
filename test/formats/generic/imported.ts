/** The files that another registry offers in the tests of imports. */
import type { ImportCases } from '../kit-parts/imports.js'

export const imports: ImportCases = {
  files: () => [{ path: 'docs/a b.txt', bytes: 'text', properties: { 'build name': 'nightly' }, deprecated: 'Old' }],
  replaced: () => ({ 'docs/a b.txt': 'other' }),
}
