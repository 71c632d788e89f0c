/** The sample package of Terraform, and how each route is asked for it. */
import { PLATFORM, providerPath, providerZip } from '../../support/terraform.js'
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [put(providerPath(`acme/${name}`), providerZip(`acme/${name}`))],
  file: (name) => providerPath(`acme/${name}`),
  prefix: 'acme/',
  label: (name) => `acme/${name} 1.0.0`,
}

export const routes: RouteFacts = {
  parameters: (flower) => {
    const [name, [os = '', arch = '']] = [`acme/${flower}`, PLATFORM.split('_')]
    const path = providerPath(name).slice(1)
    const file = path.slice(path.lastIndexOf('/') + 1)
    return {
      name,
      module: `${name}/aws`,
      version: '1.0.0',
      os,
      arch,
      sums: 'SHA256SUMS',
      host: 'any.example',
      path,
      file,
    }
  },
  traits: {
    'GET /.well-known/terraform.json': {
      need: 'list',
      open: 'says where the services of this host are',
      empty: 'it has only addresses',
    },
    'GET /_terraform/v1/:kind/:namespace/:rest*': { open: 'redirects by the address alone' },
    'GET /v1/modules/:module/versions': { empty: 'the sample is a provider' },
    'GET /v1/modules/:module/:version/download': { empty: 'the sample is a provider' },
    'GET /v1/modules/:module/:version/download/:file': { empty: 'the sample is a provider' },
  },
}
