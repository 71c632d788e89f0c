/** The sample package of RubyGems, and how each route is asked for it. */
import { gemOf } from '../../support/gem.js'
import { post } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [post('/api/v1/gems', gemOf({ name, version: '1.0.0' }))],
  file: (name) => `/${name}/${name}-1.0.0.gem`,
  label: (name) => `${name} 1.0.0`,
}

export const routes: RouteFacts = {
  parameters: (gem) => ({ gem, file: `${gem}-1.0.0.gem`, spec: `${gem}-1.0.0.gemspec.rz`, document: `${gem}.json` }),
  traits: {
    'GET /': { need: 'list', empty: 'it names no gem' },
    'POST /api/v1/api_key': { need: 'account', open: 'makes somebody known by a password' },
    'DELETE /api/v1/gems/:gem/owners': { need: 'write' },
    'DELETE /api/v1/gems/yank': {
      open: 'the handler asks when the body has named the gem',
      body: (name) => `gem_name=${name}&version=1.0.0`,
    },
    'POST /api/v1/gems': { open: 'the handler asks when the gem has named itself', takesSample: true },
  },
}
