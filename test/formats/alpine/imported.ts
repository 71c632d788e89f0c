/** The files that another registry offers in the tests of imports. */
import { apkOf } from '../../support/apk-package.js'
import type { ImportCases } from '../kit-parts/imports.js'

export const imports: ImportCases = {
  files: () => [{ path: 'edge/main/x86_64/moss-1.0-r0.apk', bytes: apkOf({ name: 'moss' }) }],
  // Nothing lists the folders.
  listing: { options: ['folders=v3.22/main'] },
  generated: /INDEX|^empty-index|\.pub$|^key/,
}
