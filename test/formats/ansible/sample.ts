/** The sample collection, and how each route is asked for it. */
import { collectionTgz, publishRequest } from '../../support/ansible-package.js'
import type { RouteFacts, RouteTraits } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

const FOR_ANY_CLIENT: RouteTraits = {
  need: 'see',
  open: 'a publish needs it, even if its token may not read',
  empty: 'it tells nothing about packages',
}

export const sample: SamplePackage = {
  publish: (name) => [publishRequest(collectionTgz(`acme.${name}`, '1.0.0'))],
  file: (name) => `/acme.${name}/acme-${name}-1.0.0.tar.gz`,
  prefix: 'acme.',
  label: (name) => `acme.${name} 1.0.0`,
}

export const routes: RouteFacts = {
  parameters: (name) => ({ namespace: 'acme', name, version: '1.0.0', task: '1767225600000' }),
  traits: {
    'GET /api/': FOR_ANY_CLIENT,
    'GET /api': FOR_ANY_CLIENT,
    'GET /api/v3/imports/collections/:task/': FOR_ANY_CLIENT,
    'POST /api/v3/artifacts/collections/': {
      open: 'the handler asks when the archive has named the collection',
      takesSample: true,
    },
  },
}
