/** The sample package of Hugging Face, and how each route is asked for it. */
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [put(`/acme/${name}/resolve/main/file.txt`, `a ${name}`)],
  file: (name) => `/acme/${name}/resolve/main/file.txt`,
  prefix: 'acme/',
  label: (name) => `acme/${name} COMMIT`,
}

export const routes: RouteFacts = {
  parameters: (name) => ({
    kind: 'models',
    id: `acme/${name}`,
    name: `acme/${name}`,
    owner: 'acme',
    revision: 'main',
    folder: 'main',
    file: 'main/file.txt',
    sha256: '0'.repeat(64),
    stored: `blobs/${'0'.repeat(64)}`,
  }),
  traits: {
    'GET /api/:kind': { need: 'list' },
    'GET /api/whoami-v2': { need: 'listing user' },
    'POST /api/validate-yaml': { open: 'clients send no token with it, and it reads nothing that is stored' },
    'GET /api/organizations/:owner/overview': { need: 'list', empty: 'only an upstream describes an organization' },
    'GET /api/:kind/:id/auth-check/write': { need: 'write' },
    'POST /api/:kind/:id/paths-info/:revision*': { need: 'read' },
    'DELETE /api/repos/delete': {
      open: 'the handler asks when the body has named the model',
      body: (name) => `{"organization":"acme","name":"${name}"}`,
    },
    'POST /api/repos/create': {
      open: 'the handler asks when the body has named the model',
      body: (name) => `{"organization":"acme","name":"${name}"}`,
    },
    'GET /:name/-/:stored*': { empty: 'no model has a blob with this hash' },
    'GET /api/:kind/:id/xet-write-token/:revision*': { empty: 'it is refused to everybody' },
  },
}
