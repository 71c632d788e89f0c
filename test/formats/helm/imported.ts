/** The files that another registry offers in the tests of imports. */
import { chart, provenance } from '../../support/chart.js'
import type { ImportCases } from '../kit-parts/imports.js'

export const sail = { name: 'sail', version: '1.0.0' }
const rebuilt = () => chart(sail, [{ name: 'sail/other', content: 'other' }])

export const imports: ImportCases = {
  files: () => [
    { path: 'sail-1.0.0.tgz.prov', bytes: provenance(sail, chart(sail)) },
    { path: 'sail-1.0.0.tgz', bytes: chart(sail) },
  ],
  replaced: () => ({ 'sail-1.0.0.tgz': rebuilt(), 'sail-1.0.0.tgz.prov': provenance(sail, rebuilt()) }),
  generated: /index/,
}
