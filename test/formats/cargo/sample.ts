/** The sample package of Cargo, and how each route is asked for it. */
import { publishBody } from '../../support/crate.js'
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [put('/api/v1/crates/new', publishBody({ name, vers: '1.0.0' }))],
  file: (name) => `/${name}/${name}-1.0.0.crate`,
  label: (name) => `${name} 1.0.0`,
}

export const routes: RouteFacts = {
  parameters: (crate) => ({ crate, version: '1.0.0', first: crate.slice(0, 2), second: crate.slice(2, 4) }),
  traits: {
    'DELETE /api/v1/crates/:crate/:version/yank': { need: 'write' },
    'DELETE /api/v1/crates/:crate/owners': { need: 'write' },
    'GET /api/v1/me': { need: 'user' },
    'GET /config.json': { need: 'list', empty: 'it names no package' },
    'GET /api/v1/crates': { need: 'list' },
    'PUT /api/v1/crates/new': { open: 'the handler asks when the body has named the crate', takesSample: true },
    'GET /1/:crate': { empty: 'no sample has a name of this length' },
    'GET /2/:crate': { empty: 'no sample has a name of this length' },
    'GET /3/:first/:crate': { empty: 'no sample has a name of this length' },
  },
  amendments: (name) => [{ method: 'DELETE', path: `/api/v1/crates/${name}/1.0.0/yank` }],
}
