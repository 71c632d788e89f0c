/** The sample package of Composer, and how each route is asked for it. */
import { composerZip } from '../../support/composer-package.js'
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [put('/', composerZip({ name: `acme/${name}`, version: '1.0.0' }))],
  file: (name) => `/acme/${name}/1.0.0/acme-${name}-1.0.0.zip`,
  prefix: 'acme/',
  label: (name) => `acme/${name} 1.0.0`,
}

export const routes: RouteFacts = {
  parameters: (name) => ({
    vendor: 'acme',
    name,
    version: '1.0.0',
    document: `${name}.json`,
    file: `acme-${name}-1.0.0.zip`,
    archive: 'any.zip',
  }),
  traits: {
    'GET /packages.json': { need: 'list', empty: 'it has only addresses' },
    'GET /list.json': { need: 'list' },
    'GET /search.json': { need: 'list' },
    'GET /providers.json': { need: 'list', empty: 'only upstreams name providers' },
    'POST /security-advisories': { need: 'list' },
    'POST /malware': { need: 'list' },
    'PUT /': { open: 'the handler asks when the archive has named the package', takesSample: true },
    'PUT /:archive*': { open: 'the handler asks when the archive has named the package', takesSample: true },
  },
}
