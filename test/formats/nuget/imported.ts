/** The files that another registry offers in the tests of imports. */
import { packageOf } from '../../support/nuget-package.js'
import type { ImportCases } from '../kit-parts/imports.js'

export const imports: ImportCases = {
  files: () => [{ path: 'Left.1.0.0.nupkg', bytes: packageOf({ id: 'Left', version: '1.0.0' }), yanked: '' }],
  replaced: () => ({ 'Left.1.0.0.nupkg': packageOf({ id: 'Left', version: '1.0.0', description: 'other' }) }),
  // No search shows a package whose versions are all unlisted, and nothing lists symbols.
  listing: { options: ['names=Matrix.User'], files: /\.nupkg$/ },
}
