/** The sample package of Debian, and how each route is asked for it. */
import { debOf } from '../../support/debian-package.js'
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [put('/pool/stable/main/upload', debOf({ package: name }))],
  file: (name) => `/pool/${name}/1.0/${name}_1.0_amd64.deb`,
  prefix: 'pool/',
  label: (name) => `${name} 1.0`,
}

export const routes: RouteFacts = {
  parameters: (name) => ({
    package: name,
    version: '1.0',
    architecture: 'amd64',
    suite: 'stable',
    component: 'main',
    file: `${name}_1.0_amd64.deb`,
    path: `pool/${name}/`,
    index: 'dists/stable/InRelease',
  }),
  traits: {
    'PUT /pool/:suite/:component/upload': {
      open: 'the handler asks when the body has named the package',
      takesSample: true,
    },
    'POST /': { open: 'the handler asks when the body has named the package', takesSample: true },
  },
}
