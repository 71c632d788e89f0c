/** The sample package of Helm, and how each route is asked for it. */
import { chart, provenance } from '../../support/chart.js'
import { post } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'
import { digestOf } from '../oci/sample.js'

const UPLOAD = '0b7f6c1e-1111-4111-8111-111111111111'

export const sample: SamplePackage = {
  publish: (name) => [post('/api/charts', chart({ name, version: '1.0.0' }))],
  file: (name) => `/${name}/${name}-1.0.0.tgz`,
  label: (name) => `${name} 1.0.0`,
}

export const routes: RouteFacts = {
  parameters: (name) => ({
    name,
    version: '1.0.0',
    file: `${name}-1.0.0.tgz`,
    digest: digestOf(chart({ name, version: '1.0.0' })),
    reference: '1.0.0',
    id: UPLOAD,
  }),
  emptyReply: (name) => JSON.stringify({ name, tags: [] }),
  // Blobs are recorded before their manifest.
  notViews: /\/blobs\//,
  traits: {
    'GET /api/charts': { need: 'list' },
    // A chart without versions still has a list of tags.
    'GET /v2/:name*/tags/list': { shows: '"1.0.0"' },
    'POST /api/charts': { open: 'the handler asks when the archive has named the chart', takesSample: true },
    'POST /api/prov': {
      open: 'the handler asks when the file has named the chart',
      body: (name) => provenance({ name, version: '1.0.0' }, Buffer.alloc(0)),
    },
  },
}
