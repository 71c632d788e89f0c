/** The sample package of npm, and how each route is asked for it. */
import { publishDocument } from '../../support/npm-package.js'
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [
    put(`/${name}`, JSON.stringify(publishDocument({ name, version: '1.0.0' })), {
      'content-type': 'application/json',
    }),
  ],
  file: (name) => `/${name}/-/${name}-1.0.0.tgz`,
  label: (name) => `${name} 1.0.0`,
}

export const routes: RouteFacts = {
  parameters: (name) => ({
    package: name,
    version: '1.0.0',
    file: `${name}-1.0.0.tgz`,
    rev: '1',
    tag: 'latest',
    user: 'reader',
    token: 'no-such-token',
    spec: `${name}@1.0.0`,
    registry: 'repository/elsewhere',
    scope: 'scope',
    team: 'team',
  }),
  traits: {
    'GET /-/v1/search': { need: 'list' },
    'GET /-/ping': { need: 'list', empty: 'it names no package' },
    'GET /-/whoami': { need: 'listing user' },
    'GET /-/npm/v1/user': { need: 'user' },
    'GET /-/npm/v1/tokens': { need: 'user' },
    'GET /-/user/:user/package': { need: 'user', empty: 'users can list only their own packages' },
    // This is refused to everybody, because accounts are changed elsewhere.
    'POST /-/npm/v1/user': { need: 'read' },
    'POST /-/npm/v1/tokens': { need: 'user' },
    'DELETE /-/user/token/:token': { need: 'user' },
    'DELETE /-/npm/v1/tokens/token/:token': { need: 'user' },
    'POST /-/npm/v1/security/advisories/bulk': { need: 'read' },
    'POST /-/npm/v1/security/audits/quick': { need: 'read' },
    'POST /-/npm/v1/security/audits': { need: 'read' },
    'DELETE /-/package/:package/dist-tags/:tag': { need: 'write' },
    'DELETE /-/team/:scope/:team/package': { need: 'write' },
    'POST /-/npm/v1/oidc/token/exchange/package/:package*': { open: 'makes a job known by its token' },
    'POST /-/v1/login': { open: 'begins a log-in, which somebody must approve in the console' },
    'GET /-/npm/v1/login/done': { open: 'makes somebody known by the secret of an approved log-in' },
    'PUT /-/user/:user': { open: 'makes somebody known by a password' },
    'PUT /-/user/:user/-rev/:rev': { open: 'makes somebody known by a password' },
    'GET /-/npm/v1/attestations/:spec*': { empty: 'the sample has no attestations' },
    'GET /-/stage': { empty: 'it is refused to everybody' },
    'GET /-/package/:package/trust': { empty: 'it is refused to everybody' },
  },
  amendments: (name) => [put(`/-/package/${name}/dist-tags/stable`, '"1.0.0"', { 'content-type': 'application/json' })],
}
