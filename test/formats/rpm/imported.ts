/** The files that another registry offers in the tests of imports. */
import { gzipSync } from 'node:zlib'
import { rpmPackage } from '../../support/rpm-package.js'
import type { ImportCases } from '../kit-parts/imports.js'

export const imports: ImportCases = {
  files: () => [
    { path: 'el9/leaf-1.0-1.noarch.rpm', bytes: rpmPackage({ name: 'leaf' }) },
    { path: 'repodata/0a1b-comps.xml.gz', bytes: gzipSync('<comps></comps>') },
    { path: 'repodata/repomd.xml', bytes: 'index' },
  ],
  replaced: () => ({ 'el9/leaf-1.0-1.noarch.rpm': rpmPackage({ name: 'leaf', summary: 'other' }) }),
  generated: /repodata/,
}
