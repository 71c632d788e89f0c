/** The readers of Helm, with valid inputs for the fuzzer. */

import { gunzipSync, gzipSync } from 'node:zlib'
import { readChart } from '../../../formats/helm/archive.js'
import { parseChartYaml } from '../../../formats/helm/metadata.js'
import { parseProvenance } from '../../../formats/helm/provenance.js'
import { AT, listing, SUM, summed } from '../../fuzz/format-targets.js'
import { type FuzzTarget, ofBytes } from '../../fuzz/target.js'
import { chart, chartYaml, provenance } from '../../support/chart.js'
import { bytesOf } from '../../support/go-module.js'

const CHART = {
  name: 'leaf',
  version: '1.0.0',
  more: 'keywords: [a]\nannotations: {a: "b"}\nmaintainers:\n- name: A\ndependencies:\n- name: moss\n  version: ^1\n',
}

export function readers(): FuzzTarget[] {
  const listed = {
    name: 'leaf',
    version: '1.0.0',
    created: AT,
    digest: SUM,
    urls: ['leaf-1.0.0.tgz'],
    keywords: ['a'],
    dependencies: [{ name: 'moss', version: '1' }],
  }
  return [
    ofBytes(
      'charts',
      (input) => readChart(bytesOf(gzipSync(summed(input)))),
      gunzipSync(chart({ name: 'leaf', version: '1.0.0' })),
    ),
    ofBytes('Chart.yaml', (input) => parseChartYaml(input), chartYaml(CHART)),
    ofBytes(
      'the provenance of charts',
      parseProvenance,
      provenance({ name: 'leaf', version: '1.0.0' }, Buffer.alloc(0)),
    ),
    listing('helm', 'leaf', [
      { entries: { leaf: [listed] } },
      `apiVersion: v1\nentries:\n  leaf:\n  - name: leaf\n    version: 1.0.0\n    created: "${AT}"\n    urls:\n    - leaf-1.0.0.tgz\n`,
    ]),
  ]
}
