/** The sample collection, and how each route is asked for it. */
import { collectionTgz, publishRequest } from '../../support/ansible-collection.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [publishRequest(collectionTgz(`acme.${name}`, '1.0.0'))],
  file: (name) => `/acme.${name}/acme-${name}-1.0.0.tar.gz`,
  prefix: 'acme.',
  label: (name) => `acme.${name} 1.0.0`,
}

export const routes: RouteFacts = {
  parameters: (name) => ({ namespace: 'acme', name, version: '1.0.0', task: `acme.${name}-1.0.0` }),
  traits: {
    'GET /api/': { need: 'list', empty: 'it names only the versions of the API' },
    'GET /api': { need: 'list', empty: 'it names only the versions of the API' },
    'POST /api/v3/artifacts/collections/': {
      open: 'the handler asks when the archive has named the collection',
      takesSample: true,
    },
  },
}
