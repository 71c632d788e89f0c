/** The sample package of Alpine, and how each route is asked for it. */
import { apkOf } from '../../support/apk-package.js'
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [put('/edge/main', apkOf({ name, version: '1.0.0' }))],
  file: (name) => `/edge/main/x86_64/${name}-1.0.0.apk`,
  prefix: 'edge/main/x86_64/',
  sharesFolder: true,
  label: (name) => `${name} 1.0.0`,
}

export const routes: RouteFacts = {
  parameters: (name) => ({
    path: `edge/main/x86_64/${name}-1.0.0.apk`,
    directory: 'edge/main/x86_64',
    index: 'APKINDEX.tar.gz',
    keys: 'keys.txt',
  }),
  traits: {
    'PUT /:path*': { open: 'the handler asks when the body has named the package', takesSample: true },
  },
}
