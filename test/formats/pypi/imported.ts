/** The files that another registry offers in the tests of imports. */
import { metadataOf, sdist, wheel } from '../../support/python-package.js'
import type { ImportCases } from '../kit-parts/imports.js'

export const python = { name: 'left', version: '1.0' }
/** Its metadata names another package. */
const oddWheel = () =>
  wheel({ name: 'odd', version: '1.0' }, { metadata: metadataOf({ name: 'other', version: '1.0' }) })

export const imports: ImportCases = {
  files: () => [
    { path: `packages/${wheel(python).file}`, bytes: wheel(python).bytes, yanked: 'Broken', properties: { a: 'b' } },
    { path: sdist(python).file, bytes: sdist(python).bytes, yanked: 'Broken' },
    { path: oddWheel().file, bytes: oddWheel().bytes },
  ],
  replaced: () => ({
    [`packages/${wheel(python).file}`]: wheel({ ...python, summary: 'other' }).bytes,
    [sdist(python).file]: sdist({ ...python, summary: 'other' }).bytes,
  }),
  marked: () => [oddWheel().file],
}
